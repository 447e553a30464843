namespace ActiveActive.Gateway.Admin.Audit;

/// <summary>A query over the whole audit log. Pure. Holds only one page, plus the changes that have no outcome yet.</summary>
/// <param name="Count">Maximum changes per page.</param>
internal sealed record AuditSearch(int Count)
{
    /// <summary>Each must occur in the actor, action, target, outcome or reason; case-insensitive.</summary>
    public IReadOnlyList<string> Words { get; init; } = [];

    /// <summary>Only the change of this id; null for any.</summary>
    public string? Id { get; init; }

    /// <summary>From this moment on; null for no limit.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>Before this moment; null for no limit.</summary>
    public DateTimeOffset? Until { get; init; }

    /// <summary>Before this position in the log; null for the newest page.</summary>
    public long? Before { get; init; }

    /// <summary>The newest matching changes, each once, with the content and position of its last line.</summary>
    /// <param name="lines">The log, oldest first.</param>
    /// <param name="aborted">The request was aborted.</param>
    public AuditHistory In(IEnumerable<(long Place, AuditEntry Entry)> lines, CancellationToken aborted)
    {
        var (newest, hasOlder) = (new PriorityQueue<AuditEntry, long>(), false);
        var intents = new Dictionary<string, (long Place, AuditEntry Entry)>(StringComparer.Ordinal);
        foreach (var (place, entry) in lines)
        {
            aborted.ThrowIfCancellationRequested();
            if (entry is { Outcome: AuditOutcome.Intended, Id: { } begun })
            {
                intents[begun] = (place, entry);
                continue;
            }

            if (entry.Id is { } ended) intents.Remove(ended);
            Consider(place, entry);
        }

        foreach (var (place, entry) in intents.Values) Consider(place, entry);
        var page = newest.UnorderedItems.OrderByDescending(item => item.Priority).ToArray();
        return new AuditHistory([.. page.Select(item => item.Element)], hasOlder ? page[^1].Priority : null);

        void Consider(long place, AuditEntry entry)
        {
            if (place >= Before || !Matches(entry)) return;
            newest.Enqueue(entry, place);
            if (newest.Count <= Count) return;
            newest.Dequeue();
            hasOlder = true;
        }
    }

    private bool Matches(AuditEntry entry)
    {
        if (entry.At < Since || entry.At >= Until || (Id is not null && entry.Id != Id)) return false;
        var text = $"{entry.Actor} {entry.Action} {entry.Target} {entry.Outcome} {entry.Detail}";
        return Words.All(word => text.Contains(word, StringComparison.OrdinalIgnoreCase));
    }
}

/// <summary>Body of <c>GET /admin/audit/history</c>.</summary>
/// <param name="Items">The changes, newest first.</param>
/// <param name="Next">The <c>before</c> of the next page; null when there are no older ones.</param>
internal sealed record AuditHistory(IReadOnlyList<AuditEntry> Items, long? Next);
