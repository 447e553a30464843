using System.CommandLine;
using System.Diagnostics;

namespace ActiveActive.Simulation.Judging;

/// <summary>A campaign as a subcommand.</summary>
internal static class JudgeCommand
{
    /// <param name="name">The subcommand.</param>
    /// <param name="description">Its help.</param>
    /// <param name="without">What <c>--without</c> leaves out, for its help.</param>
    /// <param name="start">Starts the judge.</param>
    public static Command Create<T, TFeature>(
        string name, string description, string without, Func<JudgeOptions, TFeature[], Task<IJudge<T>>> start)
        where T : notnull where TFeature : struct, Enum
    {
        var seed = new Option<int>("--seed")
        {
            Description = "Seed of the first program; later ones count up from it.", DefaultValueFactory = _ => 1,
        };
        var programs = new Option<int>("--programs")
        {
            Description = "Maximum number of programs.", DefaultValueFactory = _ => int.MaxValue,
        };
        var seconds = Seconds("--seconds", "Start no new programs after this many seconds.", 60);
        var shrink = Seconds("--shrink-seconds", "How long failed programs are shrunk, in all.", 60);
        var patience = Seconds("--patience", "Seconds after which a call without an answer counts as hanging.", 20);
        var left = new Option<TFeature[]>("--without") { Description = without, AllowMultipleArgumentsPerToken = true, HelpName = "name" };
        left.Description += $" Names: {string.Join(", ", Enum.GetNames<TFeature>())}.";
        var trace = new Option<bool>("--trace") { Description = "Print the first program, and what the silos log." };
        var command = new Command(name, description) { seed, programs, seconds, shrink, patience, left, trace };
        command.SetAction(async (result, _) =>
        {
            TimeSpan Time(Option<double> option) => TimeSpan.FromSeconds(result.GetValue(option));
            var features = result.GetValue(left) ?? [];
            await using var judge = await start(new JudgeOptions(Time(patience), result.GetValue(trace)), features);
            if (result.GetValue(trace)) Console.Out.Write(judge.Generate(result.GetValue(seed)));
            var campaign = await RunAsync(judge, result.GetValue(seed), result.GetValue(programs), Time(seconds), Time(shrink));
            Console.Out.Write(campaign.Report(features.Length == 0 ? name : $"{name} --without {string.Join(' ', features)}"));
            return campaign is { Programs: > 0, Failures.Count: 0 } ? 0 : 1;
        });
        return command;
    }

    private static Option<double> Seconds(string name, string description, double seconds)
    {
        var option = new Option<double>(name) { Description = description, DefaultValueFactory = _ => seconds };
        option.Validators.Add(result =>
        {
            if (result.Tokens is [var text] && double.TryParse(text.Value, out var value) && value is not (>= 0 and <= 1_000_000))
                result.AddError($"{name} is {text.Value}: use 0 to 1000000.");
        });
        return option;
    }

    private static async Task<Campaign<T>> RunAsync<T>(IJudge<T> judge, int seed, int programs, TimeSpan time, TimeSpan shrinking)
        where T : notnull
    {
        var (campaign, watch) = (new Campaign<T>(judge), Stopwatch.StartNew());
        await campaign.RunAsync(seed, programs, time, () => Console.Out.WriteLine(
            $"{watch.Elapsed.TotalSeconds,7:f1} s: {campaign.Programs} programs, "
            + $"{campaign.Failures.Sum(failure => failure.Count)} failed, in {campaign.Failures.Count} ways"));
        Console.Out.WriteLine(judge.Summary);
        if (campaign.Failures.Count > 0) Console.Out.WriteLine($"shrinking, for up to {shrinking.TotalSeconds:f0} s");
        await campaign.ShrinkAsync(shrinking);
        return campaign;
    }
}

/// <summary>How a judge runs.</summary>
/// <param name="Patience">After this, a call without an answer counts as hanging. No other verdict depends on time.</param>
/// <param name="IsTraced">Whether the silos' logs are printed.</param>
public sealed record JudgeOptions(TimeSpan Patience, bool IsTraced = false);
