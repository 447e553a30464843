using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Runtime.GrainDirectory;
using Orleans.Services;

namespace ActiveActive.Arbitration;

/// <summary>What silos of one site ask of each other during a deploy.</summary>
[Alias("aa.IDeploymentService")]
internal interface IDeploymentService : IGrainService
{
    /// <inheritdoc cref="MissingClasses.MoveAsync"/>
    [Alias("Move")]
    Task<NotOwnerException?> MoveAsync(Addressee call);

    /// <summary>
    /// Takes another site's call as it has come, from a silo that could not read all of it. The link's deadline ends the wait.
    /// </summary>
    [Alias("Call"), ResponseTimeout("01:00:00")]
    Task<byte[]> CallAsync(SiteId from, [Immutable] byte[] payload, CancellationToken cancellationToken);

    /// <summary>A silo's part in a <see cref="CallerDrain"/>.</summary>
    /// <param name="stopping">A silo that has no grains left.</param>
    /// <param name="forgets">Whether to drop the cached addresses that would send it more.</param>
    [Alias("CountCalls")]
    Task<int> CountCallsAsync(SiloAddress stopping, bool forgets);
}

internal sealed class DeploymentService(GrainId id, Silo silo, ILoggerFactory loggers, IServiceProvider services)
    : GrainService(id, silo, loggers), IDeploymentService
{
    public Task<NotOwnerException?> MoveAsync(Addressee call) =>
        Task.Run(() => services.GetRequiredService<MissingClasses>().MoveAsync(call));

    public Task<byte[]> CallAsync(SiteId from, byte[] payload, CancellationToken cancellationToken) =>
        Task.Run(
            () => services.GetRequiredService<StrongCallHandler>()
                .AnswerAsync(new(from, "", payload) { CancelledByCaller = cancellationToken }, cancellationToken),
            cancellationToken);

    public Task<int> CountCallsAsync(SiloAddress stopping, bool forgets) => Task.Run(async () =>
    {
        if (!OptionalHooks.Of(services).Has(typeof(StopInternals))) return 0;
        foreach (var cache in forgets ? StopInternals.AddressCaches(services).Cast<IGrainDirectoryCache>() : [])
            foreach (var (address, _) in cache.KeyValues)
                if (stopping.Equals(address.SiloAddress)) cache.Remove(address);
        var time = services.GetRequiredService<TimeProvider>();
        return (int)await CallerDrain.AnswerAsync(() => StopInternals.OpenCallsOf(services), stopping.Equals, time);
    });
}
