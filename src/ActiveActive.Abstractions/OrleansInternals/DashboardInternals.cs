using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive;

/// <summary>What the Orleans dashboard does not make public. Only for a process that has it.</summary>
internal static class DashboardInternals
{
    private static Type Profiler => OrleansMembers.TypeOf("Dashboard", "Dashboard.Metrics.IGrainProfiler");

    private static Func<object, bool> IsEnabled => OrleansMembers.Getter<bool>(Profiler, nameof(IsEnabled));

    /// <summary>Tells whether a silo's calls are being timed: while somebody looks, or always if the application says so.</summary>
    public static Func<bool> IsProfiling(IServiceProvider silo)
    {
        var (isEnabled, profiler) = (IsEnabled, silo.GetRequiredService(Profiler));
        return () => isEnabled(profiler);
    }
}
