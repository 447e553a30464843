using ActiveActive.Gateway.Hosting;
using ActiveActive.Gateway.Issuers.Core;
using Microsoft.IdentityModel.Protocols;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;

namespace ActiveActive.Gateway.Issuers;

/// <summary>Keeps an issuer's keys current. One loop fetches them; requests read what it found, or ask it to look again.</summary>
/// <remarks>It replaces the framework's configuration manager, which fetches inside requests, forgets everything at a restart, and accepts
/// a withdrawn key for another hour.</remarks>
internal sealed partial class IssuerKeys(TokenIssuer issuer, IssuerFile file, TimeProvider time, ILogger logger)
    : IConfigurationManager<OpenIdConnectConfiguration>, IAsyncDisposable
{
    private const int LargestDocument = 1 << 20;
    private const int LongestError = 300;

    /// <summary>Between fetches: anybody can cause one, with a token that names an unknown key.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan RetryPeriod = TimeSpan.FromSeconds(10);

    /// <summary>Unchanged documents are stored again only for their date.</summary>
    private static readonly TimeSpan SavePeriod = TimeSpan.FromMinutes(1);

    private readonly HttpClient _http =
        new(issuer.Connections()) { Timeout = Timeout.InfiniteTimeSpan, MaxResponseContentBufferSize = LargestDocument };

    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _lock = new();
    private TaskCompletionSource _wanted = Signal();
    private TaskCompletionSource _nextFetched = Signal();
    private volatile KeyState _state = new();
    private long? _savedAt;
    private Task _loop = Task.CompletedTask;
    private int _isDisposed;

    public KeyState State => _state;

    /// <summary>Without stored keys, waits for the first fetch to succeed or fail.</summary>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        Restore();
        var first = _state.HasKeys ? Task.CompletedTask : _nextFetched.Task;
        _loop = RunAsync(_stop.Token);
        return first.WaitAsync(cancellationToken);
    }

    /// <summary>Waits for a fetch that starts after this call. While fetching fails, it only asks for one.</summary>
    public Task RefetchAsync(CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            _wanted.TrySetResult();
            return _state.Error is null ? _nextFetched.Task.WaitAsync(cancellationToken) : Task.CompletedTask;
        }
    }

    public void RequestRefresh()
    {
        lock (_lock) _wanted.TrySetResult();
    }

    public Task<OpenIdConnectConfiguration> GetConfigurationAsync(CancellationToken cancel) => _state is { HasKeys: true } state
        ? Task.FromResult(state.Published!)
        : throw new InvalidOperationException($"the gateway has no keys of the issuer: {_state.Error}");

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) == 1) return;
        await _stop.CancelAsync();
        await _loop;
        _http.Dispose();
        _stop.Dispose();
    }

    private static TaskCompletionSource Signal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private static string Explain(Exception error) => RejectionReasons.Line(
        error.GetBaseException() is var cause && cause != error ? $"{error.Message} ({cause.Message})" : error.Message, LongestError);

    private async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            TaskCompletionSource fetched, wanted;
            lock (_lock)
            {
                fetched = _nextFetched;
                _nextFetched = Signal();
                _wanted = wanted = Signal();
            }

            await RefreshAsync(stop);
            fetched.SetResult();
            var period = _state.Error is null || issuer.KeyRefresh < RetryPeriod ? issuer.KeyRefresh : RetryPeriod;
            await Task.Delay(Pause, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await wanted.Task.WaitAsync(period - Pause, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        lock (_lock) _nextFetched.SetResult();
    }

    private async Task RefreshAsync(CancellationToken stop)
    {
        using var deadline = new CancellationTokenSource(issuer.Timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, deadline.Token);
        try
        {
            var metadata = await GetAsync($"{issuer.Url.TrimEnd('/')}/.well-known/openid-configuration", either.Token);
            var keys = await GetAsync(IssuerDocuments.ParseMetadata(metadata).JwksUri, either.Token);
            Adopt(new IssuerDocuments(issuer.Url, time.GetUtcNow(), metadata, keys));
        }
        catch (Exception error)
        {
            if (stop.IsCancellationRequested) return;
            Fail(_state, deadline.IsCancellationRequested ? $"no answer within {issuer.Timeout:c}" : Explain(error));
        }
    }

    private async Task<string> GetAsync(string address, CancellationToken cancellationToken)
    {
        if (!issuer.MayFetch(address)) throw new FormatException($"keys must come over https, not from {address}");
        using var answer = await _http.GetAsync(new Uri(address), cancellationToken);
        return answer.IsSuccessStatusCode
            ? await answer.Content.ReadAsStringAsync(cancellationToken)
            : throw new HttpRequestException($"status {(int)answer.StatusCode} from {address}");
    }

    private void Adopt(IssuerDocuments documents)
    {
        var before = _state;
        var isSame = before.Documents?.Metadata == documents.Metadata && before.Documents.Keys == documents.Keys;
        var published = isSame ? before.Published! : documents.Parse();
        var isSaved = isSame && _savedAt is { } saved && time.GetElapsedTime(saved) < SavePeriod;
        // Stored before it takes effect, so that a restart does not bring back a key that was already refused.
        var found = before with { Documents = documents, Published = published, SaveError = isSaved ? null : Save(documents) };
        if (!found.HasKeys)
        {
            Fail(found, "it publishes no RSA or EC signing key");
            return;
        }

        _state = found with { FailingSince = null, Error = null };
        if (!isSame || before.Error is not null) LogFetched(logger, issuer.Use, issuer.Url, published.SigningKeys.Count);
    }

    private void Fail(KeyState state, string error)
    {
        lock (_lock)
        {
            _state = state with { FailingSince = state.FailingSince ?? time.GetUtcNow(), Error = error };
            // Those who came during this fetch do not wait for a second one to fail.
            _nextFetched.SetResult();
            _nextFetched = Signal();
        }

        if (state.Error == error) return;
        if (state.HasKeys) LogStale(logger, issuer.Use, issuer.Url, state.Documents!.FetchedAt, error);
        else LogNoKeys(logger, issuer.Use, issuer.Url, error);
    }

    /// <returns>Why it failed; null if it did not.</returns>
    private string? Save(IssuerDocuments documents)
    {
        try
        {
            _savedAt = null;
            file.Write(documents);
            _savedAt = time.GetTimestamp();
            return null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            if (_state.SaveError is null) LogNotSaved(logger, issuer.Use, Explain(error));
            return Explain(error);
        }
    }

    private void Restore()
    {
        try
        {
            if (file.Read() is { } stored && stored.Url == issuer.Url) _state = new KeyState(stored, stored.Parse());
        }
        catch (Exception error)
        {
            LogNotRestored(logger, issuer.Use, Explain(error));
        }
    }

    [LoggerMessage(1, LogLevel.Information, "The issuer of {Use}, {Url}, has {Count} signing keys")]
    private static partial void LogFetched(ILogger logger, string use, string url, int count);

    [LoggerMessage(2, LogLevel.Warning, "Cannot fetch the keys of the issuer of {Use}, {Url}; using those of {FetchedAt:u}: {Reason}")]
    private static partial void LogStale(ILogger logger, string use, string url, DateTimeOffset fetchedAt, string reason);

    [LoggerMessage(3, LogLevel.Error, "Tokens of {Use} get 503 until the keys of their issuer, {Url}, can be fetched: {Reason}")]
    private static partial void LogNoKeys(ILogger logger, string use, string url, string reason);

    [LoggerMessage(4, LogLevel.Warning, "The keys of the issuer of {Use} cannot be stored in Gateway:DataFolder: {Reason}")]
    private static partial void LogNotSaved(ILogger logger, string use, string reason);

    [LoggerMessage(5, LogLevel.Warning, "The stored keys of the issuer of {Use} are unreadable, and are fetched anew: {Reason}")]
    private static partial void LogNotRestored(ILogger logger, string use, string reason);
}

/// <summary>What is known of an issuer at one moment.</summary>
/// <param name="Documents">What it last sent; null if it never did.</param>
/// <param name="Published">The same, parsed.</param>
/// <param name="FailingSince">Null if the last fetch succeeded.</param>
/// <param name="Error">Why the last fetch failed.</param>
/// <param name="SaveError">Why the documents are not stored.</param>
internal sealed record KeyState(
    IssuerDocuments? Documents = null, OpenIdConnectConfiguration? Published = null, DateTimeOffset? FailingSince = null,
    string? Error = null, string? SaveError = null)
{
    public bool HasKeys => Published is { SigningKeys.Count: > 0 };

    public bool Knows(string? keyId) => !string.IsNullOrEmpty(keyId) && Published?.SigningKeys.Any(key => key.KeyId == keyId) == true;
}
