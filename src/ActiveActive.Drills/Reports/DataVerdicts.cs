using ActiveActive.Drills.Verify;

namespace ActiveActive.Drills.Reports;

/// <summary>The verdicts on all data of an installation, the application's too. Pure.</summary>
internal static class DataVerdicts
{
    public const string All = "all data is the same in all sites";
    public const string Replicated = "G2: all replicated state is the same in all sites";
    public const string Strong = "S28: all strong state is the same in all stores";

    private const int MostCases = 5;

    /// <summary>It counts as a violation, so that nothing shows it as held: not gateways and clients of earlier releases either.</summary>
    public static DrillVerdict NotVerified(string promise, string why) =>
        new(promise, 1, [$"NOT VERIFIED: {why}"]) { Result = $"NOT VERIFIED: {why}" };

    public static DrillVerdict Of(ReplicatedResult found) => found.Differences.Count == 0
        ? new(Replicated, 0, []) { Result = $"identical: {found.States - found.Busy} grains at {string.Join(" and ", found.Sites)}" }
        : Different(Replicated, found.Differences.Count, "grain", found.Differences.Select(state => Describe(state, found.Sites)));

    public static DrillVerdict Of(StrongResult found) => found switch
    {
        { Differing: > 0 } =>
            Different(Strong, found.Differing, "record", found.Differences.Select(d => $"{d.Name} (group {d.Group}): {d.How}")),
        { Skipped: { } why } => NotVerified(Strong, why),
        { Uncompared.Count: > 0 } => NotVerified(
            Strong, $"{found.Uncompared.Count} groups, such as group {found.Uncompared.First().Key}: {found.Uncompared.First().Value}"),
        { Sites.Count: < 2 } => NotVerified(Strong, "it has only one copy"),
        _ => new(Strong, 0, [])
        {
            Result = $"identical at {string.Join(" and ", found.Sites)}: "
                + string.Join(", ", found.Compared.Select(kind => $"{kind.Key} {kind.Value}")),
        },
    };

    private static string Describe(SuspectState state, IReadOnlyList<string> sites) => $"{state.Grain} ({state.State}): "
        + (sites.Zip(state.Hashes).FirstOrDefault(s => s.Second is null).First is { } site ? $"site {site} lacks it" : "differs");

    private static DrillVerdict Different(string promise, long count, string unit, IEnumerable<string> cases) =>
        new(promise, (int)Math.Min(count, int.MaxValue), [.. cases.Take(MostCases).DefaultIfEmpty("'activeactive verify' lists them")])
        {
            Result = $"DIFFERENT in {count} {unit}{(count == 1 ? "" : "s")}",
        };
}
