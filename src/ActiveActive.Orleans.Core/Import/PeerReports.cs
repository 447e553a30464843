using System.Collections.Concurrent;
using ActiveActive.SiteLink;
using ActiveActive.Store;

namespace ActiveActive.Silo.Import;

/// <summary>
/// Keeps asking the other sites for a report on their old data, and keeps the last one in this site's store for the day on which they are
/// lost. Thread-safe.
/// </summary>
/// <param name="handler">Its name on the site link. The request is empty.</param>
/// <param name="note">Its name in the store.</param>
/// <param name="services">The silo's.</param>
internal abstract class PeerReports<TReport>(string handler, string note, IServiceProvider services) : BackgroundLoop
    where TReport : class
{
    protected static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);
    protected static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(50);

    /// <summary>A final report changes only when that site is deployed with other providers or settings, or is restored.</summary>
    protected static readonly TimeSpan Period = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<SiteId, TReport> _known = new();
    private bool _hasStarted;

    /// <summary>Whether there is nothing more to learn before another site may be lost.</summary>
    public bool AreKnown => Peers.All(_known.ContainsKey);

    protected ISiteLink Link => services.GetRequiredService<ISiteLink>();

    protected TimeProvider Time => field ??= services.GetRequiredService<TimeProvider>();

    /// <summary>The sites whose reports matter.</summary>
    protected abstract IEnumerable<SiteId> Peers { get; }

    protected ISiteNotes Notes => services.GetRequiredService<ISiteNotes>();

    /// <returns>Null if the site has never reported.</returns>
    public TReport? Of(SiteId site) => _known.GetValueOrDefault(site);

    /// <summary>Safe to call again: an application that calls grains while its silo starts needs the reports earlier.</summary>
    public override Task StartAsync(CancellationToken cancellationToken) =>
        Interlocked.Exchange(ref _hasStarted, true) ? Task.CompletedTask : base.StartAsync(cancellationToken);

    /// <summary>Reads a report.</summary>
    /// <param name="bytes">It.</param>
    /// <param name="isKept">Whether it comes from the store, so that the site may have changed since.</param>
    /// <returns>Null if the site has nothing to report yet.</returns>
    protected abstract ValueTask<TReport?> ReadAsync(ReadOnlyMemory<byte> bytes, bool isKept);

    /// <summary>Whether the next report will likely say the same.</summary>
    protected virtual bool IsFinal(TReport report) => true;

    /// <summary>A site has not reported for about a minute.</summary>
    protected virtual void OnSilent(SiteId site, string reason)
    {
    }

    /// <inheritdoc/>
    protected override Task RunAsync(CancellationToken stoppingToken) =>
        Task.WhenAll(Peers.Select(site => FollowAsync(site, stoppingToken)));

    protected string KeyOf(SiteId site) => $"{services.GetRequiredService<SiloSettings>().Silo.ServiceId}/import/{note}/{site}";

    /// <summary>Takes a site's report from the store, unless one is known.</summary>
    protected async Task RecallAsync(SiteId site)
    {
        if (!_known.ContainsKey(site) && await Notes.ReadNoteAsync(KeyOf(site), "") is { } kept
            && await ReadAsync(kept, isKept: true) is { } report)
            _known.TryAdd(site, report);
    }

    private async Task FollowAsync(SiteId site, CancellationToken stopping)
    {
        for (var attempts = 0; !stopping.IsCancellationRequested;)
        {
            try
            {
                attempts = await LearnAsync(site) is { } report && IsFinal(report) ? 0 : attempts + 1;
            }
            catch (Exception error) when (error is not OutOfMemoryException)
            {
                if (++attempts == 60 && !_known.ContainsKey(site)) OnSilent(site, error.Message);
            }

            await Task.Delay(attempts switch { 0 => Period, < 20 => FirstPause * attempts, _ => RetryPause }, Time, stopping)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<TReport?> LearnAsync(SiteId site)
    {
        try
        {
            var answer = await Link.GetPeer(site).CallAsync(handler, ReadOnlyMemory<byte>.Empty, Patience);
            if (await ReadAsync(answer, isKept: false) is not { } report) return null;
            await Notes.WriteNoteAsync(KeyOf(site), "", answer);
            return _known[site] = report;
        }
        catch (ActiveActiveException)
        {
            await RecallAsync(site);
            throw;
        }
    }
}
