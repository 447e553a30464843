using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;

namespace ActiveActive.Replication;

/// <summary>
/// Delivers other sites' writes to grain states. A grain active in this silo gets them without a message; <see cref="GrainReach"/> handles
/// all others.
/// </summary>
internal sealed class GrainMerger(ReplicationRuntime runtime, IServiceProvider services)
{
    private GrainPropertiesResolver? _types;

    /// <summary>Merges deltas of one state of one grain, in order.</summary>
    /// <param name="grain">Type and key.</param>
    /// <param name="state">Name of the state.</param>
    /// <param name="deltas">The deltas.</param>
    /// <param name="incarnation">The local store incarnation they must be durable under; null for any.</param>
    /// <param name="isWhole">Whether this is another site's full state in one delta, so it need not be asked again.</param>
    /// <returns>The outcome of each.</returns>
    /// <exception cref="Exception">The store did not answer; retry.</exception>
    public async Task<MergeAnswer[]> MergeAsync(
        string grain, string state, EncodedDelta[] deltas, string? incarnation = null, bool isWhole = false)
    {
        if (incarnation is null && !runtime.Silent.Has(grain) && runtime.Directory.Find(grain, state)?.TryMergeAsync(deltas) is { } here)
        {
            if (await runtime.Silent.IsAnsweredAsync(here)) return await here;
            runtime.Silent.Add(grain);
        }

        if (Reach(grain) is not { } reached) return [.. deltas.Select(_ => MergeAnswer.NoSuchState)];
        if (isWhole) MissingStates.SendWithCall(runtime.Keys.Grain(grain, state).ToString(), deltas[0]);
        return await reached.Merge(state, deltas, incarnation);
    }

    /// <summary>Makes a grain rewrite a discarded value.</summary>
    /// <returns>False if the value is already visible.</returns>
    /// <exception cref="NotFoundException">There is no such grain or state.</exception>
    public async Task<bool> RestoreAsync(string grain, string state, EncodedDelta replay)
    {
        if (Reach(grain) is not { } reached) throw new NotFoundException($"there is no grain {grain}.");
        return await reached.Restore(state, replay);
    }

    /// <summary>The replicated states of a grain; null when no silo has its type.</summary>
    public IReplicaExtension? Reach(string grain)
    {
        _types ??= services.GetRequiredService<GrainPropertiesResolver>();
        return GrainId.TryParse(grain, null, out var id) && _types.TryGetGrainProperties(id.Type, out _)
            ? new GrainReach(runtime, id, grain) : null;
    }
}
