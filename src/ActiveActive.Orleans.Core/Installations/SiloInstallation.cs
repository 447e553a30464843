using ActiveActive.Arbitration;

namespace ActiveActive.Silo;

/// <inheritdoc cref="IInstallation"/>
internal sealed class SiloInstallation(SiloSettings settings, IServiceProvider services) : IInstallation
{
    private volatile string? _learned;

    /// <inheritdoc/>
    public string? Id => settings.Store.Claim!.Label.Installation ?? _learned;

    /// <inheritdoc/>
    public bool HasEarlierRelease => Runtime.Engine.Format.HasEarlierRelease;

    // Resolved late: much of the silo depends on replication.
    private StrongStateRuntime Runtime => field ??= services.GetRequiredService<StrongStateRuntime>();

    /// <inheritdoc/>
    public async Task LearnAsync() =>
        _learned = (await services.GetRequiredService<IArbiter>().ViewAsync(CancellationToken.None)).Installation?.Id;
}
