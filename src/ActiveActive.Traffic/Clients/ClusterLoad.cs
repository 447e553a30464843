using Orleans.Runtime;

namespace ActiveActive.Traffic;

/// <summary>How busy a cluster's machines are, according to its silos' Orleans statistics.</summary>
internal static class ClusterLoad
{
    /// <summary>The silos' CPU usage, 0 to 1; null if none reports it.</summary>
    public static async Task<double?> AskAsync(IClusterClient client)
    {
        var management = client.GetGrain<IManagementGrain>(0);
        SiloAddress[] silos = [.. (await management.GetHosts(onlyActive: true).ConfigureAwait(false)).Keys];
        if (silos.Length == 0) return null;
        var told = await management.GetRuntimeStatistics(silos).ConfigureAwait(false);
        return Of(silos.Zip(told, (silo, figures) =>
            (silo.Endpoint.Address.ToString(), (double)figures.EnvironmentStatistics.FilteredCpuUsagePercentage, figures.IsOverloaded)));
    }

    /// <summary>Silos on one machine add up; machines weigh equally. A silo that sheds has no capacity left.</summary>
    public static double? Of(IEnumerable<(string Machine, double Percent, bool IsOverloaded)> silos)
    {
        double[] machines = [.. silos.GroupBy(s => s.Machine)
            .Select(m => m.Any(s => s.IsOverloaded) ? 1 : Math.Clamp(m.Sum(s => s.Percent) / 100, 0, 1))];
        return machines.Length == 0 ? null : machines.Average();
    }
}
