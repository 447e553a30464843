using ActiveActive.Store;

namespace ActiveActive.Replication;

/// <remarks>Which conflicts operators have replayed here. Beside the records, which only merges write.</remarks>
public sealed partial class ReplicatedStore
{
    private const int MostReplays = 1000;

    private static readonly StoreScript Replayed = Script("conflict-replayed");

    /// <summary>Notes a replay; the last <see cref="MostReplays"/> are kept.</summary>
    /// <exception cref="StoreException">The store did not carry it out, or it is unknown. Repeating is harmless.</exception>
    internal Task NoteReplayAsync(string conflict, DateTimeOffset at) =>
        RunAsync(Replayed, [Keys.Replays], [at.ToUnixTimeMilliseconds(), conflict, MostReplays], CancellationToken.None);

    /// <summary>When each was replayed last.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    internal async Task<IReadOnlyDictionary<string, DateTimeOffset>> ReadReplaysAsync() =>
        (await _store.ReadLowestAsync(Keys.Replays, MostReplays).ConfigureAwait(false))
        .ToDictionary(note => note.Element.ToString(), note => DateTimeOffset.FromUnixTimeMilliseconds((long)note.Score));
}
