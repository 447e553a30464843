namespace ActiveActive.Protocol.Replication;

/// <summary>The writes that make a grain in another store: as merges, without a life, and with all that it remembers. Pure.</summary>
internal static class GrainCopy
{
    private const int OperationsAtOnce = ReplicaLimits.MostOperationsAtOnce;

    public static int WritesOf(GrainRecord grain) => Math.Max(1, (grain.Operations.Count + OperationsAtOnce - 1) / OperationsAtOnce);

    /// <summary>One of them, in a store that has had the earlier ones and nothing else.</summary>
    public static GrainWrite Write(GrainRecord grain, int number, string key, string incarnation) => new()
    {
        Key = key, Incarnation = incarnation, ExpectedVersion = number,
        Name = grain.WriteName, Schema = grain.Schema, State = grain.State, Life = "", LastDot = 0, Digest = grain.Digest,
        DigestBefore = number == 0 ? GrainDigest.Absent : grain.Digest, IsTombstone = grain.Digest == GrainDigest.Absent,
        Operations = [.. grain.Operations.OrderBy(operation => operation.Slot).Skip(number * OperationsAtOnce).Take(OperationsAtOnce)],
        OperationCount = grain.OperationCount, Lost = grain.Lost,
        Eviction = grain.Archived == default ? null : new Eviction([], grain.Archived),
        Conflicts = number == 0 && grain.Conflicts.Count > 0
            ? new ConflictEntries([.. grain.Conflicts.Select(AtItsTime)], grain.ConflictCount, 0, []) : null,
    };

    private static ConflictSlot AtItsTime(ConflictSlot slot) => slot with { At = ConflictRecord.TimeOf(slot.Content.Span) };
}
