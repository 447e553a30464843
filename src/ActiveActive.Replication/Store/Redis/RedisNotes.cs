using ActiveActive.Store;
using StackExchange.Redis;
using static ActiveActive.Replication.PartitionedStore;

namespace ActiveActive.Replication;

/// <inheritdoc cref="INoteTables"/>
internal sealed class RedisNotes(PartitionedStore store) : INoteTables
{
    private static readonly StoreScript Park = Script("event-park");
    private static readonly StoreScript Unpark = Script("event-unpark");
    private static readonly StoreScript Replayed = Script("conflict-replayed");

    public static StoreScript Enter { get; } = Script("site-register");

    public static StoreScript[] Scripts => [Park, Unpark, Replayed, Enter];

    public async Task<bool?> ParkAsync(
        int partition, string incarnation, string id, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        await store.RunAsync(Park, ParkingOf(partition), [incarnation, id, content, store.Options.MaxParked], cancellationToken)
            .ConfigureAwait(false) is { } answer ? answer[0] == "ok" : null;

    public Task UnparkAsync(int partition, string incarnation, string id, CancellationToken cancellationToken) =>
        store.RunAsync(Unpark, ParkingOf(partition), [incarnation, id], cancellationToken);

    public async Task<IReadOnlyList<string>> ListParkedAsync(int partition, CancellationToken cancellationToken) => Array.ConvertAll(
        await store.Redis.ReadFieldNamesAsync(store.Keys.Parked(partition), cancellationToken).ConfigureAwait(false), id => id.ToString());

    public async Task<byte[]?> ReadParkedAsync(int partition, string id, CancellationToken cancellationToken) =>
        (await store.Redis.ReadAsync(store.Keys.Parked(partition), [id], cancellationToken).ConfigureAwait(false))[0];

    public async Task<IReadOnlyList<ConflictMark>> ListConflictsAsync(int partition, long since, long until, int skip, int most) =>
        Array.ConvertAll(
            await store.Redis.ReadHighestAsync(store.Keys.Conflicts(partition), since, until, skip, most).ConfigureAwait(false),
            mark => new ConflictMark((long)mark.Score, partition, mark.Element.ToString()));

    public async Task<IReadOnlyList<byte[]>> ReadConflictsAsync(string grain, int first, int count)
    {
        RedisValue[] names = [.. Enumerable.Range(first, count).Select(GrainHash.ConflictField)];
        return [.. (await store.Redis.ReadAsync(grain, names).ConfigureAwait(false)).Select(field => (byte[]?)field).OfType<byte[]>()];
    }

    public Task NoteReplayAsync(string conflict, long at, int most) =>
        store.RunAsync(Replayed, [store.Keys.Replays], [at, conflict, most], CancellationToken.None);

    public async Task<IReadOnlyList<(string Conflict, long At)>> ReadReplaysAsync(int most) =>
        Timed(await store.Redis.ReadLowestAsync(store.Keys.Replays, most).ConfigureAwait(false));

    public async Task<Dictionary<string, string>> ReadAsync(Register register, CancellationToken cancellationToken) =>
        (await store.Redis.ReadAllAsync(KeyOf(register), cancellationToken).ConfigureAwait(false))
        .ToDictionary(note => note.Name.ToString(), note => note.Value.ToString(), StringComparer.Ordinal);

    public async Task<string> RegisterAsync(
        Register register, string name, string value, bool isNew, CancellationToken cancellationToken) =>
        (await store.RunAsync(Enter, [KeyOf(register)], [name, value, isNew], cancellationToken).ConfigureAwait(false))![1];

    private RedisKey KeyOf(Register register) => register switch
    {
        Register.Sites => store.Keys.Sites,
        Register.Classes => store.Keys.Classes,
        _ => store.Keys.Layout,
    };

    private RedisKey[] ParkingOf(int partition) => [store.Keys.Partition(partition), store.Keys.Parked(partition)];
}
