using ActiveActive.Store;

namespace ActiveActive.Silo.InMemory;

/// <inheritdoc cref="ISiteStates"/>
internal sealed class MemorySiteStates(MemorySession store) : ISiteStates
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

    public ValueTask DisposeAsync() => store.DisposeAsync();
}
