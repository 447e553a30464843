using Orleans.Storage;

namespace ActiveActive.Silo;

/// <summary>A provider of site-local state. It notes each operation in <see cref="CallEffects"/>, which gives a call its outcome.</summary>
internal abstract class NotedGrainStorage : IGrainStorage
{
    /// <inheritdoc/>
    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        CallEffects.OfRead(ReadAsync(stateName, grainId, grainState));

    /// <inheritdoc/>
    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        CallEffects.OfWrite(ReplaceAsync(stateName, grainId, grainState, clears: false));

    /// <inheritdoc/>
    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        CallEffects.OfWrite(ReplaceAsync(stateName, grainId, grainState, clears: true));

    protected abstract Task ReadAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState);

    /// <summary>Writes or clears the state.</summary>
    protected abstract Task ReplaceAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState, bool clears);
}
