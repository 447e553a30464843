using ActiveActive.Drills.Clients;
using ActiveActive.Drills.Grains;

namespace ActiveActive.Gateway.Admin.Drills;

/// <summary>The callers of a drill. Their keys follow from its id, so that any gateway can remove what they wrote.</summary>
/// <param name="id">Id of the drill.</param>
/// <param name="isReplicated">Whether the installation has replicated state.</param>
/// <param name="time">The clock.</param>
internal sealed class DrillCallers(string id, bool isReplicated, TimeProvider time)
{
    /// <summary>How long callers run at full speed: their responses are kept in memory.</summary>
    private static readonly TimeSpan Busy = TimeSpan.FromMinutes(10);

    public string Id => id;

    public Workload Load { get; } = new($"drill-{id}-", registers: 6, sets: 4, counters: 2, Busy, time)
    {
        IsReplicated = isReplicated,
        // A subscriber keeps its receipts even when it is cleared, so all drills use the same ones.
        Events = new("drill-e", time, tag: $"{id}."),
    };

    /// <summary>The grains with strong state that they may have written by some time.</summary>
    public IEnumerable<GrainId> Strong(TimeSpan elapsed) =>
        Ids(TrialTypes.Register, Load.Registers.Until(elapsed).Concat(Load.Bank.Keys))
        .Concat(Ids(TrialTypes.Publisher, Load.Events.Keys.Until(elapsed)));

    /// <summary>Those with replicated state.</summary>
    public IEnumerable<GrainId> Replicated(TimeSpan elapsed) => isReplicated
        ? Ids(TrialTypes.Set, Load.Sets.Until(elapsed)).Concat(Ids(TrialTypes.Counter, Load.Counters.Until(elapsed))) : [];

    private static IEnumerable<GrainId> Ids(string type, IEnumerable<string> keys) => keys.Select(key => GrainId.Create(type, key));
}
