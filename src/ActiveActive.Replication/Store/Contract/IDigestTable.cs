using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;

namespace ActiveActive.Replication;

/// <summary>The digests of buckets, which commits keep current. See <see cref="IReplicatedData"/> for the rules.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public interface IDigestTable
{
    /// <summary>About how many grains one call counts.</summary>
    const int CountedAtOnce = DigestStore.CountedAtOnce;

    /// <summary>Those of a partition; null if a restart may have left them wrong, until all are counted again.</summary>
    Task<long[]?> ReadAsync(int partition, CancellationToken cancellationToken);

    /// <summary>Counts the first buckets of a range anew, at least one, each as of one moment.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="first">The first bucket.</param>
    /// <param name="end">The one after the last.</param>
    /// <param name="run">The server that has counted all earlier buckets; empty if that is not so.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>The next bucket to count, and how many grains were counted.</returns>
    Task<(int Next, int Grains)> CountAsync(int partition, int first, int end, string run, CancellationToken cancellationToken);

    /// <summary>About how many bytes some states of one partition have.</summary>
    Task<long[]> MeasureAsync(IReadOnlyList<string> grains, CancellationToken cancellationToken);
}
