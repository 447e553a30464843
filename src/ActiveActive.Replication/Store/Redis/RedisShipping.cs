using ActiveActive.Store;
using StackExchange.Redis;
using static ActiveActive.Replication.PartitionedStore;

namespace ActiveActive.Replication;

/// <inheritdoc cref="IShippingTables"/>
internal sealed class RedisShipping(PartitionedStore store) : IShippingTables
{
    private static readonly RedisValue[] InboxFields =
        ["i", "hub", "offset", "chains", "asked", "answered", "whole", "owed", "told", "received"];

    private static readonly StoreScript Shipped = Script("grains-shipped");
    private static readonly StoreScript Advance = Script("inbox-advance");
    private static readonly StoreScript Repair = Script("inbox-repair");
    private static readonly StoreScript Inboxes = Script("inboxes-read");

    public static StoreScript[] Scripts => [Shipped, Advance, Repair, Inboxes];

    public async Task<IReadOnlyList<(string Grain, long Since)>> ReadDirtyAsync(
        int partition, int most, CancellationToken cancellationToken) =>
        Timed(await store.Redis.ReadLowestAsync(store.Keys.Dirty(partition), most, cancellationToken).ConfigureAwait(false));

    public async Task<bool[]?> MarkShippedAsync(IReadOnlyList<ShippedRequest> batch)
    {
        var grains = batch.Sum(r => r.Marks.Count);
        var keys = new RedisKey[2 * batch.Count + grains];
        var arguments = new RedisValue[2 + 2 * batch.Count + 2 * grains];
        (arguments[0], arguments[1]) = (batch[0].Incarnation, batch.Count);
        var (key, argument) = (0, 2);
        foreach (var request in batch)
        {
            (keys[key++], keys[key++]) = (store.Partitions[request.Partition].Head, store.Partitions[request.Partition].Dirty);
            (arguments[argument++], arguments[argument++]) = (request.Confirmed, request.Marks.Count);
            foreach (var (grain, life, dot) in request.Marks) (keys[key++], arguments[argument++], arguments[argument++]) =
                (grain, life, dot);
        }

        var answer = await store.AskAsync(Shipped, keys, arguments, default).ConfigureAwait(false);
        return answer?.Skip(1).Select(isClean => (long)isClean == 1).ToArray();
    }

    public async Task<IReadOnlyList<InboxRecord>> ReadInboxesAsync(IReadOnlyList<InboxId> inboxes)
    {
        // A backup reads one at a time, and has no scripts.
        var answer = inboxes is [var single]
            ? await store.Redis.ReadAsync(KeyOf(single), InboxFields).ConfigureAwait(false)
            : await store.Redis.ReadAsync(Inboxes, [.. inboxes.Select(KeyOf)], InboxFields).ConfigureAwait(false);
        return [.. answer.Chunk(InboxFields.Length).Select(f => new InboxRecord(
            f[0].ToString(), f[1].ToString(), GrainHash.Number(f[2]), f[3].ToString(), GrainHash.Number(f[4]), GrainHash.Number(f[5]),
            f[6].ToString(), GrainHash.Number(f[7]), GrainHash.Number(f[8]), f[9].ToString()))];
    }

    public async Task<bool> AdvanceAsync(IReadOnlyList<AdvanceRequest> batch)
    {
        var keys = new RedisKey[2 * batch.Count];
        var arguments = new RedisValue[1 + 4 * batch.Count + batch.Sum(r => r.ShippedUnder.Count)];
        arguments[0] = batch[0].Incarnation;
        var (key, argument) = (0, 1);
        foreach (var request in batch)
        {
            (keys[key++], keys[key++]) = (store.Partitions[request.Partition].Head, KeyOf(request.Inbox));
            (arguments[argument++], arguments[argument++], arguments[argument++], arguments[argument++]) =
                (request.Hub, request.Offset, request.Chains, request.ShippedUnder.Count);
            foreach (var incarnation in request.ShippedUnder) arguments[argument++] = incarnation;
        }

        return await store.AskAsync(Advance, keys, arguments, default).ConfigureAwait(false) is not null;
    }

    public async Task<long?> NoteAsync(
        InboxId inbox, string incarnation, InboxNote note, long number, string text, CancellationToken cancellationToken)
    {
        RedisValue[] arguments = note switch
        {
            InboxNote.Ask => ["ask"],
            InboxNote.Done => text.Length == 0 ? ["done", number] : ["done", number, text],
            InboxNote.Peer => ["peer", text],
            InboxNote.Owe => ["owe", text],
            _ => ["told", number],
        };
        var answer = await store.RunAsync(
            Repair, [store.Keys.Partition(inbox.Partition), KeyOf(inbox)], [incarnation, .. arguments], cancellationToken)
            .ConfigureAwait(false);
        return answer is null ? null : Number(answer[1]);
    }

    private RedisKey KeyOf(InboxId inbox) =>
        inbox.IsOfHub ? store.Keys.HubCheckpoint(inbox.Partition, inbox.Origin) : store.Keys.Inbox(inbox.Partition, inbox.Origin);
}
