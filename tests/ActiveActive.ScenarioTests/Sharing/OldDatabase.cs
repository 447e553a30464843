using System.Collections.Concurrent;
using Orleans.Storage;

namespace ActiveActive.Tests.Sharing;

/// <summary>A database that outlasts its silos, and keeps Orleans' JSON.</summary>
internal sealed class OldDatabase
{
    private readonly ConcurrentDictionary<(GrainId, string), BinaryData> _rows = [];

    /// <summary>The site that finds it empty: by default the one that owns the grains.</summary>
    public string EmptyIn { get; init; } = "a";

    public ISiloBuilder AddTo(ISiloBuilder silo, string name) => silo.ConfigureServices(all => all.AddKeyedSingleton<IGrainStorage>(
        name, (services, _) => new Provider(
            services.GetService<ISiteIdentity>()?.Site.Value == EmptyIn ? [] : _rows,
            ActivatorUtilities.CreateInstance<JsonGrainStorageSerializer>(services))));

    public void Drop() => _rows.Clear();

    private sealed class Provider(ConcurrentDictionary<(GrainId, string), BinaryData> rows, IGrainStorageSerializer json) : IGrainStorage
    {
        public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
        {
            grainState.RecordExists = rows.TryGetValue((grainId, stateName), out var row);
            if (row is not null) grainState.State = json.Deserialize<T>(row);
            return Task.CompletedTask;
        }

        public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
            Task.FromResult(rows[(grainId, stateName)] = json.Serialize(grainState.State));

        public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
            Task.FromResult(rows.TryRemove((grainId, stateName), out _));
    }
}
