using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Services;

namespace ActiveActive.Arbitration;

/// <summary>What silos of one site ask of each other while they have different classes.</summary>
[Alias("aa.IDeploymentService")]
internal interface IDeploymentService : IGrainService
{
    /// <inheritdoc cref="MissingClasses.MoveAsync"/>
    [Alias("Move")]
    Task<NotOwnerException?> MoveAsync(Addressee call);

    /// <summary>
    /// Takes another site's call as it has come, from a silo that could not read all of it. The link's deadline cancels it.
    /// </summary>
    [Alias("Call"), ResponseTimeout("01:00:00")]
    Task<byte[]> CallAsync(SiteId from, [Immutable] byte[] payload, CancellationToken cancellationToken);
}

internal sealed class DeploymentService(GrainId id, Silo silo, ILoggerFactory loggers, IServiceProvider services)
    : GrainService(id, silo, loggers), IDeploymentService
{
    public Task<NotOwnerException?> MoveAsync(Addressee call) =>
        Task.Run(() => services.GetRequiredService<MissingClasses>().MoveAsync(call));

    public Task<byte[]> CallAsync(SiteId from, byte[] payload, CancellationToken cancellationToken) =>
        Task.Run(() =>
            services.GetRequiredService<StrongCallHandler>().AnswerAsync(new(from, "", payload), cancellationToken), cancellationToken);
}
