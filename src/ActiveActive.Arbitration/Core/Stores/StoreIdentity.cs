using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization;

namespace ActiveActive.Protocol.Ownership;

/// <summary>Decides whether a connected store is the recorded incarnation or a new one (F12, F13).</summary>
/// <remarks>
/// <para>Two sources must agree: the record at the arbiter and a mark in the store. A store with a missing or different mark lacks the
/// recorded data. A store with the mark but a new process may have lost its last writes, unless both the new and the old process flush each
/// write before acknowledging it: the new one's setting says nothing about what the old one flushed. A promoted replica also has the mark,
/// and may lack its master's last acknowledged writes. So may the same process, if it was demoted, became its successor's replica, and was
/// promoted again.</para>
/// <para>An incarnation is recorded, then marked in the store, then recorded as settled. Silos that find a new store concurrently, or
/// follow a silo that died halfway, complete the recorded one instead of each starting their own.</para>
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class StoreIdentity
{
    /// <summary>What the record must be. If that is the current record and not settled, the store must be marked with it.</summary>
    /// <param name="recorded">The record at the arbiter; null before the first.</param>
    /// <param name="mark">The incarnation marked in the store; empty if there is none.</param>
    /// <param name="run">The server process that answers now.</param>
    /// <param name="fresh">An unused name, in case a new incarnation begins.</param>
    public static StoreIdentityRecord Judge(StoreIdentityRecord? recorded, string mark, StoreRun run, string fresh)
    {
        var another = new StoreIdentityRecord(fresh, run.RunId, IsSettled: false, run.FlushesFirst, run.ReplicationId);
        if (recorded is null || recorded.Incarnation == run.Damaged || run.Probes < recorded.Probe?.Count) return another;
        if (recorded.RunId != run.RunId && !(recorded.ReplicationId ?? "").StartsWith(run.Continues ?? "", StringComparison.Ordinal))
            return another;
        // Never true again while the process runs: nobody knows whether what it acknowledged meanwhile has reached the disk.
        var kept = recorded with
        {
            RunId = run.RunId,
            FlushesFirst = recorded.FlushesFirst && run.FlushesFirst,
            ReplicationId = run.ReplicationId
        };
        var isSame = recorded.RunId == run.RunId
            && (recorded.ReplicationId is null || recorded.ReplicationId == run.ReplicationId || !run.IsPromoted);
        if (!recorded.IsSettled) return isSame ? kept : another;
        if (mark != recorded.Incarnation) return another;
        return isSame || (kept.FlushesFirst && !run.IsPromoted) ? kept : another;
    }

    /// <summary>What to remember of a record when another store takes its place. One that was never written to hides no other.</summary>
    internal static StoreIdentityRecord? Replace(StoreIdentityRecord? recorded) =>
        recorded is { Probe: null, Replaced: not null } or null or { IsSettled: false } ? recorded?.Replaced
            : recorded with { Replaced = null, IsFormatTwo = false };

    /// <summary>
    /// The record of a replaced store, if this is that store in the same run; else null. It may go on as the incarnation that it was:
    /// no group that still has it in its set has acknowledged a write without it.
    /// </summary>
    internal static StoreIdentityRecord? Returned(StoreIdentityRecord? recorded, string mark, StoreRun run) =>
        recorded?.Replaced is { } old && (old.Incarnation, old.RunId, old.ReplicationId) == (mark, run.RunId, run.ReplicationId)
            ? old : null;

    /// <summary>The same for a process with unknown history.</summary>
    /// <param name="recorded">The record at the arbiter; null before the first.</param>
    /// <param name="mark">The incarnation marked in the store; empty if there is none.</param>
    /// <param name="runId">The server process that answers now.</param>
    /// <param name="flushesFirst">Whether it flushes each write before it acknowledges it.</param>
    /// <param name="isPromoted">Whether it was a replica of the one before it.</param>
    /// <param name="fresh">An unused name, in case a new incarnation begins.</param>
    public static StoreIdentityRecord Judge(
        StoreIdentityRecord? recorded, string mark, string runId, bool flushesFirst, bool isPromoted, string fresh) =>
        Judge(recorded, mark, new StoreRun(runId, flushesFirst, isPromoted), fresh);
}

/// <summary>The valid incarnation of a site's store, recorded at the arbiter.</summary>
/// <param name="Incarnation">Its name; part of every in-sync set.</param>
/// <param name="RunId">The server process that was last known to have all of it.</param>
/// <param name="IsSettled">Whether the store has been marked with it. Until then nobody uses it, and any silo completes the
/// marking.</param>
/// <param name="FlushesFirst">Whether, at every check, that process flushed each write before acknowledging it. Older code did not record
/// this; it then counts as true, because other stores are admitted only on request, and both sites' stores would otherwise needlessly leave
/// their sets at once.</param>
/// <param name="ReplicationId">The id of that process's data history at the last check. Null if it reported none or older code wrote the
/// record: then the process alone decides.</param>
[method: JsonConstructor]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StoreIdentityRecord(
    string Incarnation,
    string RunId,
    bool IsSettled,
    bool FlushesFirst = true,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? ReplicationId = null)
{
    /// <summary>A recent write that the store acknowledged. Null if none was recorded, or older code has rewritten the record.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal AcknowledgedProbe? Probe { get; set; }

    /// <summary>The store that one without its mark has replaced, perhaps only through a wrong address; else null.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal StoreIdentityRecord? Replaced { get; set; }

    /// <summary>Whether it is written so that releases with format 1 cannot read it. Their silos then fail to start.</summary>
    internal bool IsFormatTwo { get; init; }

    /// <summary>The first release's constructor.</summary>
    public StoreIdentityRecord(string incarnation, string runId, bool isSettled, bool flushesFirst)
        : this(incarnation, runId, isSettled, flushesFirst, null)
    {
    }

    /// <summary>The first release's deconstructor.</summary>
    public void Deconstruct(out string incarnation, out string runId, out bool isSettled, out bool flushesFirst) =>
        (incarnation, runId, isSettled, flushesFirst) = (Incarnation, RunId, IsSettled, FlushesFirst);
}

/// <summary>A store counts each silo's probes. One with a lower count than it acknowledged is an older copy.</summary>
/// <param name="Silo">The silo that probed.</param>
/// <param name="Count">What the store answered.</param>
internal sealed record AcknowledgedProbe(string Silo, long Count);

/// <summary>The facts about a store's current server process that determine its incarnation.</summary>
/// <param name="RunId">New on every start of the process.</param>
/// <param name="FlushesFirst">Whether it flushes each write before it acknowledges it.</param>
/// <param name="IsPromoted">Whether it was a replica of the one before it.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct StoreRun(string RunId, bool FlushesFirst, bool IsPromoted)
{
    /// <summary>Id of its data history, which changes on promotion even though the process does not; null if unknown.</summary>
    public string? ReplicationId { get; init; }

    /// <summary>An incarnation known to be damaged: data this store had acknowledged was missing.</summary>
    public string? Damaged { get; init; }

    /// <summary>Where a history outlasts restarts: how that of an earlier run begins, unless this is a promotion or a restore.</summary>
    [Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
    public string? Continues { get; init; }

    /// <summary>The store's count for <see cref="StoreIdentityRecord.Probe"/>, read after the record; null if not read.</summary>
    internal long? Probes { get; init; }
}
