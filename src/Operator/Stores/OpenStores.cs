namespace ActiveActive.Operator.Stores;

/// <summary>Connections to a site's stores, by number, which are opened on first use and closed together. Not thread-safe.</summary>
internal sealed class OpenStores<T>(Func<int, Task<T>> open, Func<T, IAsyncDisposable> connectionOf) : IAsyncDisposable
{
    private readonly Dictionary<int, T> _open = [];

    public IReadOnlyDictionary<int, T> All => _open;

    public async Task<T> OpenAsync(int number) =>
        _open.TryGetValue(number, out var store) ? store : _open[number] = await open(number).ConfigureAwait(false);

    public async ValueTask DisposeAsync()
    {
        foreach (var store in _open.Values) await connectionOf(store).DisposeAsync().ConfigureAwait(false);
    }
}
