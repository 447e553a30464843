using System.Runtime.CompilerServices;
using ActiveActive.Silo.Import;
using Orleans.Storage;

namespace ActiveActive.Silo;

/// <summary>
/// Tells callers what was wrong with a state. A storage provider wraps every failure of the serializer in its own, which gives neither the
/// outcome (not applied) nor a remedy.
/// </summary>
/// <remarks>It also tracks which state object a grain replaced, so that stored data beyond the class's members carries over to the new
/// object.</remarks>
internal sealed class StateClassStorage(IGrainStorage inner, int maxBytes = int.MaxValue, ILimitLog? limits = null) : IGrainStorage
{
    /// <summary>The state objects last read or written, keyed by the grain's state holder.</summary>
    private readonly ConditionalWeakTable<object, object> _known = [];

    public async Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        var pass = StatePass.Begin(null);
        try
        {
            await inner.ReadStateAsync(stateName, grainId, grainState);
        }
        catch (Exception) when (pass.Refusal is not null)
        {
            throw new SiteUnavailableException(
                $"the state '{stateName}' of {grainId} cannot be read by this version and is left as it is: {pass.Refusal.Message}");
        }

        // Every new shared grain looks here for something to import, and each entry is work for the garbage collector.
        if (grainState.RecordExists || !ProviderReader.IsReading) Know(grainState);
    }

    public async Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        var pass = StatePass.Begin(_known.TryGetValue(grainState, out var before) ? before : null);
        try
        {
            await inner.WriteStateAsync(stateName, grainId, grainState);
        }
        catch (Exception) when (pass.Refusal is not null)
        {
            throw new StateNotKeptException($"the state '{stateName}' of {grainId} was not written: {pass.Refusal.Message}");
        }
        finally
        {
            DataLimit.SiteLocalState.Report(limits, pass.Bytes, maxBytes, grainId);
        }

        Know(grainState);
    }

    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        inner.ClearStateAsync(stateName, grainId, grainState);

    private void Know<T>(IGrainState<T> grainState)
    {
        if (grainState.State is { } state) _known.AddOrUpdate(grainState, state);
    }
}

/// <summary>Passes information between storage and serializer during one call, bypassing the provider between them.</summary>
internal sealed class StatePass
{
    private static readonly AsyncLocal<StatePass?> Of = new();

    private StatePass(object? before) => Before = before;

    /// <summary>The current call's instance.</summary>
    public static StatePass? Current => Of.Value;

    /// <summary>The predecessor of the state object being written.</summary>
    public object? Before { get; }

    /// <summary>Size of what the serializer has written.</summary>
    public int Bytes { get; set; }

    /// <summary>Why the serializer refused.</summary>
    public StoredStateException? Refusal { get; set; }

    /// <summary>Begins one; it ends with the caller's method.</summary>
    public static StatePass Begin(object? before) => Of.Value = new StatePass(before);
}
