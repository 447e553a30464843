using ActiveActive.LocalWorld.Launch;

namespace ActiveActive.LocalWorld.Faults;

/// <summary>
/// Starts and stops <see cref="HubDisorder"/> according to the fault table. Changes are serialized; the count may be read at any time.
/// </summary>
/// <param name="siteOf">The site of a hub, by the name of its process.</param>
/// <param name="time">The clock.</param>
internal sealed class HubDisorders(Func<string, SitePlan> siteOf, TimeProvider time) : IAsyncDisposable
{
    private readonly Dictionary<string, HubDisorder> _running = [];
    private readonly List<Task> _ended = [];
    private int _begun;
    private long _repeated;

    /// <summary>Copies the hubs have accepted since the world started.</summary>
    public long Repeated => Interlocked.Read(ref _repeated);

    /// <summary>Reconciles the hubs in disorder with the desired set.</summary>
    public void Reconcile(IReadOnlySet<string> hubs)
    {
        foreach (var hub in _running.Keys.Except(hubs).ToArray())
            if (_running.Remove(hub, out var ended))
                _ended.Add(ended.DisposeAsync().AsTask()); // other faults do not wait for its last words
        foreach (var hub in hubs.Except(_running.Keys).ToArray())
            _running[hub] = new HubDisorder(siteOf(hub), new Random(++_begun), time, () => Interlocked.Increment(ref _repeated));
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        Reconcile(new HashSet<string>());
        await Task.WhenAll(_ended);
    }
}
