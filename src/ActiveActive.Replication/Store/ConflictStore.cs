using ActiveActive.Protocol.Replication;
using ActiveActive.Store;

namespace ActiveActive.Replication;

/// <summary>Reads the conflict records, which only commits write, and tracks which ones operators have replayed here.</summary>
internal sealed class ConflictStore(ConnectedStore store)
{
    public const int MostReplays = 1000;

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
            var read = await store.CallAsync(partition, shard => shard.Data.Notes.ListConflictsAsync(
                partition, since?.ToUnixTimeMilliseconds() ?? 0, newest, skip, most), PartitionNeed.AllGrains)
                .ConfigureAwait(false);
            var marks = read.Where(mark => after is not { } place || mark.CompareTo(place) > 0).ToArray();
            // The timestamp at which the last page ended may have more marks than one read returns.
            if (marks.Length > 0 || read.Count < most) return (marks, read.Count < most);
        }
    }

    /// <summary>One record of a grain; null when there is none.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<ConflictRecord?> ReadAsync(string grain, int slot) =>
        await store.CallAsync(grain, shard => shard.Data.Notes.ReadConflictsAsync(
            grain, slot, 1)).ConfigureAwait(false) is [var one] ? ConflictRecord.Decode(one) : null;

    /// <summary>The record of a grain with an id; null when there is none.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<ConflictRecord?> FindAsync(string grain, string id) =>
        (await store.CallAsync(
            grain, shard => shard.Data.Notes.ReadConflictsAsync(grain, 0, ConflictRules.MostPerGrain)).ConfigureAwait(false))
        .Select(content => ConflictRecord.Decode(content)).FirstOrDefault(record => record?.Id == id);

    /// <summary>Notes a replay; the last <see cref="MostReplays"/> are kept.</summary>
    /// <exception cref="StoreException">The call failed or its outcome is unknown. Safe to retry.</exception>
    public Task NoteReplayAsync(string conflict, DateTimeOffset at) =>
        store.SiteNotes.NoteReplayAsync(conflict, at.ToUnixTimeMilliseconds(), MostReplays);

    /// <summary>When each was replayed last.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<IReadOnlyDictionary<string, DateTimeOffset>> ReadReplaysAsync() =>
        (await store.SiteNotes.ReadReplaysAsync(MostReplays).ConfigureAwait(false))
        .ToDictionary(note => note.Conflict, note => DateTimeOffset.FromUnixTimeMilliseconds(note.At));
}
