using System.Diagnostics;
using System.Globalization;
using ActiveActive.LocalWorld.Processes;

namespace ActiveActive.WorldTests.Networks;

/// <summary>Removes namespaces by their names, which say which process made them.</summary>
internal static class NetworkLeftovers
{
    private const string Mark = "aat-";
    private const string Folder = "/run/netns";

    /// <summary>
    /// The prefix of a network's namespace names. It identifies the owning process, even across pid reuse, and the network.
    /// </summary>
    public static string Prefix(int owner, int number) => string.Create(
        CultureInfo.InvariantCulture, $"{Mark}{owner}-{ProcessIdentity.Of(owner)?.Started.Ticks ?? 0}-{number}-");

    /// <summary>Removes what dead processes left behind.</summary>
    public static void Remove() => Remove(IsOrphan);

    /// <summary>Removes the namespaces whose names begin like this, and ends what runs in them.</summary>
    public static void Remove(string prefix) => Remove(name => name.StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>Names of namespaces that tests made and that exist now.</summary>
    public static IReadOnlyList<string> All() =>
        Directory.Exists(Folder)
        ? [.. Directory.GetFiles(Folder).Select(f => Path.GetFileName(f)).Where(n => n.StartsWith(Mark, StringComparison.Ordinal))] : [];

    private static void Remove(Func<string, bool> isMeant)
    {
        foreach (var name in All().Where(isMeant))
        {
            // Two tests may clean up the same namespace; already gone is fine.
            var (_, pids) = Tools.TryAsync(Tools.Ip, ["netns", "pids", name]).GetAwaiter().GetResult();
            foreach (var text in pids.Split('\n'))
                if (int.TryParse(text, CultureInfo.InvariantCulture, out var pid)) Kill(pid);
            Tools.TryAsync(Tools.Ip, ["netns", "del", name]).GetAwaiter().GetResult();
        }
    }

    private static bool IsOrphan(string name) =>
        name.Split('-') is [_, var pid, var start, ..] && int.TryParse(pid, CultureInfo.InvariantCulture, out var owner)
        && long.TryParse(start, CultureInfo.InvariantCulture, out var ticks) && !new ProcessIdentity(owner, new DateTime(ticks)).IsAlive;

    private static void Kill(int pid)
    {
        try
        {
            using var process = Process.GetProcessById(pid);
            process.Kill();
            process.WaitForExit(LastResort.Limit);
        }
        catch (Exception error) when (error is ArgumentException or InvalidOperationException)
        {
            // It has ended already.
        }
    }
}
