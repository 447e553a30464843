using ActiveActive.Gateway.Application;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Operations;

namespace ActiveActive.Gateway.Admin.Doctor;

/// <summary>Asks the application's web servers whether they would serve. Those of another site may get no request for months.</summary>
/// <remarks>On connections of its own, so that a question which times out costs no caller anything.</remarks>
internal sealed class ApplicationCheckups(GatewaySettings settings, TimeProvider time) : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    private readonly ApplicationServer[] _servers =
        [.. settings.Application.Select(address => new ApplicationServer(address, settings.Gateway, settings.Tls.Own, time))];

    public Task<ServerCheckup[]> ReadAsync() => Task.WhenAll(_servers.Select(
        async server => new ServerCheckup(server.Address.Site.Value, server.Address.Url.Authority, await FindTroubleAsync(server))));

    public void Dispose()
    {
        foreach (var server in _servers) server.Dispose();
    }

    private async Task<string?> FindTroubleAsync(ApplicationServer server)
    {
        using var limit = new CancellationTokenSource(Patience, time);
        using var request = new HttpRequestMessage { Method = HttpMethod.Options };
        request.Headers.Add(ApplicationHealth.Header, ApplicationHealth.Probe);
        try
        {
            using var answer = await server.SendAsync(request, "/", isStream: false, _ => { }, limit.Token);
            return answer.Headers.Contains(ApplicationHealth.Header) ? "it is stopping, or a health check of its own fails" : null;
        }
        catch (Exception error) when (error is HttpRequestException or IOException or OperationCanceledException)
        {
            return limit.IsCancellationRequested ? "no answer in time" : ApplicationServer.WhyNotSent(error) ?? error.Message;
        }
    }
}

/// <summary>How one of the application's web servers has answered.</summary>
/// <param name="Site">Its site.</param>
/// <param name="Name">Its host and port.</param>
/// <param name="Trouble">Why it would not serve; null if it would.</param>
internal sealed record ServerCheckup(string Site, string Name, string? Trouble);
