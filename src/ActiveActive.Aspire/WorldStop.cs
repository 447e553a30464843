using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.Hosting;

namespace Aspire.Hosting;

/// <summary>
/// Stops silos and gateways while their stores are still up; Aspire would stop all resources at once. A silo that can neither write nor
/// leave its cluster is slow to exit, and the next start must wait for its ownership of strong state to expire.
/// </summary>
internal sealed class WorldStop(
    DistributedApplicationModel model, ResourceCommandService commands, ResourceNotificationService states, TimeProvider time)
    : IHostedLifecycleService
{
    /// <summary>A user is waiting at a terminal: anything still running then is stopped with the rest.</summary>
    private static readonly TimeSpan Within = TimeSpan.FromSeconds(10);

    /// <inheritdoc/>
    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        using var limit = new CancellationTokenSource(Within, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        var parts = model.Resources.OfType<ActiveActiveResource>().SelectMany(sites => sites.Parts.Values);
        await Task.WhenAll(parts.OfType<ProjectResource>().Select(application => StopAsync(application, either.Token)));
    }

    /// <summary>The command polls for completion with backoff; state changes are reported at once.</summary>
    private async Task StopAsync(ProjectResource application, CancellationToken cancellationToken)
    {
        using var done = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        // One that is not running cannot be stopped, which is fine: the command then ends first.
        await Task.WhenAny(
            commands.ExecuteCommandAsync(application, KnownResourceCommands.StopCommand, done.Token),
            states.WaitForResourceAsync(application.Name, KnownResourceStates.TerminalStates, done.Token));
        await done.CancelAsync();
    }

    /// <inheritdoc/>
    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
