using ActiveActive.Silo.Export;
using ActiveActive.Silo.Import;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Orleans.Runtime.Hosting;
using Orleans.Storage;

namespace ActiveActive.Tests.Sharing;

/// <summary>An application's database. It checks ETags, and keeps that of a cleared row, as Orleans' SQL provider does.</summary>
internal sealed class MemoryDatabase
{
    private readonly Dictionary<string, Row> _rows = [];
    private IGrainStorageSerializer _json = null!;

    /// <summary>Those of the application's states.</summary>
    public int Writes { get; private set; }

    public int TrialRows => _rows.Count(row => IsTrial(row.Key) && row.Value.Data is not null);

    public int MostWrites { get; set; } = int.MaxValue;

    public bool CanList { get; init; }

    public bool IsDown { get; set; }

    /// <summary>The row that it refuses to write, if any.</summary>
    public string? Refused { get; set; }

    /// <summary>What each read of the application's states waits for.</summary>
    public Func<Task> BeforeRead { get; set; } = () => Task.CompletedTask;

    public Func<string, GrainId, string> RowOf { get; set; } = (state, grain) => $"{grain}/{state}";

    public static void Add(ISiloBuilder silo, string name, Func<IServiceProvider, MemoryDatabase> of) => silo.Services
        .AddGrainStorage(
            name, (services, _) => new Provider(of(services), ActivatorUtilities.CreateInstance<JsonGrainStorageSerializer>(services)))
        .TryAddEnumerable(ServiceDescriptor.Singleton<IKeyLister, Lister>());

    public T Read<T>(string row) => _rows[row].Data is { } data ? _json.Deserialize<T>(data)! : default!;

    /// <summary>Writes a row as another program would.</summary>
    public void Put(string state, GrainId grain, string json)
    {
        var row = RowOf(state, grain);
        lock (_rows) _rows[row] = new(state, grain, (_rows.GetValueOrDefault(row)?.Version ?? 0) + 1, new(json));
    }

    private static bool IsTrial(string row) => row.Contains(TableTrial.Mark, StringComparison.OrdinalIgnoreCase);

    private Row[] List()
    {
        RequireUp();
        lock (_rows) return [.. _rows.Values.Where(row => row.Data is not null && row.State != DatabaseMarks.Name)];
    }

    private void RequireUp()
    {
        if (IsDown) throw new IOException("the database is down.");
    }

    private sealed record Row(string State, GrainId Grain, int Version, BinaryData? Data);

    private sealed class Lister : IKeyLister
    {
        public IAsyncEnumerable<StoredKey>? ListAsync(IGrainStorage storage, WantedKeys wanted, CancellationToken cancellationToken) =>
            RowsOf(storage)?.Where(row => row.State == wanted.State && row.Grain.Type == wanted.Grain)
                .Select(row => new StoredKey($"{row.Grain.Key}")).ToAsyncEnumerable();

        public Task<bool>? HasStatesAsync(IGrainStorage storage, string name, CancellationToken cancellationToken) =>
            RowsOf(storage) is { } rows ? Task.FromResult(rows.Length > 0) : null;

        private static Row[]? RowsOf(IGrainStorage storage) =>
            storage is Provider { Database.CanList: true } own ? own.Database.List() : null;
    }

    private sealed class Provider(MemoryDatabase database, IGrainStorageSerializer json) : IGrainStorage
    {
        public MemoryDatabase Database => database;

        public async Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
        {
            if (stateName != DatabaseMarks.Name) await database.BeforeRead();
            database.RequireUp();
            lock (database._rows)
            {
                var row = database._rows.GetValueOrDefault(database.RowOf(stateName, grainId));
                grainState.State = row?.Data is null ? Activator.CreateInstance<T>() : json.Deserialize<T>(row.Data)!;
                (grainState.ETag, grainState.RecordExists) = (row is null ? null : $"{row.Version}", row?.Data is not null);
            }
        }

        public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
            ReplaceAsync(stateName, grainId, grainState, json.Serialize(grainState.State));

        public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
            ReplaceAsync(stateName, grainId, grainState, null);

        private Task ReplaceAsync<T>(string name, GrainId grain, IGrainState<T> state, BinaryData? data)
        {
            database.RequireUp();
            lock (database._rows)
            {
                var row = database.RowOf(name, grain);
                var version = database._rows.GetValueOrDefault(row)?.Version ?? 0;
                if ($"{version}" != (state.ETag ?? "0")) throw new InconsistentStateException($"{row} has another ETag.");
                if (database.Writes >= database.MostWrites) throw new IOException("the disk is full.");
                if (row == database.Refused) throw new IOException("the value is too long.");
                if (!IsTrial(row) && name != DatabaseMarks.Name) database.Writes++;
                (database._rows[row], database._json) = (new(name, grain, version + 1, data), json);
                (state.ETag, state.RecordExists) = ($"{version + 1}", data is not null);
            }

            return Task.CompletedTask;
        }
    }
}
