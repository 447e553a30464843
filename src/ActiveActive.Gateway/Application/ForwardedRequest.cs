using System.Net;
using ActiveActive.Gateway.Application.Core;
using ActiveActive.Operations;

namespace ActiveActive.Gateway.Application;

/// <summary>The attempts of one request: it tries server after server, until one answers or it must not be repeated.</summary>
/// <param name="servers">The servers.</param>
/// <param name="order">The sites that may serve it, best first.</param>
/// <param name="affinity">Its target, and the servers that it is tied to.</param>
/// <param name="body">Its whole body, which may be empty; null for one that is too large or too slow to keep.</param>
/// <param name="isRead">Whether its method changes nothing.</param>
internal sealed class ForwardedRequest(
    ApplicationServers servers, IReadOnlyList<SiteId> order, Affinity affinity, byte[]? body, bool isRead) : HttpMessageHandler
{
    private readonly List<int> _failed = [];
    private readonly List<int> _declined = [];
    private readonly List<IDisposable> _connections = [];

    /// <summary>The site of the last attempt; the default value before the first.</summary>
    public SiteId Site { get; private set; }

    /// <summary>The name of that attempt's server.</summary>
    public string Server { get; private set; } = "";

    /// <summary>How many attempts were made.</summary>
    public int Attempts { get; private set; }

    /// <summary>How many of them may have arrived.</summary>
    public int Arrivals { get; private set; }

    /// <summary>Raised when the head of a response has come.</summary>
    public event Action<HttpStatusCode>? Answered;

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var kept = body is not null && (request.Content is not null || !isRead) ? Keep(request, body) : null;
        var isStream = body is null || request.Headers.NonValidated.Contains("Upgrade");
        while (ServerChoice.MayGoOn(Arrivals, isRead && body is not null)
            && servers.Begin(order, _failed, affinity.Wish) is var (number, isOptional))
        {
            var server = servers[number];
            Site = server.Address.Site;
            Server = servers.NameOf(number);
            Attempts++;
            Arrivals++;
            bool? isAnswered = null;
            var why = "";
            kept?.BeginAnew();
            try
            {
                AskForHealth(request, mayDecline: isOptional && body is not null && !_declined.Contains(number));
                var response = await server.SendAsync(request, affinity.Target, isStream, _connections.Add, cancellationToken);
                var health = TakeHealth(response);
                isAnswered = health is null;
                why = "it is stopping, or one of the application's health checks fails; its log says which";
                if (health == ApplicationHealth.Declined && body is not null && !_declined.Contains(number))
                {
                    response.Dispose();
                    _declined.Add(number);
                    Arrivals--;
                    continue;
                }

                Answered?.Invoke(response.StatusCode);
                return response;
            }
            catch (Exception error) when (error is HttpRequestException or IOException && !cancellationToken.IsCancellationRequested)
            {
                var notSent = ApplicationServer.WhyNotSent(error);
                // A pooled connection may have ended just as it was taken. No head leaves before its content has been asked for.
                if (notSent is not null || kept is { IsAskedFor: false }) Arrivals--;
                // An upload may have been broken off by its sender, and a reset stream concerns one request.
                if (notSent is not null || (body is not null && error.InnerException is not HttpProtocolException)) isAnswered = false;
                why = notSent ?? error.GetBaseException().Message;
                _failed.Add(number);
            }
            finally
            {
                servers.End(number, isAnswered, why);
            }
        }

        throw new HttpRequestException("No server of the application has answered.");
    }

    protected override void Dispose(bool disposing)
    {
        foreach (var connection in _connections) connection.Dispose();
        _connections.Clear();
        base.Dispose(disposing);
    }

    private static void AskForHealth(HttpRequestMessage request, bool mayDecline)
    {
        var question = mayDecline ? ApplicationHealth.Decline : ApplicationHealth.Report;
        request.Headers.Remove(ApplicationHealth.Header);
        request.Headers.TryAddWithoutValidation(ApplicationHealth.Header, question);
    }

    /// <returns>Null from a server that is well, or does not say.</returns>
    private static string? TakeHealth(HttpResponseMessage response)
    {
        if (!response.Headers.NonValidated.TryGetValues(ApplicationHealth.Header, out var values)) return null;
        response.Headers.Remove(ApplicationHealth.Header);
        return values.ToString();
    }

    /// <summary>
    /// Gives the request content that can be sent again. A write gets it even if it is empty: the handler silently repeats a request
    /// without content whose connection closes, though it may have been applied.
    /// </summary>
    private static KeptBody Keep(HttpRequestMessage request, byte[] body)
    {
        var kept = new KeptBody(body);
        if (request.Content is { } streamed)
            foreach (var (name, values) in streamed.Headers.NonValidated) kept.Headers.TryAddWithoutValidation(name, values);
        request.Content = kept;
        return kept;
    }
}
