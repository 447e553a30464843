using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Operations.Web;

/// <summary>Says what a front end keeps in one server: to <c>check</c>, and to the log as it starts.</summary>
internal sealed partial class FrontEndReport(
    IServiceCollection services, IConfiguration application, IServiceProvider provider, ILogger<FrontEndReport> logger) : IHostedService
{
    public static void AddTo(IServiceCollection services, IConfiguration application) => services
        .AddSingleton(provider => ActivatorUtilities.CreateInstance<FrontEndReport>(provider, services, application))
        .AddHostedService(provider => provider.GetRequiredService<FrontEndReport>());

    public CheckResult Check()
    {
        var report = CheckResult.Of([.. Read(isDeployed: false).Select(part => ("web", part.Name, part.How, part.Warning))]);
        return report with { Facts = () => new { HasConnections = WebStateReport.HasConnections(provider) } };
    }

    public Task StartAsync(CancellationToken cancellationToken)
    {
        foreach (var (name, how, warning) in Read(isDeployed: true))
            if (warning is not null) LogWarning(logger, name, how, warning);
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private IEnumerable<WebState> Read(bool isDeployed)
    {
        var intended = new SettingsView(application).GetSection("Sharing:SiteLocal").GetChildren().Select(name => name.Value).ToArray();
        return WebStateReport.Read(services, provider, [], isDeployed).Select(part => part with
        {
            Warning = part.Warning is null || intended.Contains(part.Setting) ? null
                : $"{part.Warning} If this is intended, add '{part.Setting}' to the front end's Sharing:SiteLocal.",
        });
    }

    [LoggerMessage(1, LogLevel.Warning, "web {Name}: {How}. {Warning}")]
    private static partial void LogWarning(ILogger logger, string name, string how, string warning);
}
