using ActiveActive.Store;
using StackExchange.Redis;

namespace ActiveActive.Silo;

/// <summary>A note is a string, or a hash of its parts. Failures are the client library's.</summary>
internal sealed class RedisSiteNotes(IConnectionMultiplexer store) : ISiteNotes
{
    public string Address => string.Join(", ", store.GetEndPoints().Select(endpoint => endpoint.ToString()));

    public Task PingAsync() => store.GetDatabase().PingAsync();

    public async Task<byte[]?> ReadNoteAsync(string key, string part) =>
        await (part is "" ? store.GetDatabase().StringGetAsync(key) : store.GetDatabase().HashGetAsync(key, part));

    public Task WriteNoteAsync(string key, string part, ReadOnlyMemory<byte> value) =>
        part is "" ? store.GetDatabase().StringSetAsync(key, value) : store.GetDatabase().HashSetAsync(key, part, value);

    public Task DeleteNoteAsync(string key) => store.GetDatabase().KeyDeleteAsync(key);
}
