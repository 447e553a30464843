using System.Collections.Concurrent;

namespace ActiveActive.Silo.Import;

/// <summary>Decides when a grain does without the answer of a site's old database (S37). Thread-safe.</summary>
/// <remarks>
/// A database whose import is complete is still asked while it answers, so that a row which comes late is not taken for absent.
/// </remarks>
internal sealed class OldDatabases(
    OwnImport own, SiteProviders providers, IServiceProvider services, ISiteIdentity identity, TimeProvider time)
{
    /// <summary>How long the first calls wait for a database that is not needed any more.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan RetryEvery = TimeSpan.FromSeconds(5);

    /// <summary>Those that have failed, with the time of the last attempt.</summary>
    private readonly ConcurrentDictionary<(SiteId Site, string Provider), long> _away = new();

    // Resolved late: much of the silo may depend on its storage.
    private PeerImports Peers => field ??= services.GetRequiredService<PeerImports>();

    /// <summary>Whether another site's provider need not be asked, since this site's reaches the same database.</summary>
    public async ValueTask<bool> IsOwnAsync(SiteId site, string provider)
    {
        await Peers.Recalled;
        return Peers.Reaches(site, provider);
    }

    /// <summary>Whether grains do without a site's provider at present.</summary>
    public bool IsAway(SiteId site, string provider) => _away.ContainsKey((site, provider));

    /// <summary>Reads a state from a site's provider.</summary>
    /// <param name="site">The site.</param>
    /// <param name="state">The state.</param>
    /// <param name="read">Asks for a state there.</param>
    /// <returns>Null if it has none, or does not answer and has none that is not imported.</returns>
    /// <exception cref="SiteUnavailableException">That is not known now.</exception>
    public async Task<T?> ReadAsync<T>(SiteId site, FormerState state, Func<FormerState, Task<T?>> read) where T : class
    {
        await (site == identity.Site ? own.Recalled : Peers.Recalled);
        // The site's store is always needed, and is no database that could be retired.
        if (!IsComplete(site, state) || (site == identity.Site && !providers.IsDatabase(state.Provider))) return await read(state);
        var source = (site, state.Provider);
        if (_away.TryGetValue(source, out var triedAt))
        {
            if (time.GetElapsedTime(triedAt) >= RetryEvery && _away.TryUpdate(source, time.GetTimestamp(), triedAt))
                AnswersAsync(source, state, read).Ignore();
            return null;
        }

        try
        {
            return await read(state).WaitAsync(Patience, time);
        }
        catch (TimeoutException)
        {
            _away[source] = time.GetTimestamp();
            return null;
        }
        catch (SiteUnavailableException)
        {
            // A database that answers for a new key has a row here, and cannot read it.
            if (await AnswersAsync(source, state, read)) throw;
            return null;
        }
    }

    private bool IsComplete(SiteId site, FormerState state) =>
        (site == identity.Site ? own.Known : Peers.Of(site))?.IsComplete(state.Provider, state.Grain.Type, state.Name) == true;

    private async Task<bool> AnswersAsync<T>((SiteId, string) source, FormerState state, Func<FormerState, Task<T?>> read)
    {
        try
        {
            await read(state with { Grain = new(state.Grain.Type, GrainKeys.NewLike(state.Grain)) }).WaitAsync(Patience, time);
            _away.TryRemove(source, out _);
            return true;
        }
        catch (Exception error) when (error is SiteUnavailableException or TimeoutException)
        {
            _away[source] = time.GetTimestamp();
            return false;
        }
    }
}
