using System.Collections.Concurrent;
using Orleans.Storage;

namespace ActiveActive.Tests.Merging;

/// <summary>An application's data from before its migration, as an Orleans storage provider returns it.</summary>
internal sealed class FormerStorage : IGrainStorage
{
    private readonly ConcurrentDictionary<(string State, string Grain), object> _states = new();
    private int _reads;

    public int Reads => _reads;

    /// <summary>Why it does not answer; null when it does.</summary>
    public Exception? Trouble { get; set; }

    public object this[string state, GrainId grain]
    {
        set => _states[(state, $"{grain}")] = value;
    }

    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        Interlocked.Increment(ref _reads);
        if (Trouble is not null) throw Trouble;
        if (_states.TryGetValue((stateName, $"{grainId}"), out var state)) (grainState.State, grainState.RecordExists) = ((T)state, true);
        return Task.CompletedTask;
    }

    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        throw new NotSupportedException("it is only read.");

    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        throw new NotSupportedException("it is only read.");
}
