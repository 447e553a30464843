using System.Text;

namespace ActiveActive;

/// <summary>Which partition a replicated grain belongs to. The same in every site and process, for the life of the data.</summary>
internal static class ReplicatedPartitions
{
    /// <summary>In the cluster's manifest, the placement of grains that live where their partition is shipped.</summary>
    public const string Placement = "PartitionPlacement";

    public static int Of(string grain, int partitions) => (int)(HashOf(grain) % (ulong)partitions);

    /// <summary>FNV-1a over the grain's name in UTF-8.</summary>
    public static ulong HashOf(string grain)
    {
        ArgumentNullException.ThrowIfNull(grain);
        var hash = 14695981039346656037UL;
        foreach (var b in Encoding.UTF8.GetBytes(grain)) hash = (hash ^ b) * 1099511628211UL;

        // The low bits of FNV-1a are its weak ones.
        return hash ^ (hash >> 32);
    }
}
