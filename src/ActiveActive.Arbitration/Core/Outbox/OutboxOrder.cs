namespace ActiveActive.Arbitration;

/// <summary>Stamps one hold's events, and releases them in that order, in whichever order their commits end. Not thread-safe.</summary>
/// <remarks>A subscriber's <see cref="Receipt"/> would take an event that is overtaken for one that it has had.</remarks>
internal sealed class OutboxOrder(long epoch)
{
    private readonly Queue<Commit> _commits = [];
    private long _number;

    /// <summary>Each event up to here is released, or will never be committed.</summary>
    public EventStamp Released { get; private set; } = new(epoch, 0);

    /// <summary>Stamps the events of one commit, of which there is at least one.</summary>
    public Commit Begin(ReadOnlySpan<OutboxEvent> events)
    {
        var commit = new Commit(new OutboxEvent[events.Length]);
        for (var i = 0; i < events.Length; i++) commit.Events[i] = events[i] with { Stamp = new(epoch, ++_number) };
        _commits.Enqueue(commit);
        return commit;
    }

    /// <summary>A commit whose outcome is unknown is never ended: only the next holder can tell what comes after it.</summary>
    /// <returns>The events that may be delivered now.</returns>
    public List<OutboxEvent> End(Commit commit, bool isCommitted)
    {
        commit.IsCommitted = isCommitted;
        var released = new List<OutboxEvent>();
        while (_commits.TryPeek(out var first) && first.IsCommitted is not null)
        {
            Released = _commits.Dequeue().Events[^1].Stamp;
            if (first.IsCommitted == true) released.AddRange(first.Events);
        }

        return released;
    }

    public sealed class Commit(OutboxEvent[] events)
    {
        public OutboxEvent[] Events => events;

        public bool? IsCommitted { get; set; }
    }
}
