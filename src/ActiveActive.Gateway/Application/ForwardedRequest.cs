using System.Net;
using ActiveActive.Gateway.Application.Core;

namespace ActiveActive.Gateway.Application;

/// <summary>The attempts of one request: it tries server after server, until one answers or it must not be repeated.</summary>
/// <param name="servers">The servers.</param>
/// <param name="order">The sites that may serve it, best first.</param>
/// <param name="target">Its path and query.</param>
/// <param name="body">Its whole body, which may be empty; null for one that is too large to keep.</param>
/// <param name="isRead">Whether its method changes nothing.</param>
internal sealed class ForwardedRequest(ApplicationServers servers, IReadOnlyList<SiteId> order, string target, byte[]? body, bool isRead)
    : HttpMessageHandler
{
    private readonly List<int> _failed = [];

    /// <summary>The site of the last attempt; the default value before the first.</summary>
    public SiteId Site { get; private set; }

    /// <summary>How many attempts were made.</summary>
    public int Attempts { get; private set; }

    /// <summary>How many of them may have arrived.</summary>
    public int Arrivals { get; private set; }

    /// <summary>Raised when the head of a response has come.</summary>
    public event Action<HttpStatusCode>? Answered;

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var kept = body is not null && (request.Content is not null || !isRead) ? Keep(request, body) : null;
        var needsOwnConnection = body is null || request.Headers.NonValidated.Contains("Upgrade");
        while (ServerChoice.MayGoOn(Arrivals, isRead && body is not null) && servers.Begin(order, _failed) is { } number)
        {
            var server = servers[number];
            Site = server.Address.Site;
            Attempts++;
            Arrivals++;
            bool? isAnswered = null;
            var why = "";
            kept?.BeginAnew();
            try
            {
                var response = await server.SendAsync(request, target, needsOwnConnection, cancellationToken);
                isAnswered = true;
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
