namespace ActiveActive.Arbitration;

/// <summary>Knows the releases of etcd that can serve a stale read after a pause (etcd-io/etcd#21421). Pure.</summary>
internal static class EtcdVersions
{
    /// <summary>The first release of each line that cannot.</summary>
    private static readonly Version[] Mended = [new(3, 4, 42), new(3, 5, 28), new(3, 6, 9)];

    /// <returns>The release to update to; null if this one is sound, or is no version.</returns>
    public static Version? UpdateOf(string version) => Version.TryParse(version.Split('-')[0], out var running)
        && Array.Find(Mended, mended => (mended.Major, mended.Minor).CompareTo((running.Major, running.Minor)) >= 0) is { } first
        && running < first ? first : null;
}
