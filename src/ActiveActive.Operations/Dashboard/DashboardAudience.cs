using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Providers;
using Orleans.Runtime;

namespace ActiveActive.Operations;

/// <summary>
/// Notifies a silo that its cluster's Orleans dashboard is being viewed. Collecting the dashboard's figures costs memory and CPU, so it
/// only runs then.
/// </summary>
public sealed class DashboardAudience : IControllable
{
    /// <summary>The key under which each silo registers its own.</summary>
    public const string Name = "dashboard-audience";

    private const int Looks = 1;

    /// <summary>The dashboard is being viewed; repeated for as long as it is.</summary>
    public event Action? Looked;

    /// <summary>Tells every silo of the cluster.</summary>
    public static Task TellAsync(IGrainFactory grains)
    {
        ArgumentNullException.ThrowIfNull(grains);
        return grains.GetGrain<IManagementGrain>(0).SendControlCommandToProvider<DashboardAudience>(Name, Looks);
    }

    /// <inheritdoc/>
    public Task<object?> ExecuteCommand(int command, object? arg)
    {
        if (command == Looks) Looked?.Invoke();
        return Task.FromResult<object?>(null);
    }
}

/// <summary>Detects visits to the Orleans dashboard, wherever it is served.</summary>
public static class DashboardVisits
{
    /// <summary>How long a silo collects after the last notice. The dashboard's pages poll every few seconds.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    /// <summary>Notifies every silo of each visit, though not of each request. A silo that joins later gets the next notice.</summary>
    /// <param name="dashboard">The dashboard's endpoints.</param>
    public static TBuilder TellSilos<TBuilder>(this TBuilder dashboard) where TBuilder : IEndpointConventionBuilder
    {
        var toldAt = long.MinValue;
        return dashboard.AddEndpointFilter(async (context, next) =>
        {
            var services = context.HttpContext.RequestServices;
            var time = services.GetService<TimeProvider>() ?? TimeProvider.System;
            var (now, before) = (time.GetTimestamp(), Volatile.Read(ref toldAt));
            if ((before == long.MinValue || time.GetElapsedTime(before, now) >= Patience / 8)
                && Interlocked.CompareExchange(ref toldAt, now, before) == before) _ = TellAsync(services);
            return await next(context).ConfigureAwait(false);
        });
    }

    /// <summary>If the cluster is unreachable, the page shows it; the next visit notifies again.</summary>
    /// <param name="services">The request's services; not used once the request may have ended.</param>
    private static async Task TellAsync(IServiceProvider services)
    {
        await DashboardAudience.TellAsync(services.GetRequiredService<IGrainFactory>())
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
