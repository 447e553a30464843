using ActiveActive.Arbitration;
using ActiveActive.Replication;
using ActiveActive.Silo.Import;
using Orleans.Metadata;

namespace ActiveActive.Silo.Export;

/// <summary>Names the data that is no shared state, and that plain Orleans will not find either. Thread-safe.</summary>
internal sealed class SiteLeftovers(
    ExportRoutes routes, SharedGrains shared, SiteProviders providers, StoredKeys stored, GrainTypeResolver types, IGrainFactory grains,
    IServiceProvider services)
{
    /// <returns>Null: it has one page.</returns>
    public async Task<string?> NameAsync(ExportStep step)
    {
        if (step.UsesProviders) return null;
        foreach (var grain in shared.Classes) NameClass(step, grain);
        await NameOutboxAsync(step);
        await foreach (var (record, _) in stored.ListSiteStoreAsync("", "").WithCancellation(step.Stopping))
            if (GrainId.TryParse(record, null, out var grain) && !routes.IsOurs(grain.Type))
                step.Leave(
                    $"{SiteInventory.TypeIn(record)}, site-local states", record,
                    "it is in the site's store: register a default provider, to which the grain's next write moves it");
        return null;
    }

    private void NameClass(ExportStep step, Type grain)
    {
        if (services.GetService<ReplicationRuntime>() is null && StrongGrainClass.HasReplicatedState(grain))
            step.Leave($"{types.GetGrainType(grain)}, replicated states", grain.Name, "this silo runs without replicated state");
        foreach (var state in DeclaredState.Of(grain).Except(providers.SharedOf(grain)))
            if (SiteProviders.SerializerOf(providers.Named(state.Provider)) is StateSerializer)
                step.Leave(
                    $"{types.GetGrainType(grain)}, '{state.Name}'", grain.Name,
                    $"it is not shared, and plain Orleans cannot read what the Redis provider '{state.Provider}' has written here");
    }

    private async Task NameOutboxAsync(ExportStep step)
    {
        const string Remedy = "they are undelivered: let the application run until 'client outbox' shows none";
        var report = await grains.GetGrain<IOutboxGrain>(0).ListAsync();
        if (report.Unreached is [var unreached, ..]) throw new OwnerUnreachableException($"the outbox cannot be read: {unreached}");
        foreach (var backlog in report.Backlogs.Where(one => !routes.IsOurs(GrainId.Parse(one.Subscriber).Type)))
            step.Await("events of the outbox", backlog.Subscriber, Remedy, backlog.Events);
        if (report.Events - report.Backlogs.Sum(one => one.Events) is > 0 and var unlisted)
            step.Await("events of the outbox", "other subscribers", Remedy, unlisted);
    }
}
