using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using ActiveActive.Security;

namespace ActiveActive.Arbitration;

/// <summary>
/// Sends requests to the members of an arbiter over HTTP/1.1: the member that answered last comes first, then the others, all within one
/// deadline.
/// </summary>
/// <remarks>May be used concurrently.</remarks>
internal sealed class ArbiterMembers : IDisposable
{
    private const int MaxResponseBytes = 16 * 1024 * 1024;

    private readonly ArbiterHttpOptions _options;
    private readonly TimeProvider _time;
    private readonly HttpClient _http;
    private int _preferred;

    /// <param name="options">How to reach them.</param>
    /// <param name="time">Clock of deadlines.</param>
    /// <param name="adapt">Changes how it connects.</param>
    public ArbiterMembers(ArbiterHttpOptions options, TimeProvider time, Action<SocketsHttpHandler>? adapt = null)
    {
        options.Validate();
        _options = options;
        _time = time;
        var handler = CreateHandler();
        adapt?.Invoke(handler);
        _http = new HttpClient(handler)
        {
            Timeout = Timeout.InfiniteTimeSpan, // deadlines are ours: one per attempt and one per call
            MaxResponseContentBufferSize = MaxResponseBytes,
        };
    }

    /// <summary>Sends one request until a member gives a definite answer.</summary>
    /// <param name="path">Path and query.</param>
    /// <param name="body">JSON.</param>
    /// <param name="isRepeatable">True for reads: any member may be asked again.</param>
    /// <param name="authorization">Value of the authorization header, or null.</param>
    /// <param name="judge">What the status code and body of an answer mean.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    /// <exception cref="OperationCanceledException">Cancelled; a request that is not repeatable may have taken effect.</exception>
    public async Task<ArbiterExchange> SendAsync(
        string path,
        ReadOnlyMemory<byte> body,
        bool isRepeatable,
        string? authorization,
        Func<int, ReadOnlyMemory<byte>, ArbiterVerdict> judge,
        CancellationToken cancellationToken)
    {
        var first = Volatile.Read(ref _preferred) % _options.Endpoints.Count;
        var (member, exchange) = isRepeatable
            ? await AskAsync(
                first, (member, time, over) => AttemptAsync(member, path, body, isRepeatable, authorization, judge, time, over),
                cancellationToken)
            : await TryInTurnAsync(
                first, (member, time) => AttemptAsync(member, path, body, isRepeatable, authorization, judge, time, cancellationToken),
                cancellationToken);
        cancellationToken.ThrowIfCancellationRequested();
        Volatile.Write(ref _preferred, exchange.Verdict == ArbiterVerdict.Answered ? member : (member + 1) % _options.Endpoints.Count);
        return exchange;
    }

    /// <summary>Asks every member the same, and waits for all of them.</summary>
    public async Task<ArbiterExchange[]> AskEachAsync(
        string path, ReadOnlyMemory<byte> body, string? authorization, Func<int, ReadOnlyMemory<byte>, ArbiterVerdict> judge,
        TimeSpan patience, CancellationToken cancellationToken)
    {
        var answers = await Task.WhenAll(Enumerable.Range(0, _options.Endpoints.Count).Select(member => AttemptAsync(
            member, path, body, isRepeatable: true, authorization, judge, patience, cancellationToken)));
        return [.. answers.Select(answer => answer.Exchange)];
    }

    /// <summary>
    /// Asks the next member <em>in addition to</em> a silent one, and takes the first answer. The silent one may be a busy leader with the
    /// request already in its log: no other can answer sooner, and restarting it would add load and never get an answer.
    /// </summary>
    private async Task<(int Member, ArbiterExchange Exchange)> AskAsync(
        int first, Func<int, TimeSpan, CancellationToken, Task<(int Member, ArbiterExchange Exchange)>> ask,
        CancellationToken cancellationToken)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var asked = new List<Task<(int Member, ArbiterExchange Exchange)>>();
        var started = _time.GetTimestamp();
        var last = (first, new ArbiterExchange(ArbiterVerdict.NotApplied, default, "no member was asked"));
        try
        {
            for (var next = 0; next < _options.Endpoints.Count || asked.Count > 0;)
            {
                var remaining = _options.RequestTimeout - _time.GetElapsedTime(started);
                var patience = next + 1 < _options.Endpoints.Count ? Task.Delay(_options.AttemptTimeout, _time, over.Token) : null;
                if (next < _options.Endpoints.Count && remaining > TimeSpan.Zero)
                    asked.Add(ask((first + next++) % _options.Endpoints.Count, remaining, over.Token));
                else if (asked.Count == 0) break;
                var answered = Task.WhenAny(asked);
                if (patience is not null && await Task.WhenAny(answered, patience) == patience) continue;
                var attempt = await answered;
                asked.Remove(attempt);
                last = await attempt;
                if (last.Item2.Verdict == ArbiterVerdict.Answered) break;
            }
        }
        finally
        {
            await over.CancelAsync();
        }

        return last;
    }

    /// <summary>Tries another member only if no part of the request can have reached the previous one.</summary>
    private async Task<(int Member, ArbiterExchange Exchange)> TryInTurnAsync(
        int first, Func<int, TimeSpan, Task<(int Member, ArbiterExchange Exchange)>> attempt, CancellationToken cancellationToken)
    {
        var started = _time.GetTimestamp();
        var last = (Member: first, Exchange: new ArbiterExchange(ArbiterVerdict.NotApplied, default, "no member was asked"));
        for (var i = 0; i < _options.Endpoints.Count; i++)
        {
            var remaining = _options.RequestTimeout - _time.GetElapsedTime(started);
            if (remaining <= TimeSpan.Zero) break;
            last = await attempt((first + i) % _options.Endpoints.Count, remaining);
            if (last.Exchange.Verdict != ArbiterVerdict.NotApplied || cancellationToken.IsCancellationRequested) break;
        }

        return last;
    }

    /// <summary>Opens a streaming response from the preferred member and yields its lines until it ends, fails, or times out.</summary>
    public async IAsyncEnumerable<string> ReadLinesAsync(
        string path, ReadOnlyMemory<byte> body, string? authorization, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var lifetime = new CancellationTokenSource(_options.ObserveRefresh, _time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(lifetime.Token, cancellationToken);
        var member = Volatile.Read(ref _preferred) % _options.Endpoints.Count;
        using var reader = await OpenAsync(member, path, body, authorization, linked.Token);
        if (reader is null) yield break;
        while (true)
        {
            string? line;
            try
            {
                line = await reader.ReadLineAsync(linked.Token);
            }
            catch (Exception e) when (e is IOException or HttpRequestException or SocketException or OperationCanceledException)
            {
                break;
            }

            if (line is null) break;
            yield return line;
        }

        cancellationToken.ThrowIfCancellationRequested();
    }

    public void Dispose() => _http.Dispose();

    private async Task<(int Member, ArbiterExchange Exchange)> AttemptAsync(
        int member,
        string path,
        ReadOnlyMemory<byte> body,
        bool isRepeatable,
        string? authorization,
        Func<int, ReadOnlyMemory<byte>, ArbiterVerdict> judge,
        TimeSpan remaining,
        CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(
            isRepeatable || remaining < _options.AttemptTimeout ? remaining : _options.AttemptTimeout, _time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        var content = new SendOnceContent(body, () =>
        {
            // A write that has started sending is bound to this member, so it gets all the remaining time.
            if (!isRepeatable) deadline.CancelAfter(remaining);
        });
        using var request = CreateRequest(member, path, content, authorization);
        try
        {
            using var response = await _http.SendAsync(request, HttpCompletionOption.ResponseContentRead, linked.Token);
            ReadOnlyMemory<byte> answer = await response.Content.ReadAsByteArrayAsync(linked.Token);
            var verdict = judge((int)response.StatusCode, answer);
            return (member, new(
                verdict, answer, verdict == ArbiterVerdict.Answered ? string.Empty : Describe(member, (int)response.StatusCode, answer),
                response.StatusCode));
        }
        catch (Exception e)
            when (e is HttpRequestException or SocketException or OperationCanceledException or IOException or InvalidOperationException)
        {
            var reason = deadline.IsCancellationRequested ? "no answer in time" : e.GetBaseException().Message;
            return (member, new(
                content.MayHaveLeft ? ArbiterVerdict.Unclear : ArbiterVerdict.NotApplied, default,
                $"{_options.Endpoints[member]}: {reason}"));
        }
    }

    private async Task<StreamReader?> OpenAsync(
        int member, string path, ReadOnlyMemory<byte> body, string? authorization, CancellationToken cancellationToken)
    {
        using var request = CreateRequest(member, path, new SendOnceContent(body, static () => { }), authorization);
        HttpResponseMessage? response = null;
        try
        {
            response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
            if (response.IsSuccessStatusCode) return new StreamReader(await response.Content.ReadAsStreamAsync(cancellationToken));
        }
        catch (Exception e) when (e is HttpRequestException or SocketException or OperationCanceledException or IOException)
        {
        }

        response?.Dispose();
        Interlocked.CompareExchange(ref _preferred, (member + 1) % _options.Endpoints.Count, member);
        return null;
    }

    private HttpRequestMessage CreateRequest(int member, string path, HttpContent content, string? authorization)
    {
        var request = new HttpRequestMessage(HttpMethod.Post, new Uri(_options.Endpoints[member], path)) { Content = content };
        if (authorization is not null) request.Headers.TryAddWithoutValidation("Authorization", authorization);
        return request;
    }

    private string Describe(int member, int status, ReadOnlyMemory<byte> answer)
    {
        var text = System.Text.Encoding.UTF8.GetString(answer.Span[..Math.Min(answer.Length, 200)]).ReplaceLineEndings(" ");
        return $"{_options.Endpoints[member]}: {status} {text}";
    }

    private SocketsHttpHandler CreateHandler()
    {
        var handler = new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseCookies = false,
            UseProxy = false,
            ActivityHeadersPropagator = null, // renewals and polling are not traced
            MaxConnectionsPerServer = _options.MaxConnectionsPerMember,
            PooledConnectionIdleTimeout = TimeSpan.FromSeconds(30),
        };
        if (_options.CertificateFile is not null || _options.AuthorityFile is not null)
            handler.DialWith(TlsCredentials.Follow(_options.CertificateFile, _options.PrivateKeyFile, _options.AuthorityFile));
        return handler;
    }
}

/// <summary>What became of one request to the members of an arbiter.</summary>
/// <param name="Verdict">What the caller may conclude.</param>
/// <param name="Body">The answer when there is one.</param>
/// <param name="Reason">Why there is none.</param>
/// <param name="Status">Of the answer; the default value when none came.</param>
internal readonly record struct ArbiterExchange(
    ArbiterVerdict Verdict, ReadOnlyMemory<byte> Body, string Reason, HttpStatusCode Status = default);

/// <summary>What may be concluded from one member's reaction to a request.</summary>
internal enum ArbiterVerdict
{
    /// <summary>The request may have taken effect.</summary>
    Unclear = 0,

    /// <summary>It was answered; the body says how.</summary>
    Answered = 1,

    /// <summary>It has not taken effect at this member and never will.</summary>
    NotApplied = 2,
}

/// <summary>
/// A request body that tracks whether any of it reached a connection, and refuses to be sent twice. The former makes "known not applied" a
/// fact rather than a guess from exceptions; the latter rules out the HTTP stack's silent retries.
/// </summary>
internal sealed class SendOnceContent : HttpContent
{
    private readonly ReadOnlyMemory<byte> _body;
    private readonly Action _onSending;
    private int _sent;

    public SendOnceContent(ReadOnlyMemory<byte> body, Action onSending)
    {
        _body = body;
        _onSending = onSending;
        Headers.ContentType = new MediaTypeHeaderValue("application/json");
    }

    /// <summary>True from just before the first byte leaves. A member that got no body has nothing to apply.</summary>
    public bool MayHaveLeft => Volatile.Read(ref _sent) != 0;

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        SerializeToStreamAsync(stream, context, CancellationToken.None);

    protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
    {
        if (Interlocked.Exchange(ref _sent, 1) != 0)
            throw new InvalidOperationException("the body was already sent; only the caller may retry.");
        _onSending();
        await stream.WriteAsync(_body, cancellationToken);
    }

    protected override bool TryComputeLength(out long length)
    {
        length = _body.Length;
        return true;
    }
}

/// <summary>Keeps an observation alive as members come and go: when it ends, reopens it after a pause.</summary>
internal static class ArbiterObservation
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    public static async IAsyncEnumerable<ArbiterHint> RepeatAsync(
        Func<IAsyncEnumerable<ArbiterHint>> open, TimeProvider time, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        while (true)
        {
            await foreach (var hint in open().WithCancellation(cancellationToken)) yield return hint;
            await Task.Delay(Pause, time, cancellationToken);
        }
    }
}
