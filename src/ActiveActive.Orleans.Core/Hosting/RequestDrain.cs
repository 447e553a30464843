using Microsoft.AspNetCore.Hosting.Server;

namespace ActiveActive.Silo;

/// <summary>
/// Stops a silo's web server within its share of the stop. The host would wait for an open stream until its deadline, and only then let
/// the remaining grains save (S12).
/// </summary>
internal sealed class RequestDrain(SiloStop stop, IHostApplicationLifetime application, IServiceProvider services)
    : ILifecycleParticipant<ISiloLifecycle>
{
    public void Participate(ISiloLifecycle observer) => stop.On(StopPhase.Requests, DrainAsync);

    private async Task DrainAsync(TimeSpan share, CancellationToken cancellationToken)
    {
        // SignalR and other well-behaved streams end on this signal, which the host may not have given yet.
        application.StopApplication();
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(share);
        await Task.WhenAll(
            services.GetService<IServer>()?.StopAsync(limit.Token) ?? Task.CompletedTask,
            services.GetService<PagesServer>()?.StopAsync(limit.Token) ?? Task.CompletedTask).ConfigureAwait(false);
    }
}
