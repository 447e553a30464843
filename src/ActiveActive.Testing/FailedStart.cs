using System.Reflection;
using Microsoft.Extensions.Hosting;

namespace ActiveActive.Testing;

/// <summary>
/// Ends a silo that failed to start. The parts that did start would keep their ports, their timers and the whole silo for as long as the
/// process lives, and the grain directory would spin.
/// </summary>
/// <remarks>Register it last, so that it is stopped before the services that those parts use.</remarks>
internal sealed class FailedStart(Orleans.Runtime.Silo silo) : IHostedService, IAsyncDisposable
{
    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <remarks>
    /// Orleans stops only a silo that runs, so it is told that this one does. Stopping the lifecycle instead would leave the silo waiting
    /// for its own end when it is disposed of.
    /// </remarks>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        if (!TestInternals.PretendStarted(silo)) return;
        // A failure here would hide why the start failed.
        await silo.StopAsync(new CancellationToken(canceled: true)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public ValueTask DisposeAsync() => new(StopAsync(CancellationToken.None));
}
