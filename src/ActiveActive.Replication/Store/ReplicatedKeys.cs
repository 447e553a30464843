using System.ComponentModel;
using System.Globalization;
using System.Text;
using ActiveActive.Store;
using StackExchange.Redis;

namespace ActiveActive.Replication;

/// <summary>Names of everything replicated state keeps in a site's store. All keys of a partition share one hash tag.</summary>
/// <param name="ServiceId">Constant for the life of the data.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ReplicatedKeys(string ServiceId)
{
    /// <summary>The usual number of partitions. It is fixed for the life of the data, because names and digests depend on it.</summary>
    public const int Partitions = 64;

    /// <summary>
    /// Number of buckets of a partition: what the sites compare first when a partition differs. Fixed as <see cref="Partitions"/> is.
    /// </summary>
    public const int Buckets = 256;

    /// <summary>Messages between the sites have one byte for a partition.</summary>
    internal const int MostPartitions = 256;

    private const string GrainKind = "}/grain/";

    /// <summary>This installation's number of partitions.</summary>
    internal int Count { get; init; } = Partitions;

    /// <summary>See <see cref="Register.Layout"/>.</summary>
    internal RedisKey Layout => StoreClaim.KeyOf(ServiceId);

    /// <summary>The store's identity: run id and incarnation.</summary>
    public RedisKey Identity => $"{ServiceId}/replicated/identity";

    /// <summary>The key silos use to test whether the store accepts writes.</summary>
    internal RedisKey Trial => $"{ServiceId}/replicated/trial";

    /// <summary>A partition's own hash: incarnation, counters, and the digests of its buckets.</summary>
    public RedisKey Partition(int partition) => $"{Tag(partition)}/partition";

    /// <summary>How many writes each silo has made: see <see cref="Replication.WriteCounts"/>.</summary>
    internal RedisKey WriteCounts(int partition) => $"{Tag(partition)}/partition-writes";

    /// <summary>A partition's dirty set: grains that may have something to ship, by age.</summary>
    public RedisKey Dirty(int partition) => $"{Tag(partition)}/dirty";

    /// <summary>A partition's index of all existing grains, in ordinal order of hash name, and so by bucket.</summary>
    public RedisKey Grains(int partition) => $"{Tag(partition)}/grains";

    /// <summary>A partition's tombstones, by time of last change; some may hold data again.</summary>
    public RedisKey Graves(int partition) => $"{Tag(partition)}/graves";

    /// <summary>The sites that are registered, and those that were removed.</summary>
    public RedisKey Sites => $"{ServiceId}/replicated/sites";

    /// <summary>What must be remembered of the application's classes: the format they are written in, and each state's kind.</summary>
    internal RedisKey Classes => $"{ServiceId}/replicated/classes";

    /// <summary>The conflicts that were replayed here, by time.</summary>
    internal RedisKey Replays => $"{ServiceId}/replicated/replays";

    /// <summary>Which ship numbers of another site's same partition were seen, and whether its state must be requested.</summary>
    public RedisKey Inbox(int partition, SiteId origin) => $"{Tag(partition)}/inbox/{origin}";

    /// <summary>How far a partition of another site's hub is applied here.</summary>
    /// <param name="hubPartition">Partition of the hub, which may carry several of ours.</param>
    /// <param name="origin">The site that writes to it.</param>
    public RedisKey HubCheckpoint(int hubPartition, SiteId origin) => $"{Tag(hubPartition)}/hub/{origin}";

    /// <summary>A partition's archive: the operations that have left the rings of its grains.</summary>
    internal RedisKey Archive(int partition) => $"{Tag(partition)}/operations";

    /// <summary>The <see cref="ArchivePage"/>s of a partition's archive, oldest first.</summary>
    internal RedisKey ArchivePages(int partition) => $"{Tag(partition)}/operation-pages";

    /// <summary>A partition's parked events.</summary>
    public RedisKey Parked(int partition) => $"{Tag(partition)}/parked";

    /// <summary>A partition's index of conflicts: slot and grain of each record (<see cref="ConflictMarks"/>), by time.</summary>
    public RedisKey Conflicts(int partition) => $"{Tag(partition)}/conflicts";

    /// <summary>A grain's hash. The name includes the bucket, so a bucket's grains are adjacent in the index.</summary>
    /// <param name="grain">Grain type and key.</param>
    /// <param name="state">Name of the state within the grain; without a slash.</param>
    public RedisKey Grain(string grain, string state)
    {
        var hash = ReplicatedPartitions.HashOf(grain);
        return $"{BucketStart(PartitionIn(hash), BucketIn(hash))}{state}/{grain}";
    }

    /// <summary>The name prefix of a bucket's grain hashes. The prefix of the bucket after the last one sorts after all of them.</summary>
    public string BucketStart(int partition, int bucket) =>
        bucket < Buckets ? $"{Tag(partition)}/grain/{BucketName(bucket)}/" : $"{Tag(partition)}/grain/g";

    /// <summary>
    /// A bucket's two digits: in the names of its grains' hashes, and as the field of the partition's hash that has its digest.
    /// </summary>
    public static string BucketName(int bucket) => bucket.ToString("x2", CultureInfo.InvariantCulture);

    /// <summary>Position of the bucket's two digits in every grain hash's name, in bytes from 1.</summary>
    public int BucketPlace => Encoding.UTF8.GetByteCount(Tag(0)) + "/grain/".Length + 1;

    /// <summary>A grain hash's name within its partition.</summary>
    public static string ShortNameOf(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        return key[(key.IndexOf(GrainKind, StringComparison.Ordinal) + GrainKind.Length)..];
    }

    /// <summary>The hash for a name within a partition. The name may be untrusted: see <see cref="TryParse"/>.</summary>
    public string FromShortName(int partition, string name) => $"{Tag(partition)}/grain/{name}";

    /// <summary>The bucket of a grain's hash.</summary>
    /// <param name="key">The hash's name.</param>
    public static int BucketOf(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        return int.Parse(
            key.AsSpan(key.IndexOf(GrainKind, StringComparison.Ordinal) + GrainKind.Length, 2), NumberStyles.AllowHexSpecifier,
            CultureInfo.InvariantCulture);
    }

    /// <summary>Grain and state of a hash's name; false for any other name.</summary>
    public bool TryParse(string key, out string grain, out string state)
    {
        ArgumentNullException.ThrowIfNull(key);
        return TrySplit(key, out grain, out state) && key == Grain(grain, state);
    }

    /// <summary>Grain and state of what looks like a hash's name of any service.</summary>
    internal static bool TrySplit(string key, out string grain, out string state)
    {
        (grain, state) = ("", "");
        var begin = key.IndexOf(GrainKind, StringComparison.Ordinal);
        if (begin < 0) return false;
        begin += GrainKind.Length + "00/".Length;
        var slash = begin < key.Length ? key.IndexOf('/', begin) : -1;
        if (slash < 0) return false;
        (state, grain) = (key[begin..slash], key[(slash + 1)..]);
        return true;
    }

    /// <summary>A grain's partition out of 64: FNV-1a over its UTF-8 name, the same in every process and release.</summary>
    public static int PartitionOf(string grain) => ReplicatedPartitions.Of(grain, Partitions);

    /// <summary>The same in this installation.</summary>
    internal int PartitionFor(string grain) => ReplicatedPartitions.Of(grain, Count);

    /// <summary>The partition of a grain's hash; 0 for any other name.</summary>
    internal int PartitionOfKey(string key) => TrySplit(key, out var grain, out _) ? PartitionFor(grain) : 0;

    internal static bool IsCount(int partitions) => partitions is Partitions or 128 or MostPartitions;

    /// <summary>A name that sites agree on only if they have the same number of partitions.</summary>
    internal static string Qualify(string name, int partitions) =>
        partitions == Partitions ? name : string.Create(CultureInfo.InvariantCulture, $"{name}.with-{partitions}-partitions");

    private int PartitionIn(ulong hash) => (int)(hash % (ulong)Count);

    /// <summary>Further bits of the same hash.</summary>
    private int BucketIn(ulong hash) => (int)(hash / (ulong)Count % Buckets);

    private string Tag(int partition) => Count == Partitions ? $"{{{ServiceId}:r{partition:00}}}" : $"{{{ServiceId}:r{partition:000}}}";
}
