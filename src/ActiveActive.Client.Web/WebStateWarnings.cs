using ActiveActive.Operations.Web;

namespace ActiveActive.Gateway.Hosting;

/// <summary>Logs, as a front end starts, what it keeps in one server. A silo says that in its sharing report.</summary>
internal sealed partial class WebStateWarnings(IServiceCollection services, IServiceProvider provider, ILogger<WebStateWarnings> logger)
    : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken)
    {
        foreach (var (name, how, warning) in WebStateReport.Read(services, provider, [], isDeployed: true))
            if (warning is not null) LogWarning(logger, name, how, warning);
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    [LoggerMessage(1, LogLevel.Warning, "web {Name}: {How}. {Warning}")]
    private static partial void LogWarning(ILogger logger, string name, string how, string warning);
}
