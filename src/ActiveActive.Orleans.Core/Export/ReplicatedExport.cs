using System.Reflection;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using ActiveActive.Silo.Import;

namespace ActiveActive.Silo.Export;

/// <summary>Exports replicated state from this site's store, once all sites have each other's writes. Thread-safe.</summary>
internal sealed class ReplicatedExport(
    ExportRoutes routes, ProviderWriter writer, SharedGrains shared, IFormerStates former, IGrainFactory grains, IServiceProvider services,
    TimeProvider time)
{
    private const int PageGrains = 256;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private static readonly MethodInfo Carry =
        typeof(ReplicatedExport).GetMethod(nameof(CarryStateAsync), BindingFlags.Instance | BindingFlags.NonPublic)!;

    /// <summary>Null in a silo without replication.</summary>
    private readonly StoreConnection? _connection = services.GetService<StoreConnection>();

    public int Partitions => _connection?.Keys.Count ?? 0;

    /// <summary>Waits a little for this site's writes to reach the others.</summary>
    /// <returns>Why the sites' stores may differ; null if this one has done its part.</returns>
    public async Task<string?> FindUnsettledAsync()
    {
        if (_connection is null || !shared.Classes.Any(StrongGrainClass.HasReplicatedState)) return null;
        if (!await Settling.WaitAsync(grains, time, Patience))
            return $"replicated writes of site {_connection.Site} have not reached all sites";
        var peers = services.GetRequiredService<ReplicationPeers>();
        var inboxes = await Task.WhenAll(
            Enumerable.Range(0, Partitions).SelectMany(_ => peers.Members, (part, site) => _connection.Store.Inbox.ReadAsync(part, site)));
        return inboxes.Any(inbox => inbox.NeedsState)
            ? $"the store of site {_connection.Site} is fetching replicated state it lacks" : null;
    }

    /// <summary>Whether a replicated state has taken over what the sites shared before.</summary>
    public async Task<bool> HasImportedAsync(GrainId grain, string state) =>
        routes.Find(grain.Type, state, isReplicated: true) is { Parameter: not null } route && _connection is not null
        && await ReadAsync(route, _connection.Keys.Grain($"{grain}", state).ToString()) is { } value && HasImported(value);

    /// <returns>Where the next page begins; null after the last.</returns>
    public async Task<string?> RunAsync(ExportStep step, int partition, string? after)
    {
        var store = _connection!.Store;
        if (after is null && (await store.Counts.ReadAsync([partition]))[0].Parked is > 0 and var parked)
            step.Leave(
                "parked replicated writes", $"partition {partition}", "this site lacks them: see 'activeactive replication'", parked);
        var keys = await store.ListGrainsAsync(partition, after ?? "", PageGrains, step.Stopping);
        await step.ForEachAsync(keys, key =>
            _connection.Keys.TryParse(key, out var id, out var state) && GrainId.TryParse(id, null, out var grain)
            && !routes.IsOurs(grain.Type) && routes.Find(grain.Type, state, isReplicated: true) is { } route
                ? step.CarryAsync(route.Subject, route.Row?.Place ?? "", grain, () => CarryAsync(step, route, grain, key))
                : Task.CompletedTask);
        return keys.Count < PageGrains ? null : keys[^1];
    }

    private bool HasImported(StoredClass value) => former.Sites.Any(value.IsImported);

    private async Task<bool?> CarryAsync(ExportStep step, ExportRoute route, GrainId grain, string key)
    {
        if (route.Row is not { } row)
            return (await _connection!.Store.ReadVersionAsync(key, step.Stopping)).Version == 0
                ? null : throw new StateNotKeptException(route.Refusal!);
        if (await ReadAsync(route, key) is not { } value) return null;
        // It would replace a row whose data it lacks.
        if (!former.Sites.All(value.IsImported))
        {
            if (step.Pass != ExportPass.Prepare)
            {
                step.Await(route.Subject, grain, "it has yet to import its old state, which an export does before it pauses");
                return null;
            }

            RequestContext.Set(ImportedStates.Mark, true);
            await grains.GetGrain<IImportExtension>(grain).Import();
            value = await ReadAsync(route, key) ?? value;
        }

        return await (Task<bool?>)Carry.MakeGenericMethod(row.Type)
            .Invoke(this, BindingFlags.DoNotWrapExceptions, null, [step, route, grain, value], null)!;
    }

    private Task<bool?> CarryStateAsync<T>(ExportStep step, ExportRoute route, GrainId grain, StoredClass value) where T : class
    {
        var of = services.GetRequiredService<MergedClass>().Of<T>(ReplicatedParameters.AddsUp(route.Parameter!));
        return value.Read(of) is { } state ? writer.WriteAsync(step, route, grain, state) : writer.ClearAsync<T>(step, route.Row!, grain);
    }

    /// <returns>Null if it was never written.</returns>
    private async Task<StoredClass?> ReadAsync(ExportRoute route, string key)
    {
        var (record, isSound) = await _connection!.Store.Digests.ReadCheckedAsync(key);
        var schema = ReplicatedStateMapper.SchemaOf(route.Parameter!, route.Parameter!.GetCustomAttribute<ReplicatedStateAttribute>()!);
        var limits = services.GetRequiredService<ReplicaLimits>();
        return !isSound ? throw new FormatException("it is damaged: 'activeactive repair' gets it from the other site")
            : record.Schema > schema ? throw new FormatException($"its schema {record.Schema} is newer than this silo's {schema}")
            : record.Version == 0 ? null
            : new StoredClass(record.State, limits, isOlder: record.Schema < schema);
    }
}
