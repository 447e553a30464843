using Microsoft.Extensions.Hosting;

namespace ActiveActive;

/// <summary>A background service with its own loop. Like <see cref="Periodic"/>, it ends without an error when stopped.</summary>
internal abstract class BackgroundLoop : BackgroundService
{
    /// <summary>The loop. A failure before the stop ends the host.</summary>
    protected abstract Task RunAsync(CancellationToken stoppingToken);

    /// <inheritdoc/>
    protected sealed override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            await RunAsync(stoppingToken).ConfigureAwait(false);
        }
        catch (Exception) when (stoppingToken.IsCancellationRequested)
        {
            // Work that the stop interrupts can fail in any way. The host would rethrow that, as if the program had crashed.
        }
    }
}
