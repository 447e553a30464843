using System.Reflection;
using ActiveActive.Arbitration;
using Orleans.EventSourcing;
using Orleans.Storage;
using LogStorage = Orleans.EventSourcing.LogStorage.LogConsistencyProvider;
using StateStorage = Orleans.EventSourcing.StateStorage.LogConsistencyProvider;

namespace ActiveActive.Silo.Journals;

/// <summary>Takes the place of Orleans' two log-consistency providers, for the grains whose storage is strong state.</summary>
/// <param name="original">Null if the application has no default, so that each grain class brings its own.</param>
/// <param name="silo">The silo's services.</param>
internal sealed class StandInJournals(ILogViewAdaptorFactory? original, IServiceProvider silo) : ILogViewAdaptorFactory
{
    /// <inheritdoc/>
    public bool UsesStorageProvider => original is not null;

    /// <summary>Whether it stores a grain's events, and not its latest state.</summary>
    public bool KeepsEvents => original is LogStorage;

    /// <summary>Covers the providers that have been registered so far. Safe to call again.</summary>
    public static void Install(IServiceCollection services)
    {
        for (var i = 0; i < services.Count; i++)
        {
            var provider = services[i];
            if (provider.ServiceType != typeof(ILogViewAdaptorFactory)) continue;
            if (provider.IsKeyedService && provider.RegisteredClass() is { } type && IsStorageBased(type))
                services[i] = ServiceDescriptor.KeyedSingleton<ILogViewAdaptorFactory>(
                    provider.ServiceKey, (silo, _) => new StandInJournals((ILogViewAdaptorFactory)Activator.CreateInstance(type)!, silo));
            else if (provider.ImplementationFactory is { } find && OrleansRegistrations.IsOrleans(provider.Registrar()!.Assembly))
                services[i] = ServiceDescriptor.Singleton(provider.ServiceType, silo => find(silo) ?? new StandInJournals(null, silo));
        }
    }

    /// <summary>The classes in which Orleans' providers store the journal of a grain class.</summary>
    public static IEnumerable<Type> StoredTypesOf(Type grain) =>
        grain.GetInterface(typeof(ILogViewAdaptorHost<,>).FullName!)?.GenericTypeArguments is [var view, var raised]
            ?
            [
                typeof(Orleans.EventSourcing.LogStorage.LogStateWithMetaData<>).MakeGenericType(raised),
                typeof(Orleans.EventSourcing.StateStorage.GrainStateWithMetaData<>).MakeGenericType(view),
            ]
            : [];

    /// <summary>Which of those its provider uses; null if that is neither of Orleans' two.</summary>
    public static Type? StoredTypeOf(Type grain, IServiceProvider services)
    {
        var name = grain.GetCustomAttribute<Orleans.Providers.LogConsistencyProviderAttribute>()?.ProviderName;
        var journals = name is null
            ? services.GetService<ILogViewAdaptorFactory>() : services.GetKeyedService<ILogViewAdaptorFactory>(name);
        return (journals is StandInJournals || (journals, name) is (null, null)) && StoredTypesOf(grain).ToArray() is [var log, var latest]
            ? journals is StandInJournals { KeepsEvents: true } ? log : latest : null;
    }

    /// <inheritdoc/>
    public ILogViewAdaptor<TView, TEvent> MakeLogViewAdaptor<TView, TEvent>(
        ILogViewAdaptorHost<TView, TEvent> hostGrain, TView initialState, string grainTypeName, IGrainStorage? grainStorage,
        ILogConsistencyProtocolServices services)
        where TView : class, new()
        where TEvent : class
    {
        var provider = original ?? DefaultOf(hostGrain);
        if (provider.UsesStorageProvider) grainStorage ??= GrainStorageHelpers.GetGrainStorage(hostGrain.GetType(), silo);
        if (!IsStorageBased(provider.GetType())
            || ((grainStorage as StandInStorage)?.For(grainTypeName, services.GrainId) ?? grainStorage) is not StrongGrainStorage strong
            || silo.GetRequiredService<StrongActivations>().Running is not { } activation)
            return provider.MakeLogViewAdaptor(hostGrain, initialState, grainTypeName, grainStorage, services);
        var cells = new GrainCells(silo.GetRequiredService<IStateHost>(), services.GrainId, activation.UseRecords());
        var place = new JournalPlace(grainTypeName, strong, activation, cells, services);
        return provider is LogStorage
            ? new EventJournal<TView, TEvent>(hostGrain, initialState, place, silo.GetRequiredService<JournalSnapshots>())
            : new StateJournal<TView, TEvent>(hostGrain, initialState, place);
    }

    /// <summary>The default of <c>JournaledGrain</c> is an internal class beside <see cref="StateStorage"/>.</summary>
    private static bool IsStorageBased(Type provider) =>
        provider == typeof(LogStorage) || provider == typeof(StateStorage) || provider == StreamInternals.DefaultJournals;

    private static ILogViewAdaptorFactory DefaultOf(object grain) =>
        StreamInternals.DefaultJournalsOf(grain) as ILogViewAdaptorFactory
            ?? throw new BadProviderConfigException($"{grain.GetType()} has no log-consistency provider.");
}
