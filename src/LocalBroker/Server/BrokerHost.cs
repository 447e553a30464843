using ActiveActive.LocalBroker.Amqp;
using ActiveActive.LocalBroker.Log;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActiveActive.LocalBroker.Server;

/// <summary>
/// The broker as a host: Kestrel accepts and limits the connections, <see cref="ClientConnections"/> serves them, and
/// <see cref="Housekeeper"/> does maintenance. Stopping it ends the connections; disposing it then flushes and closes the logs.
/// </summary>
internal static class BrokerHost
{
    /// <summary>Recovers the logs and listens: it either serves or throws.</summary>
    public static async Task<WebApplication> StartAsync(
        BrokerOptions options, Action<ILoggingBuilder> logging, CancellationToken cancellationToken = default)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        logging(builder.Logging.AddFilter("Microsoft", LogLevel.Warning));
        builder.Services.AddSingleton(options).AddSingleton(TimeProvider.System).AddSingleton<TopicStore>().AddHostedService<Housekeeper>()
            .AddHostedService<AmqpEndpoint>();
        builder.WebHost.UseKestrelCore().ConfigureKestrel(server =>
        {
            server.Limits.MaxConcurrentConnections = options.MaxConnections;
            server.Listen(options.Listener, listener => listener.UseConnectionHandler<ClientConnections>());
        });
        var host = builder.Build();
        try
        {
            host.Services.GetRequiredService<TopicStore>();
            await host.StartAsync(cancellationToken);
            return host;
        }
        catch
        {
            await host.DisposeAsync();
            throw;
        }
    }
}

/// <summary>Applies retention, and flushes what no producer waits for.</summary>
internal sealed partial class Housekeeper(
    TopicStore store, BrokerOptions options, TimeProvider time, ILogger<Housekeeper> logger) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(options.HousekeepingPeriod, time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
            try
            {
                store.ApplyRetention();
                if (options.Fsync == FsyncPolicy.Interval)
                    store.Flush();
            }
            catch (IOException failure)
            {
                RetentionFailed(logger, failure);
            }
    }

    [LoggerMessage(LogLevel.Error, "Retention failed and will be retried")]
    private static partial void RetentionFailed(ILogger logger, Exception failure);
}
