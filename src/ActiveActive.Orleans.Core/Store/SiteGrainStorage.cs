using ActiveActive.Store;
using Orleans.Serialization.Serializers;
using Orleans.Storage;

namespace ActiveActive.Silo;

/// <summary>Site-local state in a store other than Redis. It answers as Orleans' Redis provider does, so that states can move.</summary>
/// <param name="states">The store.</param>
/// <param name="serializer">The stored form.</param>
/// <param name="activators">Makes the state of a grain that has none.</param>
/// <param name="deletes">Whether clearing a state deletes its record, and so its ETag.</param>
internal sealed class SiteGrainStorage(ISiteStates states, IGrainStorageSerializer serializer, IActivatorProvider activators, bool deletes)
    : NotedGrainStorage
{
    /// <summary>Callers may not know the types of the store's library.</summary>
    private static async Task<T> TellAsync<T>(Task<T> call)
    {
        try
        {
            return await call;
        }
        catch (StoreException error)
        {
            throw error.Outcome == CallOutcome.NotApplied
                ? new SiteUnavailableException(error.Message) : new OutcomeUnknownException(error.Message);
        }
    }

    protected override async Task ReadAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        var stored = await TellAsync(states.ReadAsync($"{grainId}/{stateName}"));
        grainState.State = stored is { Data.IsEmpty: false }
            ? serializer.Deserialize<T>(stored.Data)! : activators.GetActivator<T>().Create();
        (grainState.ETag, grainState.RecordExists) = (stored?.ETag!, stored is { Data.IsEmpty: false });
    }

    protected override async Task ReplaceAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState, bool clears)
    {
        var name = $"{grainId}/{stateName}";
        var next = clears && deletes
            ? null : new SiteState($"{Guid.NewGuid():N}", clears ? default : serializer.Serialize(grainState.State).ToMemory());
        if (!await TellAsync(states.ReplaceAsync(name, grainState.ETag ?? "", next)))
            throw new InconsistentStateException(
                $"{name} was written by another activation since ETag '{grainState.ETag}': read it again.");
        if (clears) grainState.State = activators.GetActivator<T>().Create();
        (grainState.ETag, grainState.RecordExists) = (next?.ETag!, !clears);
    }
}
