using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Operations;

/// <summary>Logs the warnings about the settings of an application that runs itself. Our own programs have printed them already.</summary>
internal sealed partial class StartWarnings(Func<IEnumerable<ConfigurationProblem>> warnings, ILogger<StartWarnings> logger)
    : IHostedService
{
    /// <summary>Logs them at the start.</summary>
    public static void Add(IServiceCollection services, Func<IEnumerable<ConfigurationProblem>> warnings)
    {
        if (HostRun.Current is null)
            services.AddSingleton<IHostedService>(provider => ActivatorUtilities.CreateInstance<StartWarnings>(provider, warnings));
    }

    public Task StartAsync(CancellationToken cancellationToken)
    {
        // As text: a structured log must not get at the values, which may be secret.
        foreach (var warning in warnings().Select(warning => warning.ToString())) LogWarning(warning);
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    [LoggerMessage(1, LogLevel.Warning, "{Warning}")]
    private partial void LogWarning(string warning);
}
