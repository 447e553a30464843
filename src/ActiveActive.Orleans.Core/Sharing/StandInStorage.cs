using ActiveActive.Arbitration;
using ActiveActive.Silo.Import;
using Orleans.Providers;
using Orleans.Storage;

namespace ActiveActive.Silo;

/// <summary>Takes the place of a storage provider: shared states go to strong state, and all others to the provider as before.</summary>
internal sealed class StandInStorage : IGrainStorage, ILifecycleParticipant<ISiloLifecycle>, IControllable
{
    private readonly SharedGrains _grains;
    private readonly StrongGrainStorage _strong;

    public StandInStorage(string name, IGrainStorage original, IServiceProvider services)
    {
        (Original, _grains) = (original, services.GetRequiredService<SharedGrains>());
        _strong = new(name, SiteProviders.FormsOf(original, services), services);
    }

    public IGrainStorage Original { get; }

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

    /// <summary>The one that has a state.</summary>
    public IGrainStorage For(string state, GrainId grain) =>
        _grains.Shares(grain, state) && !ProviderReader.IsReading ? _strong : Original;
}
