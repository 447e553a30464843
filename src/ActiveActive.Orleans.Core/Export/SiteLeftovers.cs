using ActiveActive.Arbitration;
using ActiveActive.Replication;
using ActiveActive.Silo.Import;
using Orleans.Metadata;
using Orleans.Storage;

namespace ActiveActive.Silo.Export;

/// <summary>Names the data that is no shared state, and that plain Orleans will not find either. Thread-safe.</summary>
internal sealed class SiteLeftovers(
    ExportRoutes routes, SharedGrains shared, SiteProviders providers, StoredKeys stored, GrainTypeResolver types, IGrainFactory grains,
    ProviderReader reader, IServiceProvider services)
{
    /// <returns>Null: it has one page.</returns>
    public async Task<string?> NameAsync(ExportStep step)
    {
        if (step.UsesProviders) return null;
        foreach (var grain in shared.Classes) await NameClassAsync(step, grain);
        await NameOutboxAsync(step);
        await foreach (var (record, _) in stored.ListSiteStoreAsync("", "").WithCancellation(step.Stopping))
            if (GrainId.TryParse(record, null, out var grain) && !routes.IsOurs(grain.Type))
                step.Leave(
                    $"{SiteInventory.TypeIn(record)}, site-local states", record,
                    "it is in the site's store: register a default provider, to which the grain's next write moves it");
        return null;
    }

    private async Task NameClassAsync(ExportStep step, Type grain)
    {
        var type = types.GetGrainType(grain);
        if (services.GetService<StoreConnection>() is null && StrongGrainClass.HasReplicatedState(grain))
            step.Leave($"{type}, replicated states", grain.Name, "this silo runs without replicated state");
        foreach (var state in DeclaredState.Of(grain).Except(providers.SharedOf(grain)))
        {
            if (providers.Named(state.Provider) is not { } storage) continue;
            var serializer = SiteProviders.SerializerOf(storage);
            var writesOurFormat = serializer is StateSerializer;
            if (!writesOurFormat && (serializer is not StateClassHosting.OwnSerializer || state.Provider == SiteProviders.Default))
                continue;
            var subject = $"{type}, '{state.Name}'";
            var reason = $"it is not shared, and plain Orleans cannot read what the Redis provider '{state.Provider}' has written here"
                + (writesOurFormat ? "" : " under release 0.3.0: let the grain write its state once");
            try
            {
                if (grain.ContainsGenericParameters) throw StoredKeys.Silent(grain.Name);
                await foreach (var key in stored.ListAsync(storage, new(state.Provider, type, new(grain), state.Name), step.Stopping))
                    if (writesOurFormat || await MayHaveOurFormatAsync(storage, state, GrainId.Create(type, key.Key)))
                        step.Leave(subject, $"{type}/{key.Key}", reason);
            }
            catch (InvalidRequestException)
            {
                step.Leave(subject, grain.Name, reason); // its grains cannot be listed, so there may be some
            }
        }
    }

    private async Task<bool> MayHaveOurFormatAsync(IGrainStorage storage, DeclaredState state, GrainId grain)
    {
        var pass = PlainPass.Begin();
        var type = state.IsJournal ? typeof(object) : state.Type;
        var isThere = await reader.HasAsync(type, storage, new(state.Provider, state.Name, grain, state.IsTransactional));
        return isThere is null || pass.HasMetOurFormat;
    }

    private async Task NameOutboxAsync(ExportStep step)
    {
        const string Remedy = "they are undelivered: let the application run until 'activeactive outbox' shows none";
        var report = await grains.GetGrain<IOutboxGrain>(0).ListAsync();
        if (report.Unreached is [var unreached, ..]) throw new OwnerUnreachableException($"the outbox cannot be read: {unreached}");
        foreach (var backlog in report.Backlogs.Where(one => !routes.IsOurs(GrainId.Parse(one.Subscriber).Type)))
            step.Await("events of the outbox", backlog.Subscriber, Remedy, backlog.Events);
        if (report.Events - report.Backlogs.Sum(one => one.Events) is > 0 and var unlisted)
            step.Await("events of the outbox", "other subscribers", Remedy, unlisted);
    }
}
