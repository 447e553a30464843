namespace ActiveActive.Traffic;

/// <summary>A document at the arbiter, reached through the silos of whichever site answers. Safe for concurrent use.</summary>
/// <param name="clusters">The sites.</param>
/// <param name="name">Name of the document.</param>
/// <param name="time">The clock.</param>
internal sealed class AgreedContent(IMultiClusterClient clusters, string name, TimeProvider time)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private volatile AgreedDocument _known = new(0, null);

    /// <summary>Why the arbiter is unreachable; null if its last request succeeded.</summary>
    public string? Trouble { get; private set; } = "not asked yet";

    /// <summary>Reads it; null when no site can answer. Content that is already known is not sent again.</summary>
    public async Task<AgreedDocument?> ReadAsync(CancellationToken stop)
    {
        var known = _known;
        if ((await AskAsync(document => document.ReadAsync(known.Revision), stop)).Answer is not { } answer) return null;
        return answer.Revision == known.Revision ? known : _known = answer;
    }

    /// <summary>Replaces it.</summary>
    /// <param name="expected">The revision that was read.</param>
    /// <param name="content">The new content. Must be unique: it identifies a write whose response was lost.</param>
    /// <param name="stop">Cancels it.</param>
    /// <returns>The new revision; 0 when another writer won, or may have; null when no site can answer.</returns>
    public async Task<long?> ReplaceAsync(long expected, byte[] content, CancellationToken stop)
    {
        try
        {
            var (isAnswered, revision) = await AskAsync(document => document.ReplaceAsync(expected, content), stop);
            if (!isAnswered) return null;
            if (revision is { } made) return (_known = new AgreedDocument(made, content)).Revision;
        }
        catch (OutcomeUnknownException)
        {
            // The read below shows if it was.
        }

        // Or an abandoned attempt went through.
        return await ReadAsync(stop) is { Content: { } there } found && there.AsSpan().SequenceEqual(content) ? found.Revision : 0;
    }

    /// <summary>Asks the local site, then the others if it does not answer.</summary>
    private async Task<(bool IsAnswered, T? Answer)> AskAsync<T>(Func<IAgreedDocumentGrain, Task<T>> ask, CancellationToken stop)
    {
        string? trouble = null;
        foreach (var site in clusters.Traffic.Sites.OrderBy(s => s.Health == SiteHealth.Down).ThenBy(s => s.Site != clusters.HomeSite))
        {
            try
            {
                var answer = await ask(clusters.GetCluster(site.Site).GetGrain<IAgreedDocumentGrain>(name)).WaitAsync(Patience, time, stop);
                Trouble = null;
                return (true, answer);
            }
            catch (TimeoutException)
            {
                trouble ??= $"no answer came through site {site.Site}";
            }
            catch (ArgumentException)
            {
                trouble ??= "the silos have no arbiter"; // they serve no strong state
            }
            catch (Exception error) when (error is not OutcomeUnknownException && !stop.IsCancellationRequested)
            {
                trouble ??= error is ActiveActiveException ? error.Message : $"site {site.Site}: {CallWords.Why(error)}";
            }
        }

        Trouble = trouble;
        return (false, default);
    }
}
