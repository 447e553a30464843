using Microsoft.Extensions.Options;

namespace ActiveActive.Replication;

/// <summary>This silo's <see cref="PartitionMap"/>, which follows the cluster's membership. Thread-safe.</summary>
internal sealed class PartitionAssignment(
    IClusterMembershipService membership, ILocalSiloDetails details, ReplicationPeers peers, IOptions<ReplicationOptions> options,
    TimeProvider time)
{
    /// <summary>Longer than silos take to learn of each other.</summary>
    private static readonly TimeSpan MembershipSpread = TimeSpan.FromSeconds(15);

    private volatile PartitionMap _map = PartitionMap.Empty;
    private volatile IReadOnlyDictionary<SiloAddress, string> _active = new Dictionary<SiloAddress, string>();
    private long _dealtAt;

    /// <summary>This silo.</summary>
    public SiloAddress Silo { get; } = details.SiloAddress;

    public PartitionMap Map => _map;

    /// <summary>The silos of this site that take part, with their names.</summary>
    public IReadOnlyDictionary<SiloAddress, string> ActiveSilos => _active;

    /// <summary>Whether this silo ships a partition now.</summary>
    public bool Owns(int partition) => Silo.Equals(_map.OwnerOf(partition));

    /// <summary>
    /// Whether all silos place a partition's grains on this one. Each decides independently after membership changes, so they may briefly
    /// disagree.
    /// </summary>
    public bool IsPlacedHere(int partition) =>
        Owns(partition) && time.GetElapsedTime(Volatile.Read(ref _dealtAt)) > options.Value.SlowStart + MembershipSpread;

    /// <summary>Follows the membership until it is cancelled, and calls <paramref name="onChanged"/> after each new map.</summary>
    public async Task FollowAsync(Action onChanged, CancellationToken cancellationToken)
    {
        var started = time.GetTimestamp();
        var joining = new SlowStart(Silo, options.Value.SlowStart);
        await using var updates = membership.MembershipUpdates.GetAsyncEnumerator(cancellationToken);
        var next = updates.MoveNextAsync().AsTask();
        var now = TimeSpan.Zero;
        while (true)
        {
            // From the map's own time: a timer may fire early, and a step that has passed since would never be taken.
            if (joining.UntilNextStep(now) is not { } wait
                || await Task.WhenAny(next, Task.Delay(wait, time, cancellationToken)) == next
                || cancellationToken.IsCancellationRequested)
            {
                if (!await next) return;
                _active = updates.Current.Members.Values.Where(m => m.Status == SiloStatus.Active)
                    .ToDictionary(m => m.SiloAddress, m => m.Name);
                joining.Follow([.. _active.Keys], time.GetElapsedTime(started));
                next = updates.MoveNextAsync().AsTask();
            }

            now = time.GetElapsedTime(started);
            var map = PartitionMap.Of(
                [.. _active.Keys], peers.HubPartitions(peers.OwnSite), silo => joining.ShareOf(silo, now), options.Value.Store.Keys.Count);
            if (!map.IsDealtAs(_map)) Volatile.Write(ref _dealtAt, time.GetTimestamp());
            _map = map;
            onChanged();
        }
    }
}
