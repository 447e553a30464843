using System.Globalization;
using ActiveActive.Client.Admin;
using ActiveActive.Client.Terminal;
using ActiveActive.Drills.Verify;
using Spectre.Console;

namespace ActiveActive.Client.Commands;

/// <summary>The part of <c>verify</c> and <c>repair</c> that is about strong state.</summary>
internal sealed class StrongCheck(AdminClient admin, Screen screen)
{
    private static readonly TimeSpan ProgressPeriod = TimeSpan.FromSeconds(2);

    public bool Repairs { get; init; }

    /// <summary>The site whose copy counts where it is unclear which is good.</summary>
    public string? Keep { get; init; }

    /// <summary>See <see cref="StrongVerifier.Sites"/>.</summary>
    public IReadOnlyCollection<string>? Sites { get; init; }

    public static void Show(IAnsiConsole console, StrongResult? result)
    {
        if (result is null) return;
        var verdict = result switch
        {
            { Differing: > 0 } => $"is DIFFERENT in {Count(result.Differing, "record")}",
            { Uncompared.Count: > 0 } or { Skipped: not null } => "is NOT VERIFIED",
            { Sites.Count: 1 } => "has only one copy",
            { Repaired: > 0 } => "is repaired",
            _ => "is identical",
        };
        var at = result.Sites.Count > 0 ? $" at {string.Join(" and ", result.Sites)}" : "";
        console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"strong state {verdict}{at} ({result.ElapsedSeconds:0.0} s)"));
        console.WriteLine($"  records compared: {string.Join(", ", result.Compared.Select(kind => $"{kind.Key} {kind.Value}"))}");
        if (result.Repaired > 0) console.WriteLine($"  written again from a good copy: {Count(result.Repaired, "record")}");
        if (result.Skipped is { } why) console.WriteLine($"  not compared: {why}");
        if (result.Uncompared.FirstOrDefault() is (var group, { } trouble))
            console.WriteLine($"  not compared: {Count(result.Uncompared.Count, "group")}, such as group {group}: {trouble}");
        foreach (var difference in result.Differences)
        {
            console.WriteLine($"  {difference.Name} (group {difference.Group}): {difference.How}");
            foreach (var copy in difference.Copies ?? []) console.WriteLine($"    {copy}");
        }

        if (result.Differing > result.Differences.Count) console.WriteLine($"  and {result.Differing - result.Differences.Count} more");
    }

    public async Task<StrongResult> RunAsync(TimeSpan wait, CancellationToken cancellationToken)
    {
        var (ownership, time) = (await admin.GetOwnershipAsync(cancellationToken).ConfigureAwait(false), TimeProvider.System);
        var toldAt = time.GetTimestamp();
        return await new StrongVerifier(StepAsync, time) { Sites = Sites }
            .RunAsync(ownership, wait, Tell, cancellationToken).ConfigureAwait(false);

        void Tell(string progress)
        {
            if (time.GetElapsedTime(toldAt) < ProgressPeriod) return;
            toldAt = time.GetTimestamp();
            screen.Line(progress);
        }
    }

    private static string Count(long number, string noun) => $"{number} {noun}{(number == 1 ? "" : "s")}";

    /// <summary>Only a step that has something to repair goes into the audit log.</summary>
    private async Task<ComparedStep> StepAsync(int group, long after, CancellationToken stop)
    {
        var step = await admin.CompareAsync(group, after, repairs: false, keep: null, stop).ConfigureAwait(false);
        if (Keep is not null && step.Skipped is null && !step.Sites.Concat(step.Behind).Contains(Keep))
            throw new InvalidRequestException("keep", $"--keep takes a site that has a copy: {string.Join(" or ", step.Sites)}.");
        return Repairs && step.Differing > 0
            ? await admin.CompareAsync(group, after, repairs: true, Keep, stop).ConfigureAwait(false) : step;
    }
}
