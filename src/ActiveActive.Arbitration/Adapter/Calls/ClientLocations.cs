using System.Collections.Concurrent;

namespace ActiveActive.Arbitration;

/// <summary>Knows whether an observer's client is connected to this cluster. Thread-safe.</summary>
/// <remarks>
/// Asks Orleans' directory of clients, which is not public. Trying the call would not do: nobody hears that a one-way call has failed.
/// </remarks>
internal sealed class ClientLocations
{
    /// <summary>A client that is forgotten costs one more search.</summary>
    private const int MostRemembered = 10_000;

    /// <summary>By client: whether it is here. Completes once the last call that waited for that answer has been sent.</summary>
    private readonly ConcurrentDictionary<GrainId, Task<bool>> _searches = new();
    private readonly Lock _lock = new();
    private readonly SiloInternals.TryFindClient _tryLookup;
    private readonly Func<GrainId, ValueTask<List<GrainAddress>>> _lookup;

    public ClientLocations(IServiceProvider services) => (_tryLookup, _lookup) = SiloInternals.ClientDirectory(services);

    /// <summary>Whether this silo knows the client to be here, and no earlier call to it is waiting.</summary>
    public bool IsKnownHere(GrainId observer) =>
        ClientIds.Of(observer) is var client && _tryLookup(client, out _)
        && (!_searches.TryGetValue(client, out var last) || last.IsCompleted);

    /// <summary>Asks the other silos, if this one does not know the client.</summary>
    public async Task<bool> IsHereAsync(GrainId observer) => (await _lookup(ClientIds.Of(observer)).ConfigureAwait(false)).Count > 0;

    /// <summary>Starts a call once it is known whether the client is here. Calls to one client start in their order.</summary>
    public async Task<T> CallAsync<T>(GrainId observer, Func<bool, Task<T>> start)
    {
        var sent = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        var search = Enqueue(ClientIds.Of(observer), sent.Task) ?? IsHereAsync(observer);
        await ((Task)search).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        var isHere = search.IsCompletedSuccessfully && await search;
        Task<T> call;
        try
        {
            call = start(isHere);
        }
        finally
        {
            sent.SetResult(isHere);
        }

        return await call;
    }

    /// <summary>Makes the next call search again.</summary>
    public void Forget(GrainId observer)
    {
        var client = ClientIds.Of(observer);
        if (_searches.TryGetValue(client, out var last) && last.IsCompleted) _searches.TryRemove(new(client, last));
    }

    /// <returns>What to wait for; null to search. A client that was found here is asked about again only if it has left.</returns>
    private Task<bool>? Enqueue(GrainId client, Task<bool> sent)
    {
        lock (_lock)
        {
            if (!_searches.TryGetValue(client, out var before) && _searches.Count >= MostRemembered)
                foreach (var known in _searches.Keys) Forget(known);
            _searches[client] = sent;
            return before is { IsCompleted: true, Result: true } ? null : before;
        }
    }
}
