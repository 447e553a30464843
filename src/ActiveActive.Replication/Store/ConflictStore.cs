using ActiveActive.Protocol.Replication;
using ActiveActive.Store;
using static ActiveActive.Replication.PartitionedStore;

namespace ActiveActive.Replication;

/// <summary>Reads the conflict records, which only commits write, and tracks which ones operators have replayed here.</summary>
internal sealed class ConflictStore(PartitionedStore store)
{
    private const int MostReplays = 1000;

    private static readonly StoreScript Replayed = Script("conflict-replayed");

    public static StoreScript[] Scripts => [Replayed];

    /// <summary>The newest marks of a partition's index of conflicts.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="after">Only what comes after this mark; null for everything.</param>
    /// <param name="since">Recorded then or later.</param>
    /// <param name="until">Recorded then or earlier.</param>
    /// <param name="most">Maximum marks.</param>
    /// <returns>The marks, and whether these are all.</returns>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<(IReadOnlyList<ConflictMark> Marks, bool IsAll)> ListAsync(
        int partition, ConflictMark? after, DateTimeOffset? since, DateTimeOffset? until, int most)
    {
        var newest = Math.Min(after?.At ?? long.MaxValue, until?.ToUnixTimeMilliseconds() ?? long.MaxValue);
        for (var skip = 0; ; skip += most)
        {
            var read = await store.Redis.ReadHighestAsync(
                store.Keys.Conflicts(partition), since?.ToUnixTimeMilliseconds() ?? 0, newest, skip, most).ConfigureAwait(false);
            var marks = read.Select(e => new ConflictMark((long)e.Score, partition, e.Element.ToString()))
                .Where(mark => after is not { } place || mark.CompareTo(place) > 0).ToArray();
            // The timestamp at which the last page ended may have more marks than one read returns.
            if (marks.Length > 0 || read.Length < most) return (marks, read.Length < most);
        }
    }

    /// <summary>One record of a grain; null when there is none.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<ConflictRecord?> ReadAsync(string grain, int slot) =>
        GrainHash.Conflict((await store.Redis.ReadAsync(grain, [GrainHash.ConflictField(slot)]).ConfigureAwait(false))[0]);

    /// <summary>The record of a grain with an id; null when there is none.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<ConflictRecord?> FindAsync(string grain, string id)
    {
        var fields = await store.Redis.ReadAsync(
            grain, [.. Enumerable.Range(0, ConflictRules.MostPerGrain).Select(GrainHash.ConflictField)]).ConfigureAwait(false);
        return fields.Select(GrainHash.Conflict).FirstOrDefault(record => record?.Id == id);
    }

    /// <summary>Notes a replay; the last <see cref="MostReplays"/> are kept.</summary>
    /// <exception cref="StoreException">The call failed or its outcome is unknown. Safe to retry.</exception>
    public Task NoteReplayAsync(string conflict, DateTimeOffset at) =>
        store.RunAsync(Replayed, [store.Keys.Replays], [at.ToUnixTimeMilliseconds(), conflict, MostReplays], CancellationToken.None);

    /// <summary>When each was replayed last.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<IReadOnlyDictionary<string, DateTimeOffset>> ReadReplaysAsync() =>
        (await store.Redis.ReadLowestAsync(store.Keys.Replays, MostReplays).ConfigureAwait(false))
        .ToDictionary(note => note.Element.ToString(), note => DateTimeOffset.FromUnixTimeMilliseconds((long)note.Score));
}
