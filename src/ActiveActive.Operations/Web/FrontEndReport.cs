using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActiveActive.Operations.Web;

/// <summary>Tells <c>check</c> what a front end keeps in one server, and refuses a start with what is not meant to (O14).</summary>
internal sealed class FrontEndReport(IServiceCollection services, IConfiguration application, IServiceProvider provider) : IHostedService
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
        ConfigurationProblem[] problems =
        [
            .. Read(isDeployed: true).Where(part => part.Warning is not null)
                .Select(part => new ConfigurationProblem($"web {part.Name}", null, part.Warning!) { IsKeyWrong = true }),
        ];
        return problems is [] ? Task.CompletedTask : throw new ConfigurationException(problems);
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
}
