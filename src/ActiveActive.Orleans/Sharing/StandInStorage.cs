using System.Reflection;
using ActiveActive.Arbitration;
using Orleans.Providers;
using Orleans.Storage;

namespace ActiveActive.Silo;

/// <summary>Takes the place of a storage provider: shared states go to strong state, and all others to the provider as before.</summary>
internal sealed class StandInStorage : IGrainStorage, IFormerStorage, ILifecycleParticipant<ISiloLifecycle>, IControllable
{
    /// <summary>Set while a provider is read for an import: it may be built on another one, which has a stand-in too.</summary>
    private static readonly AsyncLocal<bool> IsImporting = new();

    private readonly SharedGrains _grains;

    public StandInStorage(string name, IGrainStorage original, IServiceProvider services)
    {
        (Name, Original, _grains) = (name, original, services.GetRequiredService<SharedGrains>());
        var own = original is MovingStorage moving ? moving.Own : original;
        // What memory storage had ended with the silos that were not shared yet.
        Imports = _grains.Options.Import != SharingImport.None && own is not MemoryGrainStorage;
        Strong = new(name, new(services, SerializerOf(own)), Imports ? this : null, services);
    }

    public string Name { get; }

    public IGrainStorage Original { get; }

    public StrongGrainStorage Strong { get; }

    /// <summary>Whether the provider may have states from before.</summary>
    public bool Imports { get; }

    /// <summary>The provider itself, whether or not it has a stand-in.</summary>
    public static IGrainStorage Behind(IGrainStorage storage) => (storage as StandInStorage)?.Original ?? storage;

    /// <inheritdoc/>
    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        For(stateName, grainId).ReadStateAsync(stateName, grainId, grainState);

    /// <inheritdoc/>
    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        For(stateName, grainId).WriteStateAsync(stateName, grainId, grainState);

    /// <inheritdoc/>
    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        For(stateName, grainId).ClearStateAsync(stateName, grainId, grainState);

    /// <inheritdoc/>
    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken) =>
        For(stateName, grainId).ReadStateAsync(stateName, grainId, grainState, cancellationToken);

    /// <inheritdoc/>
    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken) =>
        For(stateName, grainId).WriteStateAsync(stateName, grainId, grainState, cancellationToken);

    /// <inheritdoc/>
    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken) =>
        For(stateName, grainId).ClearStateAsync(stateName, grainId, grainState, cancellationToken);

    /// <summary>Orleans starts a provider by looking it up under its name, which finds this.</summary>
    public void Participate(ISiloLifecycle lifecycle) => (Original as ILifecycleParticipant<ISiloLifecycle>)?.Participate(lifecycle);

    /// <inheritdoc/>
    public Task<object?> ExecuteCommand(int command, object? arg) => ((IControllable)Original).ExecuteCommand(command, arg);

    /// <inheritdoc/>
    async Task<IGrainState<T>?> IFormerStorage.ReadAsync<T>(string state, GrainId grain)
    {
        IsImporting.Value = true;
        var found = new GrainState<T>();
        await Original.ReadStateAsync(state, grain, found);
        return found.RecordExists ? found : null;
    }

    /// <summary>Providers have no common way to tell it, but keep it in a field, or in their options.</summary>
    private static IGrainStorageSerializer? SerializerOf(IGrainStorage provider)
    {
        for (var type = provider.GetType(); type is not null; type = type.BaseType)
            foreach (var value in type.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
                .Select(field => field.GetValue(provider)))
                if ((value as IGrainStorageSerializer ?? (value as IStorageProviderSerializerOptions)?.GrainStorageSerializer) is { } found)
                    return StateClassHosting.AsConfigured(found);
        return null;
    }

    private IGrainStorage For(string state, GrainId grain) => _grains.Shares(grain, state) && !IsImporting.Value ? Strong : Original;
}
