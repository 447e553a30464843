using ActiveActive.Protocol.Ownership;
using Microsoft.Extensions.Options;

namespace ActiveActive.Arbitration;

/// <summary>Options of strong state. The first three must be the same at every silo of every site.</summary>
/// <remarks>Validated together at start-up; a broken rule names option, value and remedy.</remarks>
public sealed class StrongStateOptions
{
    /// <summary>Number of ownership groups: 1 to <see cref="StrongGroups.Max"/>, default 64. Fixed for the life of the data.</summary>
    /// <remarks>More groups spread load over more silos and move in smaller units; each costs a record at the arbiter and a log at every
    /// store.</remarks>
    public int Groups { get; set; } = 64;

    /// <summary>Every site with a store, including this one.</summary>
    public IList<SiteId> Sites { get; } = [];

    /// <summary>The one of them that is far; none if all are near.</summary>
    internal SiteId FarSite { get; set; }

    /// <inheritdoc cref="SiloOwnership.StartGrace"/>
    internal TimeSpan StartGrace { get; set; }

    /// <summary>The durations ownership rests on.</summary>
    public LeaseTimings Timings { get; set; } = new();

    /// <summary>
    /// Which grains share a group, and so a site: those with the same <c>key</c>, with the same <c>prefix:SEPARATOR</c> of it, or with the
    /// same first capture of a <c>pattern:REGEX</c> in <c>type/key</c>. By default empty, and no grains do on purpose.
    /// </summary>
    /// <remarks>The same at every silo. Once silos have run, only a backup and a restore change it.</remarks>
    public string Affinity { get; set; } = "";

    /// <summary>The site that should own all groups; by default null, and the sites share them.</summary>
    /// <remarks>It takes effect once every running silo has the same. Failback then returns all groups there.</remarks>
    public SiteId? HomeSite { get; set; }

    /// <summary>
    /// Tick interval of the state machines: 5 ms to half of <see cref="LeaseTimings.ResendEvery"/>, default 100 ms. Shorter detects silence
    /// sooner, but keeps an idle silo busier.
    /// </summary>
    public TimeSpan TickEvery { get; set; } = TimeSpan.FromMilliseconds(100);

    /// <summary>The newest format to write: 1 or 2, default 2. Format 2 begins once every silo of every site has that.</summary>
    /// <remarks>Format 1 keeps the way back to older releases, and their limits.</remarks>
    public int Format { get; set; } = 2;

    /// <summary>Largest encoded state in bytes: 64 to 16 MiB, default 4 MiB.</summary>
    /// <remarks>
    /// The site link's payload must be three times as large, plus 1 MiB. In format 1, more than 256 KiB counts as 64 KiB.
    /// </remarks>
    public int MaxStateBytes { get; set; } = 4 << 20;

    /// <summary>Largest encoded result of an operation with an id in bytes: 0 to 64 KiB, default 64 KiB.</summary>
    public int MaxResultBytes { get; set; } = 64 << 10;

    /// <summary>How long results are remembered by operation id: 1 min to 30 days, default 24 h (S5).</summary>
    public TimeSpan ResultRetention { get; set; } = TimeSpan.FromHours(24);

    /// <summary>
    /// Maximum results remembered per state: 100 to 1,000,000, or by default 0 for no limit. A result over 1 KiB counts once per KiB.
    /// Further operations with an id are refused as overload.
    /// </summary>
    /// <remarks>With a limit they stay in memory while the grain is active. In format 1, 0 counts as 100,000.</remarks>
    public int MaxResultsPerState { get; set; }

    /// <summary>
    /// Memory per group for telling new operation ids without a read, two bytes an id: 1 KiB to 256 MiB, default 1 MiB. Beyond it, each
    /// batch of operations with ids reads the store first.
    /// </summary>
    public int ResultFilterBytes { get; set; } = 1 << 20;

    /// <summary>
    /// How many deleted states of a group are remembered for a store that is away: 0 to 100,000,000, default 100,000. A store that missed
    /// more gets a full copy.
    /// </summary>
    public int MaxKeptDeletions { get; set; } = 100_000;

    /// <summary>How many records a silo compares between the stores each second, in the background; 0 for none. Default 250.</summary>
    public int ScrubStatesPerSecond { get; set; } = 250;

    /// <summary>Maximum reminders per group: 1 to 1,000,000, default 100,000. More are refused as overload.</summary>
    /// <remarks>Each takes some 500 bytes of its holder's memory.</remarks>
    public int MaxRemindersPerGroup { get; set; } = 100_000;

    /// <summary>Maximum states per transaction: 1 to 1,000, default 256. Larger transactions are refused as too large.</summary>
    public int MaxTransactionStates { get; set; } = 256;

    /// <summary>Time limit for a transaction to commit, and for any lock wait: 1 s to 10 min, default 10 s.</summary>
    /// <remarks>A contended lock is lost sooner, after <see cref="LeaseTimings.Duration"/>: its caller may have died.</remarks>
    public TimeSpan TransactionTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Maximum operations queued per state while a batch is in flight: 1 to 100,000, default 100,000. More are refused as overload.
    /// </summary>
    /// <remarks>As many transactions may wait for its lock, but at most 10,000.</remarks>
    public int MaxQueuedOperations { get; set; } = 100_000;

    /// <summary>
    /// Memory for the writes and calls that wait in a silo for the stores, the site link or an owner: at least 1 MiB, or by default 0 for a
    /// quarter of what the process may use. More are refused as overload.
    /// </summary>
    public long MaxWaitingBytes { get; set; }

    /// <summary>Maximum operations of one state per log entry: 1 to 1,000, default 200.</summary>
    public int MaxBatch { get; set; } = 200;

    /// <summary>Maximum entries in flight per group: 1 to 512, default 512. Further batches wait.</summary>
    public int MaxUncommittedEntries { get; set; } = 512;

    /// <summary>
    /// Maximum bytes in flight per group: 64 to 384 KiB, default 256 KiB. In format 2, entries over 64 KiB have
    /// room of their own. A lost holder's leftovers must fit into one site link request.
    /// </summary>
    public int MaxUncommittedBytes { get; set; } = 256 << 10;

    /// <summary>How often the log is trimmed into the cells beneath it when little is written: 50 ms to 10 min, default 1 s.</summary>
    /// <remarks>An entry stays in the log for twice as long, so that a backup sees it.</remarks>
    public TimeSpan TrimEvery { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>How long a call waits for a group of this silo that is recovering or being handed over: 0 to 1 min, default 2 s.</summary>
    public TimeSpan ServingWait { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How long a stopping silo waits for its groups to be handed over: 0 to 5 min, default 5 s. Any left are taken over once its lease
    /// expires.
    /// </summary>
    public TimeSpan HandOverTimeout { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How long a planned handover goes on while none of the group's grains deactivates: 0 to 1 min, default 5 s. Grains that keep writing
    /// get up to three times as long. A stopping silo takes at most half of the host's shutdown timeout for it.
    /// </summary>
    /// <remarks>The group's other callers wait meanwhile. What a grain writes later is refused.</remarks>
    public TimeSpan DeactivationTimeout { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>How long a handover waits for <c>OnDeactivateAsync</c>, if that is more than <see cref="DeactivationTimeout"/>.</summary>
    internal TimeSpan SaveTimeout { get; set; }

    /// <summary>How many bytes of events a group keeps for one subscriber before it refuses more: at least 1 KiB, default 64 MiB.</summary>
    public long MaxOutboxBytes { get; set; } = 64 << 20;

    /// <summary>How long a subscriber may keep failing on one event before it is parked: 0 to 30 days, default 5 min.</summary>
    public TimeSpan ParkEventsAfter { get; set; } = TimeSpan.FromMinutes(5);
}

/// <summary>Validates <see cref="StrongStateOptions"/>, including rules that span several values.</summary>
internal sealed class StrongStateOptionsValidator : IValidateOptions<StrongStateOptions>
{
    /// <inheritdoc/>
    public ValidateOptionsResult Validate(string? name, StrongStateOptions options)
    {
        var problems = new List<string>();
        Range(problems, nameof(options.Groups), options.Groups, 1, StrongGroups.Max);
        if (options.Sites.Count is 0 or > 8)
            problems.Add(
                $"StrongStateOptions.Sites has {options.Sites.Count} entries: name every site that has a store, 1 to 8 of them.");
        if (options.Sites.Distinct().Count() != options.Sites.Count || options.Sites.Any(s => s.IsNone))
            problems.Add($"StrongStateOptions.Sites is '{string.Join(", ", options.Sites)}': name each site once.");
        if (options.HomeSite is { } home && (!options.Sites.Contains(home) || home == options.FarSite))
            problems.Add($"StrongStateOptions.HomeSite is '{home}': use one of the Sites that is not far, or null.");
        if (AffinityRule.FindProblem(options.Affinity) is { } problem)
            problems.Add($"StrongStateOptions.Affinity is '{options.Affinity}': {problem}");
        try
        {
            options.Timings.Validate();
        }
        catch (ArgumentException error)
        {
            problems.Add($"StrongStateOptions.Timings: {error.Message}");
        }

        Range(problems, nameof(options.TickEvery), options.TickEvery, TimeSpan.FromMilliseconds(5), options.Timings.ResendEvery / 2);
        Range(problems, nameof(options.MaxStateBytes), options.MaxStateBytes, 64, 16 << 20);
        Range(problems, nameof(options.Format), options.Format, 1, 2);
        Range(problems, nameof(options.ResultFilterBytes), options.ResultFilterBytes, 1 << 10, 256 << 20);
        Range(problems, nameof(options.MaxKeptDeletions), options.MaxKeptDeletions, 0, 100_000_000);
        Range(problems, nameof(options.ScrubStatesPerSecond), options.ScrubStatesPerSecond, 0, 1_000_000);
        Range(problems, nameof(options.MaxResultBytes), options.MaxResultBytes, 0, 64 << 10);
        Range(problems, nameof(options.ResultRetention), options.ResultRetention, TimeSpan.FromMinutes(1), TimeSpan.FromDays(30));
        if (options.MaxResultsPerState != 0)
            Range(problems, nameof(options.MaxResultsPerState), options.MaxResultsPerState, 100, 1_000_000);
        Range(problems, nameof(options.MaxRemindersPerGroup), options.MaxRemindersPerGroup, 1, 1_000_000);
        Range(problems, nameof(options.MaxTransactionStates), options.MaxTransactionStates, 1, 1_000);
        Range(problems, nameof(options.TransactionTimeout), options.TransactionTimeout, TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(10));
        Range(problems, nameof(options.MaxQueuedOperations), options.MaxQueuedOperations, 1, 100_000);
        if (options.MaxWaitingBytes != 0) Range(problems, nameof(options.MaxWaitingBytes), options.MaxWaitingBytes, 1 << 20, long.MaxValue);
        Range(problems, nameof(options.MaxBatch), options.MaxBatch, 1, 1_000);
        Range(problems, nameof(options.MaxUncommittedEntries), options.MaxUncommittedEntries, 1, 512);
        Range(problems, nameof(options.MaxUncommittedBytes), options.MaxUncommittedBytes, StrongFormat.InFormatOne(options.MaxStateBytes),
            384 << 10);
        Range(problems, nameof(options.TrimEvery), options.TrimEvery, TimeSpan.FromMilliseconds(50), TimeSpan.FromMinutes(10));
        Range(problems, nameof(options.ServingWait), options.ServingWait, TimeSpan.Zero, TimeSpan.FromMinutes(1));
        Range(problems, nameof(options.HandOverTimeout), options.HandOverTimeout, TimeSpan.Zero, TimeSpan.FromMinutes(5));
        Range(problems, nameof(options.DeactivationTimeout), options.DeactivationTimeout, TimeSpan.Zero, TimeSpan.FromMinutes(1));
        Range(problems, nameof(options.MaxOutboxBytes), options.MaxOutboxBytes, 1 << 10, long.MaxValue);
        Range(problems, nameof(options.ParkEventsAfter), options.ParkEventsAfter, TimeSpan.Zero, TimeSpan.FromDays(30));
        return problems.Count == 0 ? ValidateOptionsResult.Success : ValidateOptionsResult.Fail(problems);
    }

    private static void Range<T>(List<string> problems, string key, T value, T least, T most) where T : IComparable<T>
    {
        if (value.CompareTo(least) < 0 || value.CompareTo(most) > 0)
            problems.Add($"StrongStateOptions.{key} is {value}: use {least} to {most}.");
    }
}
