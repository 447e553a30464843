using System.Collections.Concurrent;

namespace ActiveActive.Silo.Import;

/// <summary>Learns how far the other sites have imported, and which of their databases this silo reaches itself. Thread-safe.</summary>
internal sealed class PeerImports(IServiceProvider services, ImportSources sources, DatabaseMarks marks)
    : PeerReports<SiteImport>(OwnImport.Name, "progress", services)
{
    /// <summary>Whether this silo's providers have each mark; null while they do not say.</summary>
    private readonly ConcurrentDictionary<(string Provider, Guid Id), bool?> _found = new();

    /// <summary>Completes once the store has been asked for the last reports.</summary>
    public Task Recalled => field ??= RecallAllAsync();

    /// <inheritdoc/>
    protected override IEnumerable<SiteId> Peers => sources.All.Count > 0 ? Link.Peers.Select(peer => peer.Site) : [];

    /// <summary>Whether this silo's provider reaches the database that a site has under the same name.</summary>
    public bool Reaches(SiteId site, string provider) =>
        Of(site)?.Marks.TryGetValue(provider, out var id) == true && _found.GetValueOrDefault((provider, id)) == true;

    /// <inheritdoc/>
    protected override Task RunAsync(CancellationToken stoppingToken) =>
        Task.WhenAll(base.RunAsync(stoppingToken), new Periodic(Period, Time).RunAsync(_ => LookAgainAsync(), stoppingToken));

    /// <inheritdoc/>
    protected override async ValueTask<SiteImport?> ReadAsync(ReadOnlyMemory<byte> bytes, bool isKept)
    {
        if (SiteImport.Decode(bytes.Span) is not { HasLooked: true } report) return null;
        await Task.WhenAll(report.Marks.Where(mark => !_found.ContainsKey((mark.Key, mark.Value))).Select(m => LookAsync(m.Key, m.Value)));
        return report;
    }

    /// <inheritdoc/>
    protected override bool IsFinal(SiteImport report) => sources.All.All(
        source => report.IsComplete(source.Provider, source.Grain, source.StoredAs) || report.Records.ContainsKey(source.Key))
        && report.Records.Values.All(record => record.IsComplete || record.Pass is null);

    /// <summary>A database may have been away, or be a replica that was behind. The site that wrote the mark may be lost by then.</summary>
    private Task LookAgainAsync()
    {
        var current = Peers.Select(Of).OfType<SiteImport>().SelectMany(site => site.Marks, (_, m) => (Provider: m.Key, Id: m.Value));
        return Task.WhenAll(current.Where(mark => _found.GetValueOrDefault(mark) != true).Select(m => LookAsync(m.Provider, m.Id)));
    }

    private async Task LookAsync(string provider, Guid id) => _found[(provider, id)] = await marks.FindAsync(provider, id);

    private async Task RecallAllAsync() =>
        await Task.WhenAll(Peers.Select(RecallAsync)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
