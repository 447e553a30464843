using ActiveActive.Replication;

namespace ActiveActive.Silo.InMemory;

/// <inheritdoc cref="IShippingTables"/>
internal sealed class MemoryShipping(ReplicatedCalls store) : IShippingTables
{
    public Task<IReadOnlyList<(string Grain, long Since)>> ReadDirtyAsync(int partition, int most, CancellationToken cancellationToken) =>
        store.ListAsync<(string, long)>(tables => tables.Partitions[partition].Dirty.OldestFirst.Take(most), cancellationToken);

    public Task<bool[]?> MarkShippedAsync(IReadOnlyList<ShippedRequest> batch) =>
        store.WriteAsync(batch[0].Incarnation, tables => batch.SelectMany(request => MarkShipped(tables, request)).ToArray());

    public Task<IReadOnlyList<InboxRecord>> ReadInboxesAsync(IReadOnlyList<InboxId> inboxes) =>
        store.ListAsync(tables => inboxes.Select(inbox => tables.Inboxes.GetValueOrDefault(inbox, InboxRecord.Unwritten)));

    public Task<bool> AdvanceAsync(IReadOnlyList<AdvanceRequest> batch) => store.ChangeAsync(batch[0].Incarnation, tables =>
    {
        foreach (var next in batch)
        {
            var inbox = tables.Inboxes.GetValueOrDefault(next.Inbox, InboxRecord.Unwritten);
            if (inbox.Incarnation != next.Incarnation || inbox.Hub != next.Hub || inbox.Offset <= next.Offset)
                inbox = inbox with { Incarnation = next.Incarnation, Hub = next.Hub, Offset = next.Offset, Chains = next.Chains };
            var owes = tables.Peers.TryGetValue(next.Inbox, out var peer) && next.ShippedUnder.Any(under => under != peer);
            tables.Inboxes[next.Inbox] = owes ? inbox with { Owed = inbox.Owed + 1 } : inbox;
        }
    });

    public Task<long?> NoteAsync(
        InboxId inbox, string incarnation, InboxNote note, long number, string text, CancellationToken cancellationToken) =>
        store.WriteAsync<long?>(incarnation, tables =>
        {
            var was = tables.Inboxes.GetValueOrDefault(inbox, InboxRecord.Unwritten);
            if (note == InboxNote.Peer) tables.Peers[inbox] = text;
            tables.Inboxes[inbox] = note switch
            {
                InboxNote.Ask => was with { Asked = was.Asked + 1 },
                InboxNote.Done when was.Answered <= number =>
                    was with { Answered = number, WholeUnder = incarnation, Received = text is "" ? was.Received : text },
                InboxNote.Owe when tables.Peers.GetValueOrDefault(inbox, text) != text => was with { Owed = was.Owed + 1 },
                InboxNote.Told => was with { Told = Math.Max(was.Told, number) },
                _ => was,
            };
            return tables.Inboxes[inbox].Asked;
        }, cancellationToken);

    private static List<bool> MarkShipped(ReplicatedTables tables, ShippedRequest request)
    {
        var (partition, areClean) = (tables.Partitions[request.Partition], new List<bool>());
        partition.Confirmed = Math.Max(partition.Confirmed, request.Confirmed);
        foreach (var (key, life, dot) in request.Marks)
        {
            var grain = tables.Grains.GetValueOrDefault(key);
            if (grain is { Pending: not null } && grain.Head.Life == life)
            {
                grain.MarkShipped(dot);
                if (grain.Pending is null) partition.Dirty.Remove(key);
                else partition.Dirty.Set(key, grain.Pending.Since);
            }

            areClean.Add(grain?.Pending is null);
        }

        return areClean;
    }
}
