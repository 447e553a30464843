using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;
using Orleans.Timers;

namespace ActiveActive.Arbitration;

/// <summary>
/// The application's stateless workers in this silo. A stop deactivates them first, while the grains and states that they flush to can
/// still be reached. Thread-safe.
/// </summary>
internal sealed class StatelessWorkers(SharedGrains grains) : IConfigureGrainTypeComponents
{
    private readonly ConcurrentDictionary<IGrainContext, bool> _active = new(ReferenceEqualityComparer.Instance);

    /// <inheritdoc/>
    public void Configure(GrainType grainType, GrainProperties properties, GrainTypeSharedContext shared)
    {
        if (grains.Of(grainType) is { Activations: GrainActivations.Workers } && shared.GetComponent<IGrainActivator>() is { } orleans)
            shared.SetComponent<IGrainActivator>(new Activator(orleans, _active));
    }

    /// <summary>Begins to deactivate those that are active now.</summary>
    /// <param name="pacer">The silo's.</param>
    /// <param name="late">The token of their <c>OnDeactivateAsync</c>.</param>
    /// <returns>Tells how many of them are left.</returns>
    public Func<long> Deactivate(Pacer pacer, CancellationToken late)
    {
        List<IGrainContext> left = [.. _active.Keys];
        foreach (var worker in left) pacer.Post(Pacer.Deactivations, () => worker.Scheduler.QueueAction(() => Deactivate(worker, late)));
        return () =>
        {
            // Once it is late, Orleans also ends those that have not flushed.
            left.RemoveAll(worker => !_active.ContainsKey(worker) && !late.IsCancellationRequested);
            return left.Count;
        };
    }

    /// <summary>A tick waits behind the calls that are queued, which no other silo of the site might be left to run.</summary>
    private void Deactivate(IGrainContext worker, CancellationToken late)
    {
        if (!_active.ContainsKey(worker)) return;
        worker.ActivationServices.GetRequiredService<ITimerRegistry>().RegisterGrainTimer(
            worker,
            (own, _) =>
            {
                own.Deactivate(Deactivations.Stopping, late);
                return Task.CompletedTask;
            },
            worker, new GrainTimerCreationOptions(TimeSpan.Zero, Timeout.InfiniteTimeSpan));
    }

    private sealed class Activator(IGrainActivator orleans, ConcurrentDictionary<IGrainContext, bool> active) : IGrainActivator
    {
        public object CreateInstance(IGrainContext context)
        {
            var worker = orleans.CreateInstance(context);
            active[context] = true;
            return worker;
        }

        public ValueTask DisposeInstance(IGrainContext context, object instance)
        {
            active.TryRemove(context, out _);
            return orleans.DisposeInstance(context, instance);
        }
    }
}
