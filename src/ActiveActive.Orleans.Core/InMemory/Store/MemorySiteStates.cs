using System.Text;
using ActiveActive.Store;

namespace ActiveActive.Silo.InMemory;

/// <inheritdoc cref="ISiteStates"/>
internal sealed class MemorySiteStates(MemorySession store) : ISiteStates, ISiteRecords
{
    public string Address => MemoryStore.ConnectionString;

    public Task PingAsync() => store.RecognizeAsync(default);

    public Task<SiteState?> ReadAsync(string name) => store.ReadAsync(data => data.SiteStates.GetValueOrDefault(name));

    public Task<bool> ReplaceAsync(string name, string expectedETag, SiteState? state) => store.WriteAsync(data =>
    {
        if ((data.SiteStates.GetValueOrDefault(name)?.ETag ?? "") != expectedETag) return false;
        if (state is null) data.SiteStates.Remove(name);
        else data.SiteStates[name] = state with { Data = state.Data.ToArray() };
        return true;
    });

    public async IAsyncEnumerable<string> ListAsync(string beginning, string end)
    {
        var names = await store.ReadAsync(data => data.SiteStates.Keys.ToArray()).ConfigureAwait(false);
        foreach (var name in names.Where(name => name.StartsWith(beginning, StringComparison.Ordinal)))
            if (name.AsSpan(beginning.Length).EndsWith(end, StringComparison.Ordinal)) yield return name;
    }

    public Task<byte[]?> ReadNoteAsync(string key, string part) => store.ReadAsync(data => data.Notes.GetValueOrDefault((key, part)));

    public Task WriteNoteAsync(string key, string part, ReadOnlyMemory<byte> value) =>
        store.WriteAsync(data => data.Notes[(key, part)] = value.ToArray());

    public Task DeleteNoteAsync(string key) => store.WriteAsync(data => data.Notes.RemoveAll(note => note.Key.Key == key));

    public async Task SaveAsync(IRecordWriter backup, CancellationToken cancellationToken)
    {
        foreach (var (name, state) in await store.ReadAsync(data => data.SiteStates.ToArray(), cancellationToken).ConfigureAwait(false))
        {
            BackupField[] fields = [new("etag", Encoding.UTF8.GetBytes(state.ETag)), new("data", state.Data)];
            await backup.WriteAsync(new(BackupPart.Site, 0, name, fields), cancellationToken).ConfigureAwait(false);
        }
    }

    public Task RestoreAsync(BackupRecord record) => store.WriteAsync(data => data.SiteStates[record.Name] =
        new(Encoding.UTF8.GetString((record.Find("etag") ?? default).Span), (record.Find("data") ?? default).ToArray()));

    public Task<List<(string Key, string Part, byte[] Value)>> ReadCheckpointsAsync() => store.ReadAsync(data =>
        data.Notes.Where(note => note.Key.Part.Length > 0).Select(note => (note.Key.Key, note.Key.Part, note.Value)).ToList());

    public Task WriteCheckpointAsync(string key, string part, byte[] value) => WriteNoteAsync(key, part, value);

    public ValueTask DisposeAsync() => store.DisposeAsync();
}
