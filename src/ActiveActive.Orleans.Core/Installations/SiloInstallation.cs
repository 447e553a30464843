using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Silo;

/// <inheritdoc cref="IInstallation"/>
internal sealed class SiloInstallation(SiloSettings settings, IServiceProvider services, TimeProvider time) : IInstallation
{
    private static readonly TimeSpan IdTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private readonly Lazy<long> _firstNeededAt = new(time.GetTimestamp);
    private volatile string? _learned;

    /// <inheritdoc/>
    public string? Id => settings.Store.Claim!.Label.Installation ?? _learned;

    /// <inheritdoc/>
    public bool HasEarlierRelease => Engine.Format.HasEarlierRelease;

    /// <summary>Whether the arbiter has answered without groups. It gets no id before they are created.</summary>
    private bool LacksGroups => Engine.Read(static silo => silo.Machine.HeardAt != MonotonicTime.Never && !silo.Machine.Groups.Any());

    // Resolved late: much of the silo depends on replication.
    private IOwnership Engine => field ??= services.GetRequiredService<IOwnership>();

    /// <inheritdoc/>
    public async Task LearnAsync() =>
        _learned = (await services.GetRequiredService<IArbiter>().ViewAsync(CancellationToken.None)).Installation?.Id;

    /// <inheritdoc/>
    public async Task WaitForIdAsync(CancellationToken cancellationToken)
    {
        while (Id is null && !HasEarlierRelease && !LacksGroups && time.GetElapsedTime(_firstNeededAt.Value) < IdTimeout)
            await Task.Delay(PollInterval, time, cancellationToken);
    }
}
