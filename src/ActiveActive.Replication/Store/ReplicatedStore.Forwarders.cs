using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;

namespace ActiveActive.Replication;

// These members are public API, so they stay. Each only forwards to the class of its feature, where new members go.
public sealed partial class ReplicatedStore
{
    /// <inheritdoc cref="OutboxStore.ReadDirtyAsync"/>
    public Task<IReadOnlyList<(string Grain, long Since)>> ReadDirtyAsync(
        int partition, int most, CancellationToken cancellationToken = default) =>
        Outbox.ReadDirtyAsync(partition, most, cancellationToken);

    /// <inheritdoc cref="OutboxStore.MarkShippedAsync"/>
    public Task<IReadOnlyList<bool>?> MarkShippedAsync(
        int partition, string incarnation, long confirmed, IReadOnlyList<(string Grain, string Life, long Dot)> grains,
        CancellationToken cancellationToken = default) =>
        Outbox.MarkShippedAsync(partition, incarnation, confirmed, grains, cancellationToken);

    /// <inheritdoc cref="InboxStore.ReadAsync(int, SiteId, CancellationToken)"/>
    public Task<StoredInbox> ReadInboxAsync(int partition, SiteId origin, CancellationToken cancellationToken = default) =>
        Inbox.ReadAsync(partition, origin, cancellationToken);

    /// <inheritdoc cref="InboxStore.AdvanceAsync"/>
    public Task<bool> AdvanceInboxAsync(
        int partition, SiteId origin, InboxCheckpoint checkpoint, string incarnation, IReadOnlyCollection<string> shippedUnder,
        CancellationToken cancellationToken = default) =>
        Inbox.AdvanceAsync(partition, origin, checkpoint, incarnation, shippedUnder, cancellationToken);

    /// <inheritdoc cref="InboxStore.ReadHubCheckpointAsync"/>
    public Task<long?> ReadHubCheckpointAsync(
        int hubPartition, SiteId origin, string hub, CancellationToken cancellationToken = default) =>
        Inbox.ReadHubCheckpointAsync(hubPartition, origin, hub, cancellationToken);

    /// <inheritdoc cref="InboxStore.AdvanceHubCheckpointAsync"/>
    public Task AdvanceHubCheckpointAsync(
        int hubPartition, SiteId origin, string hub, long offset, CancellationToken cancellationToken = default) =>
        Inbox.AdvanceHubCheckpointAsync(hubPartition, origin, hub, offset, cancellationToken);

    /// <inheritdoc cref="InboxStore.AskForStateAsync"/>
    public Task<long?> AskForStateAsync(int partition, SiteId origin, CancellationToken cancellationToken = default) =>
        Inbox.AskForStateAsync(partition, origin, cancellationToken);

    /// <inheritdoc cref="InboxStore.NotePeerAsync"/>
    public Task NotePeerAsync(int partition, SiteId peer, string incarnation, CancellationToken cancellationToken = default) =>
        Inbox.NotePeerAsync(partition, peer, incarnation, cancellationToken);

    /// <inheritdoc cref="InboxStore.NoteLateAsync"/>
    public Task NoteLateAsync(int partition, SiteId origin, string shippedUnder, CancellationToken cancellationToken = default) =>
        Inbox.NoteLateAsync(partition, origin, shippedUnder, cancellationToken);

    /// <inheritdoc cref="InboxStore.NoteToldAsync"/>
    public Task NoteToldAsync(int partition, SiteId peer, long debt, CancellationToken cancellationToken = default) =>
        Inbox.NoteToldAsync(partition, peer, debt, cancellationToken);

    /// <inheritdoc cref="InboxStore.ReceivedStateAsync"/>
    public Task<bool> ReceivedStateAsync(
        int partition, SiteId origin, long asking, string incarnation, CancellationToken cancellationToken = default) =>
        Inbox.ReceivedStateAsync(partition, origin, asking, incarnation, shipped: null, cancellationToken);

    /// <inheritdoc cref="ParkingStore.ParkAsync"/>
    public Task<bool> ParkAsync(int partition, string id, ReadOnlyMemory<byte> content, CancellationToken cancellationToken = default) =>
        Parking.ParkAsync(partition, id, content, cancellationToken);

    /// <inheritdoc cref="ParkingStore.UnparkAsync"/>
    public Task UnparkAsync(int partition, string id, CancellationToken cancellationToken = default) =>
        Parking.UnparkAsync(partition, id, cancellationToken);

    /// <inheritdoc cref="ParkingStore.ReadAsync(int, CancellationToken)"/>
    public Task<IReadOnlyList<(string Id, ReadOnlyMemory<byte> Content)>> ReadParkedAsync(
        int partition, CancellationToken cancellationToken = default) =>
        Parking.ReadAsync(partition, cancellationToken);

    /// <inheritdoc cref="ParkingStore.ReadAsync(int, string, CancellationToken)"/>
    public Task<ReadOnlyMemory<byte>?> ReadParkedAsync(int partition, string id, CancellationToken cancellationToken = default) =>
        Parking.ReadAsync(partition, id, cancellationToken);

    /// <inheritdoc cref="ParkingStore.ListAsync"/>
    public Task<IReadOnlyList<string>> ListParkedAsync(int partition, CancellationToken cancellationToken = default) =>
        Parking.ListAsync(partition, cancellationToken);

    /// <inheritdoc cref="DigestStore.ReadDigestsAsync"/>
    public Task<long[]?> ReadDigestsAsync(int partition, CancellationToken cancellationToken = default) =>
        Digests.ReadDigestsAsync(partition, cancellationToken);

    /// <inheritdoc cref="DigestStore.CountDigestsAsync(int, CancellationToken)"/>
    public Task CountDigestsAsync(int partition, CancellationToken cancellationToken = default) =>
        Digests.CountDigestsAsync(partition, cancellationToken);

    /// <inheritdoc cref="DigestStore.CountDigestAsync"/>
    public Task CountDigestAsync(int partition, int bucket, CancellationToken cancellationToken = default) =>
        Digests.CountDigestAsync(partition, bucket, cancellationToken);

    /// <inheritdoc cref="DigestStore.ListBucketAsync"/>
    public Task<IReadOnlyList<ListedGrain>> ListBucketAsync(
        int partition, int bucket, bool readsStates = false, CancellationToken cancellationToken = default) =>
        Digests.ListBucketAsync(partition, bucket, readsStates, cancellationToken);

    /// <inheritdoc cref="DigestStore.ReadDigestAsync"/>
    public Task<long> ReadDigestAsync(string grain, CancellationToken cancellationToken = default) =>
        Digests.ReadDigestAsync(grain, cancellationToken);

    /// <inheritdoc cref="DigestStore.ReadCheckedAsync"/>
    public Task<(GrainRecord Record, bool IsSound)> ReadCheckedAsync(string grain, CancellationToken cancellationToken = default) =>
        Digests.ReadCheckedAsync(grain, cancellationToken);

    /// <inheritdoc cref="DigestStore.RenewAsync(int, string, CancellationToken)"/>
    public Task RenewAsync(int partition, string grain, CancellationToken cancellationToken = default) =>
        Digests.RenewAsync(partition, grain, cancellationToken);

    /// <inheritdoc cref="DigestStore.ListBucketAsync"/>
    public Task<IReadOnlyList<ListedGrain>> ListBucketAsync(int partition, int bucket, CancellationToken cancellationToken) =>
        Digests.ListBucketAsync(partition, bucket, readsStates: false, cancellationToken);

    /// <inheritdoc cref="DigestStore.Run"/>
    public string Run => Digests.Run;

    /// <inheritdoc cref="TombstoneStore.ReadRetiredAsync"/>
    public Task<RetiredLives> ReadRetiredAsync(int partition, CancellationToken cancellationToken = default) =>
        Tombstones.ReadRetiredAsync(partition, cancellationToken);

    /// <inheritdoc cref="TombstoneStore.ReadUntoldAsync"/>
    public Task<string> ReadUntoldAsync(int partition, CancellationToken cancellationToken = default) =>
        Tombstones.ReadUntoldAsync(partition, cancellationToken);

    /// <inheritdoc cref="TombstoneStore.RetireAsync"/>
    public Task<RetiredLives?> RetireAsync(
        int partition, string incarnation, RetiredLives before, LifeSet lives, bool areUntold,
        CancellationToken cancellationToken = default) =>
        Tombstones.RetireAsync(partition, incarnation, before, lives, areUntold, cancellationToken);

    /// <inheritdoc cref="TombstoneStore.NoteToldAsync"/>
    public Task NoteToldAsync(int partition, string incarnation, string untold, CancellationToken cancellationToken = default) =>
        Tombstones.NoteToldAsync(partition, incarnation, untold, cancellationToken);

    /// <inheritdoc cref="TombstoneStore.ListAsync(int, int, CancellationToken)"/>
    public Task<IReadOnlyList<(string Grain, long Since)>> ReadTombstonesAsync(
        int partition, int most, CancellationToken cancellationToken = default) =>
        Tombstones.ListAsync(partition, most, cancellationToken);

    /// <inheritdoc cref="TombstoneStore.ListAsync(int, long, int, int, CancellationToken)"/>
    public Task<IReadOnlyList<(string Grain, long Since)>> ReadTombstonesAsync(
        int partition, long until, int skip, int most, CancellationToken cancellationToken = default) =>
        Tombstones.ListAsync(partition, until, skip, most, cancellationToken);

    /// <inheritdoc cref="TombstoneStore.SettleAsync"/>
    public Task SettleTombstonesAsync(
        int partition, string incarnation, IReadOnlyList<(string Grain, long Version)> living, IReadOnlyList<string> postponed,
        CancellationToken cancellationToken = default) =>
        Tombstones.SettleAsync(partition, incarnation, living, postponed, cancellationToken);

    /// <inheritdoc cref="PartitionCounter.ReadAsync(IEnumerable{int}, CancellationToken)"/>
    public Task<IReadOnlyList<PartitionCounts>> CountAsync(IEnumerable<int> partitions, CancellationToken cancellationToken = default) =>
        Counts.ReadAsync(partitions, cancellationToken);

    /// <inheritdoc cref="PartitionCounter.ReadAsync(int, CancellationToken)"/>
    public Task<PartitionCounts> CountAsync(int partition, CancellationToken cancellationToken = default) =>
        Counts.ReadAsync(partition, cancellationToken);
}
