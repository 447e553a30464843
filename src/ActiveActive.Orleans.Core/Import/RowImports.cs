using System.Reflection;
using ActiveActive.Arbitration;
using ActiveActive.Silo.Streams;

namespace ActiveActive.Silo.Import;

/// <summary>Imports one row of this site's provider, without running any code of the application's grains. Thread-safe.</summary>
/// <remarks>Nobody has called those grains, and their <c>OnActivateAsync</c> may do anything.</remarks>
internal sealed class RowImports(SiteProviders providers, ProviderReader reader, SharedImports shared, IServiceProvider services)
{
    private static readonly MethodInfo Import =
        typeof(RowImports).GetMethod(nameof(ImportOneAsync), BindingFlags.Instance | BindingFlags.NonPublic)!;

    private IOwnership Engine => field ??= services.GetRequiredService<IOwnership>();

    private IGrainFactory Grains => field ??= services.GetRequiredService<IGrainFactory>();

    /// <returns>The row's ETag; null if it has no state.</returns>
    /// <exception cref="InvalidRequestException">Only an operator can import it.</exception>
    /// <exception cref="ActiveActiveException">It may not be imported; safe to repeat.</exception>
    public Task<string?> ImportAsync(ImportSource source, StoredKey key) =>
        (Task<string?>)Import.MakeGenericMethod(source.Type).Invoke(this, [source, key])!;

    /// <summary>The cell of a resident has the grain's own type while it is in memory.</summary>
    private static bool NeedsActivation(ImportSource source) =>
        source.Kind == ImportKind.Attributed || (source.IsTransactional && StrongGrainClass.IsResident(source.Class));

    private async Task<string?> ImportOneAsync<T>(ImportSource source, StoredKey key)
    {
        var state = source.StateOf(IdSpan.Create(key.Key));
        if (await reader.ReadAsync<T>(source.Storage, state) is not { } row) return null;
        if (source.Kind == ImportKind.Subscriptions) await ImportSubscriptionsAsync(row.State!);
        else if (NeedsActivation(source)) throw new InvalidRequestException("grain", "its grains import only when they are activated.");
        else if (!key.IsSure) throw new InvalidRequestException("key", $"the storage does not tell how the key '{key.Key}' is spelled.");
        else await SeedAsync(state, row);
        return row.ETag ?? "";
    }

    private async Task SeedAsync<T>(FormerState state, IGrainState<T> row)
    {
        if (services.GetService<IStateKinds>() is { } kinds) await kinds.RequireSharedAsync(state.Grain, state.Name);
        var (group, cell) = (Engine.GroupOf(state.Grain), StateRecord.CellOf(state.Grain, state.Name));
        var records = GroupRecordsGrain.Of(Grains, group, Engine.Groups);
        if (!(await records.ReadAsync(cell)).Bytes.IsEmpty) return;
        await shared.RequireEqualElsewhereAsync(state, row);
        await records.SeedAsync(cell, providers.FormsOf(state).Encode(row.State));
    }

    /// <summary>A stream imports as it is activated. The row's key does not say which stream it is, but each subscription does.</summary>
    private async Task ImportSubscriptionsAsync(object row)
    {
        var sharedNames = services.GetRequiredService<SharedStreams>().Names;
        foreach (var stream in OrleansStreams.ConsumersIn(row).Select(consumer => consumer.Stream).Distinct())
            if (sharedNames.Contains(stream.ProviderName))
                await SharedStreamGrain.Of(Grains, stream).ListAsync(default);
    }
}
