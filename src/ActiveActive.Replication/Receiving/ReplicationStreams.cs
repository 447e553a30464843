using System.Buffers.Text;
using System.ComponentModel;
using ActiveActive.EventHubs;
using Orleans.Streams;

namespace ActiveActive.Replication;

/// <summary>
/// The streams replication uses: one per partition of each site's hub, in the namespace <c>replication/{origin}</c>, with the partition's
/// number as key.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ReplicationStreams : IStreamNamespacePredicate
{
    private const string Prefix = "replication/";

    /// <summary>The pattern all their namespaces match. Silos exchange this instead of a type name.</summary>
    internal const string Namespaces = $"^{Prefix}";

    /// <inheritdoc/>
    public string PredicatePattern => new RegexStreamNamespacePredicate(Namespaces).PredicatePattern;

    /// <summary>Name of the stream provider that writes to this site's hub.</summary>
    public static string WriterName => "replication-out";

    /// <summary>Name of the stream provider that reads a peer's hub.</summary>
    public static string ReaderName(SiteId origin) => $"replication-in-{origin}";

    /// <summary>Namespace of what a site wrote.</summary>
    public static string NamespaceOf(SiteId origin) => $"{Prefix}{origin}";

    /// <summary>The site that wrote to a namespace; false for another namespace.</summary>
    public static bool TryParse(string? streamNamespace, out SiteId origin)
    {
        origin = default;
        return streamNamespace is not null && streamNamespace.StartsWith(Prefix, StringComparison.Ordinal)
            && SiteId.TryParse(streamNamespace[Prefix.Length..], out origin);
    }

    /// <inheritdoc/>
    public bool IsMatch(string streamNamespace) => TryParse(streamNamespace, out _);
}

/// <summary>
/// Maps the partitions of replicated state onto those of a hub, which may have fewer: a number modulo the hub's count. Order within a
/// partition is kept.
/// </summary>
internal sealed class FoldedPartitioner : IEventHubPartitioner
{
    public static FoldedPartitioner Instance { get; } = new();

    /// <summary>The partitions whose events are in a partition of a hub.</summary>
    public static IEnumerable<int> CarriedBy(int hubPartition, int hubPartitions, int partitions)
    {
        for (var partition = hubPartition; partition < partitions; partition += hubPartitions) yield return partition;
    }

    public int PartitionOf(StreamId stream, int partitionCount) =>
        Utf8Parser.TryParse(stream.Key.Span, out int partition, out var read) && read == stream.Key.Length
        && (uint)partition < ReplicatedKeys.MostPartitions
            ? partition % partitionCount
            : throw new InvalidRequestException(
                "stream", $"{stream}: the key must be a partition's number, 0 to {ReplicatedKeys.MostPartitions - 1}.");
}
