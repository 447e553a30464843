using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using ActiveActive.Client.World;

namespace ActiveActive.Client.Commands;

/// <summary>Durations on the command line, with a unit as everywhere else. A bare number uses the unit its option has always had.</summary>
internal static class Durations
{
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(1e9);

    /// <summary>An option that takes a duration. Limits and default use command-line syntax.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="description">What it is for.</param>
    /// <param name="range">Minimum and maximum; null leaves the check to the consumer.</param>
    /// <param name="usual">The default; null for none.</param>
    /// <param name="unit">The unit of a bare number.</param>
    public static Option<GivenTime?> Option(
        string name, string description, (string Least, string Most)? range = null, string? usual = null, string unit = "s")
    {
        var option = new Option<GivenTime?>(name)
        {
            Description = description, HelpName = "TIME", CustomParser = result => Parse(name, result, range, unit),
        };
        if (usual is not null) option.DefaultValueFactory = _ => new GivenTime(Read(name, usual));
        return option;
    }

    /// <summary>Makes it available to subcommands too.</summary>
    public static Option<GivenTime?> ForSubcommands(this Option<GivenTime?> option)
    {
        option.Recursive = true;
        return option;
    }

    /// <summary>An argument that takes a time.</summary>
    public static Argument<GivenTime> Argument(string description, (string Least, string Most) range, string unit) =>
        new("TIME") { Description = description, CustomParser = result => Parse("TIME", result, range, unit) };

    /// <summary>The value of an option that has a default.</summary>
    public static TimeSpan Time(this ParseResult parsed, Option<GivenTime?> option) => parsed.GetValue(option)!.Span;

    /// <exception cref="UsageException">It is not a duration.</exception>
    public static TimeSpan Read(string option, string text, string unit = "s")
    {
        (string Name, double Seconds)[] units = [("ms", 0.001), ("s", 1), ("m", 60), ("h", 3600), ("", unit == "ms" ? 0.001 : 1)];
        var wanted = text.Trim().ToLowerInvariant();
        foreach (var (name, seconds) in units)
            if (wanted.EndsWith(name, StringComparison.Ordinal)
                && double.TryParse(wanted[..^name.Length], NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
                && double.IsFinite(number) && number >= 0)
                return TimeSpan.FromTicks((long)Math.Round(Math.Min(number * seconds, Longest.TotalSeconds) * TimeSpan.TicksPerSecond));
        return DurationText.TryParse(wanted, out var time) && time >= TimeSpan.Zero
            ? (time < Longest ? time : Longest)
            : throw new UsageException($"{option} takes a time such as 30s, 10m or 1h; got '{text}'.");
    }

    private static GivenTime? Parse(string name, ArgumentResult result, (string Least, string Most)? range, string unit)
    {
        var text = result.Tokens[0].Value;
        try
        {
            var time = Read(name, text, unit);
            if (range is not var (least, most) || (time >= Read(name, least) && time <= Read(name, most))) return new GivenTime(time);
            result.AddError($"{name} takes {least} to {most}; got '{text}'.");
        }
        catch (UsageException mistake)
        {
            result.AddError(mistake.Message);
        }

        return null;
    }
}

/// <summary>A duration that the help shows as typed.</summary>
internal sealed record GivenTime(TimeSpan Span)
{
    public override string ToString() => DurationText.Write(Span);
}
