using System.Diagnostics.Metrics;
using ActiveActive.Gateway.Hosting;

namespace ActiveActive.Gateway.Issuers;

/// <summary>This gateway's issuers, and how they are doing. A service of every gateway, also of one that has none.</summary>
/// <remarks>It starts before the listeners open, so the first request already finds the keys of an issuer that is up.</remarks>
internal sealed class TokenIssuers : IHostedService, IAsyncDisposable
{
    private readonly TokenChecker[] _all;

    public TokenIssuers(GatewaySettings settings, GatewayFiles files, TimeProvider time, IMeterFactory meters, ILoggerFactory loggers)
    {
        var meter = meters.Create("ActiveActive.Issuers");
        var rejected = new RareEvents(meter, "activeactive.tokens.rejected", null, "Tokens and sign-ins that were not accepted.");
        Callers = Create(settings.Callers.Issuer);
        Operators = Create(settings.Operators.Issuer);
        _all = [.. new[] { Callers, Operators }.OfType<TokenChecker>()];
        meter.CreateObservableGauge(
            "activeactive.issuer.keys", () => Measure(keys => keys.State.Published?.SigningKeys.Count ?? 0), null,
            "Signing keys of the issuer that the gateway has.");
        meter.CreateObservableGauge(
            "activeactive.issuer.failing", () => Measure(keys => keys.State.Error is null ? 0 : 1), null,
            "1 while the issuer's keys cannot be fetched.");

        TokenChecker? Create(TokenIssuer? issuer) => issuer is null ? null : new TokenChecker(
            issuer, new IssuerKeys(issuer, new IssuerFile(files.IssuerFile(issuer.Use)), time, loggers.CreateLogger<IssuerKeys>()),
            rejected, time, loggers.CreateLogger<TokenChecker>());
    }

    public TokenChecker? Callers { get; }

    public TokenChecker? Operators { get; }

    /// <summary>Asks nobody.</summary>
    public IReadOnlyList<IssuerStatus> Report() => [.. _all.Select(checker => checker.Report())];

    public Task StartAsync(CancellationToken cancellationToken) =>
        Task.WhenAll(_all.Select(checker => checker.Keys.StartAsync(cancellationToken)));

    // Requests are served while the host stops, and may need a fetch.
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        foreach (var checker in _all) await checker.Keys.DisposeAsync();
    }

    private IEnumerable<Measurement<int>> Measure(Func<IssuerKeys, int> value) =>
        _all.Select(checker => new Measurement<int>(value(checker.Keys), new KeyValuePair<string, object?>("use", checker.Issuer.Use)));
}

/// <summary>How one issuer is doing.</summary>
/// <param name="Use"><c>callers</c> or <c>operators</c>.</param>
/// <param name="Url">As configured.</param>
/// <param name="HasKeys">If not, every token gets 503.</param>
/// <param name="KeysFetchedAt">Also for keys that an earlier run stored; null for never.</param>
/// <param name="FailingSince">Null if the last fetch succeeded.</param>
/// <param name="LastError">Why it failed, as one line.</param>
/// <param name="SaveError">Why the keys are not in the data folder; null if they are.</param>
/// <param name="Rejections">Of the last ten minutes, most frequent first.</param>
internal sealed record IssuerStatus(
    string Use, string Url, bool HasKeys, DateTimeOffset? KeysFetchedAt, DateTimeOffset? FailingSince, string? LastError,
    string? SaveError, IReadOnlyList<RecentRejections> Rejections);

/// <summary>How often tokens were rejected for one reason, and the last time.</summary>
internal sealed record RecentRejections(string Reason, long Count, DateTimeOffset LastAt, string LastDetail);
