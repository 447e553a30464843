using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using ActiveActive.Crdts;
using ActiveActive.Replication;
using ActiveActive.Store;
using Orleans.Metadata;

namespace ActiveActive.Tests.Shop;

/// <summary>Gives the grains of a silo replicated state without a store or a hub.</summary>
internal static class VolatileReplicatedHosting
{
    public static ISiloBuilder UseVolatileReplicatedState(this ISiloBuilder silo, VolatileReplicatedStore store)
    {
        silo.Services.AddSingleton(store);
        silo.Services.AddSingleton(new ReplicaDirectory(VolatileReplicatedStore.Keys));
        silo.Services.AddSingleton<IAttributeToFactoryMapper<ReplicatedStateAttribute>, Mapper>();
        silo.AddGrainExtension<IReplicaExtension, ReplicaExtension>();
        silo.AddIncomingGrainCallFilter(context => ToldFailures.TellAsync(context.Invoke()));
        return silo;
    }

    /// <summary>Delivers some grain keys from one site to another, as its hub would; other tests' keys are left alone.</summary>
    public static async Task DeliverAsync(this VolatileReplicatedStore from, IGrainFactory to, params IReadOnlyCollection<string> keys)
    {
        foreach (var (grain, state, record) in from.All().Where(r => keys.Contains(r.Grain.Key.ToString())))
        {
            var answers = await to.GetGrain(grain).AsReference<IReplicaExtension>()
                .Merge(state, [new EncodedDelta(record.Schema, record.State)], null);
            Assert.All(answers,
                answer => Assert.True(answer is MergeAnswer.Applied or MergeAnswer.AlreadyApplied, $"{grain}/{state}: {answer}"));
        }
    }

    [SuppressMessage("Performance", "CA1812", Justification = "Made by the container.")]
    private sealed class Mapper(
        VolatileReplicatedStore store, ReplicaDirectory directory) : IAttributeToFactoryMapper<ReplicatedStateAttribute>, IClassFormats
    {
        private static readonly MergedClass Classes = new(new StateCodec());

        public ClassFormat Format => ClassFormat.Two;

        public Factory<IGrainContext, object> GetFactory(ParameterInfo parameter, ReplicatedStateAttribute metadata)
        {
            var asked = parameter.ParameterType.GetGenericArguments()[0];
            var merges = MergedClass.MergesItself(asked);
            var type = typeof(VolatileReplicatedState<>).MakeGenericType(merges ? asked : typeof(MergedValue));
            return context =>
            {
                var state = Activator.CreateInstance(type, context, store, directory, metadata.Name, metadata.Schema)!;
                ((ILifecycleParticipant<IGrainLifecycle>)state).Participate(context.ObservableLifecycle);
                return merges
                    ? state
                    : Activator.CreateInstance(
                        typeof(ReplicatedClassState<>).MakeGenericType(asked), context, state,
                        Activator.CreateInstance(typeof(MergedClass<>).MakeGenericType(asked), Classes, false), this)!;
            };
        }
    }
}
