using ActiveActive.Drills.Histories;

namespace ActiveActive.Drills.Checkers;

/// <summary>
/// An operation with all its attempts. It takes effect at most once: during an applied attempt, or an earlier one of unknown outcome.
/// </summary>
internal sealed class ReplicatedEffect
{
    private ReplicatedEffect(IReadOnlyList<ReplicatedOperation> attempts)
    {
        First = attempts[0];
        Attempts = attempts.Count;
        var applied = attempts.Where(a => a.Outcome == RecordedOutcome.Applied).ToArray();
        IsAcknowledged = applied.Length > 0;
        IsPossible = IsAcknowledged || attempts.Any(a => a.Outcome == RecordedOutcome.Unknown);
        InvokedAt = attempts.Min(a => a.InvokedAt);
        LastInvokedAt = attempts.Max(a => a.InvokedAt);
        AcknowledgedAt = IsAcknowledged ? applied.Min(a => a.ReturnedAt) : long.MaxValue;
    }

    public ReplicatedOperation First { get; }

    public int Attempts { get; }

    public bool IsAcknowledged { get; }

    public bool IsPossible { get; }

    public long InvokedAt { get; }

    public long LastInvokedAt { get; }

    /// <summary>The latest time it can have taken effect; never, if unacknowledged.</summary>
    public long AcknowledgedAt { get; }

    public static IEnumerable<ReplicatedEffect> Of(IEnumerable<ReplicatedOperation> history) => history
        .Where(o => !o.IsRead)
        .Select((operation, at) => (operation, at))
        .GroupBy(o => (o.operation.Site, o.operation.Key, Name: o.operation.Operation ?? $"#{o.at}",
            IsNamed: o.operation.Operation is not null))
        .Select(group => new ReplicatedEffect([.. group.Select(o => o.operation)]));

    public override string ToString() =>
        $"{First.Action} {First.Item ?? $"{First.Delta:+0;-0}"} of {First.Client} at "
        + $"{First.Site}{(First.Operation is { } name ? $" ({name}, {Attempts} attempts)" : "")}";
}
