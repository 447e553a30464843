using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Providers;
using Orleans.Runtime;

namespace ActiveActive.Operations;

/// <summary>
/// By which a silo hears that somebody looks at the Orleans dashboard of its cluster. What the dashboard shows of a silo costs it memory
/// and processor all the time, and is collected only then.
/// </summary>
public sealed class DashboardAudience : IControllable
{
    /// <summary>The key under which each silo registers its own.</summary>
    public const string Name = "dashboard-audience";

    private const int Looks = 1;

    /// <summary>Somebody looks; comes again and again while it is so.</summary>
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

/// <summary>Notices who looks at the Orleans dashboard, wherever it is served.</summary>
public static class DashboardVisits
{
    /// <summary>How long a silo collects after it was told last. The pages of the dashboard ask every few seconds.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    /// <summary>Has every silo told of each visit, though not of each request. One that joins later hears of it with the next.</summary>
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

    /// <summary>A cluster that cannot be reached says so on the page; the next visit tells it again.</summary>
    /// <param name="services">Those of the request: nothing is asked of them once the request may be over.</param>
    private static async Task TellAsync(IServiceProvider services)
    {
        await DashboardAudience.TellAsync(services.GetRequiredService<IGrainFactory>())
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
