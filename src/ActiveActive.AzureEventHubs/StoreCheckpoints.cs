using System.Text;
using ActiveActive.Store;
using Orleans.Streams;

namespace ActiveActive.Silo;

/// <summary>
/// Checkpoints Orleans' read position in a hub to the site's store, as a note with one part per partition. Orleans advances it when it
/// evicts events from memory and on graceful shutdown, so events are redelivered after a crash.
/// </summary>
/// <param name="store">The store.</param>
/// <param name="key">Key of the note.</param>
/// <param name="lifeOf">Asks the hub when it was created: offsets of a recreated hub mean something else.</param>
internal sealed class StoreCheckpoints(ISiteNotes store, string key, Func<Task<DateTimeOffset>> lifeOf)
    : IStreamQueueCheckpointerFactory
{
    public async Task<IStreamQueueCheckpointer<string>> Create(string partition) =>
        new Checkpoint(store, $"{key}/{(await lifeOf()).ToUnixTimeMilliseconds()}", partition);

    private sealed class Checkpoint(ISiteNotes store, string key, string partition) : IStreamQueueCheckpointer<string>
    {
        private string? _offset;
        private Task _writing = Task.CompletedTask;

        public bool CheckpointExists => _offset is not null;

        public async Task<string> Load()
        {
            _offset = await store.ReadNoteAsync(key, partition) is { } kept ? Encoding.UTF8.GetString(kept) : null;
            return _offset ?? "";
        }

        /// <summary>The next write makes up for a failed one; until then, more would be redelivered.</summary>
        public void Update(string offset, DateTime utcNow)
        {
            if (_offset == offset) return;
            _offset = offset;
            _writing = WriteAsync(_writing, offset);
        }

        /// <summary>One at a time: over several connections, an earlier offset could arrive last.</summary>
        private async Task WriteAsync(Task earlier, string offset)
        {
            await earlier.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (Volatile.Read(ref _offset) == offset) await store.WriteNoteAsync(key, partition, Encoding.UTF8.GetBytes(offset));
        }

        public async Task FlushAsync(CancellationToken cancellationToken) =>
            await _writing.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
