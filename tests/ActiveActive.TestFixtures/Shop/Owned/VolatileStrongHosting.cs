using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using ActiveActive.Arbitration;
using Orleans.Storage;

namespace ActiveActive.Tests.Shop;

/// <summary>Gives the grains of a silo strong state without an arbiter or a second site.</summary>
internal static class VolatileStrongHosting
{
    public static ISiloBuilder UseVolatileStrongState(this ISiloBuilder silo, VolatileReminders reminders)
    {
        silo.Services.AddSingleton<IAttributeToFactoryMapper<StrongStateAttribute>, Mapper>();
        silo.Services.AddSingleton<IStrongReminders>(reminders);
        return silo;
    }

    [SuppressMessage("Performance", "CA1812", Justification = "Made by the container.")]
    private sealed class Mapper(IGrainStorage storage) : IAttributeToFactoryMapper<StrongStateAttribute>
    {
        public Factory<IGrainContext, object> GetFactory(ParameterInfo parameter, StrongStateAttribute metadata)
        {
            var type = typeof(VolatileStrongState<>).MakeGenericType(parameter.ParameterType.GetGenericArguments()[0]);
            return context =>
            {
                var state = Activator.CreateInstance(type, context, storage, metadata.Name)!;
                context.ObservableLifecycle.Subscribe(metadata.Name, GrainLifecycleStage.SetupState, (ILifecycleObserver)state);
                return state;
            };
        }
    }
}
