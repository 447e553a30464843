using System.Reflection;
using ActiveActive.Arbitration;
using ActiveActive.Operations;
using ActiveActive.Replication;
using ActiveActive.SiteLink;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Metadata;
using Orleans.Serialization;
using Orleans.Storage;
using Orleans.Transactions.Abstractions;

namespace ActiveActive.Silo.Import;

/// <summary>Initializes grains with their pre-migration state.</summary>
internal static class ImportHosting
{
    public static ISiloBuilder AddImport(this ISiloBuilder silo)
    {
        silo.Services.AddSingleton<FormerStates>();
        silo.Services.AddSingleton<IFormerStates>(provider => provider.GetRequiredService<FormerStates>());
        silo.Services.AddSiteLinkHandler<FormerStateHandler>(FormerStateHandler.Name);
        silo.Services.AddSingleton(provider => new StoredTypes(provider.GetRequiredService<IOptions<GrainTypeOptions>>().Value.Classes
            .Where(grain => !grain.IsAbstract).SelectMany(ImportedParameters.Of).Select(state => state.Type)));
        silo.Services.AddSingleton<ITypeFilter>(provider => provider.GetRequiredService<StoredTypes>());
        silo.Services.AddSingleton<ProviderReader>();
        silo.Services.AddSingleton<StoredKeys>();
        silo.Services.AddSingleton<SiteProviders>().AddSingleton<IProviderStates>(provider => provider.GetRequiredService<SiteProviders>());
        silo.Services.AddSingleton<SharedImports>().AddSingleton<IFormerStorage>(provider => provider.GetRequiredService<SharedImports>());
        silo.Services.AddSingleton<SharingDigest>()
            .AddSingleton<IGrainPropertiesProvider>(provider => provider.GetRequiredService<SharingDigest>());
        silo.Services.AddSingleton<PeerInventories>().AddHostedService(provider => provider.GetRequiredService<PeerInventories>());
        silo.Services.AddSingleton<PeerImports>().AddHostedService(provider => provider.GetRequiredService<PeerImports>());
        silo.Services.AddSingleton<ImportSources>().AddSingleton<DatabaseMarks>().AddSingleton<OldDatabases>().AddSingleton<RowImports>();
        silo.Services.AddSingleton<ImportNeeds>().AddSingleton<IConcernSource>(provider => provider.GetRequiredService<ImportNeeds>());
        silo.Services.AddHostedService<BackgroundImport>();
        silo.Services.AddSiteLinkHandler<OwnImport>(OwnImport.Name);
        silo.Services.AddSiteLinkHandler<SharedStateHandler>(SharedStateHandler.Name);
        silo.Services.AddSiteLinkHandler<SiteInventoryHandler>(SiteInventoryHandler.Name);
        silo.AddGrainExtension<IImportExtension, ImportExtension>();
        silo.Services.AddSingleton<ImportDesk>().AddSingleton(new OperatorsPage(ImportPages.Map));
        Export.ExportHosting.AddTo(silo.Services);
        return silo;
    }
}

/// <summary>Finds the constructor parameters whose state is imported.</summary>
internal static class ImportedParameters
{
    /// <summary>Each with the type of its state.</summary>
    public static IEnumerable<(IImportedState From, Type Type)> Of(Type grainClass) =>
        Declared(grainClass).Select(state => (state.From, state.As.GetGenericArguments()[0]));

    /// <summary>Whether a state was stored by Orleans transactions, which wrap it in their own record.</summary>
    public static bool WasTransactional(Type grainClass, string name) =>
        Declared(grainClass).Any(state => state.From.Name == name && state.As.GetGenericTypeDefinition() == typeof(ITransactionalState<>));

    private static IEnumerable<(IImportedState From, Type As)> Declared(Type grainClass) =>
        from constructor in grainClass.GetConstructors(BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance)
        from parameter in constructor.GetParameters()
        where parameter.ParameterType.IsGenericType
        let state = parameter.GetCustomAttributes().OfType<IImportedState>().FirstOrDefault()
        where state?.ImportFrom is not null
        select (state, parameter.ParameterType);
}

/// <summary>
/// Logs at start which states this site cannot import because it lacks the storage. That may be intended, if only the other site ran the
/// application before.
/// </summary>
internal sealed partial class MissingStorages(IOptions<GrainTypeOptions> grains, IServiceProvider services, ILogger<MissingStorages> logger)
{
    public void Tell()
    {
        foreach (var grain in grains.Value.Classes.Where(c => !c.IsAbstract))
            foreach (var (from, _) in ImportedParameters.Of(grain))
                if (services.GetKeyedService<IGrainStorage>(from.ImportFrom) is null)
                    LogMissing(logger, grain.FullName ?? grain.Name, from.Name, from.ImportFrom!);
    }

    [LoggerMessage(1, LogLevel.Warning,
        "{Grain}: '{State}' is imported from the storage '{Storage}', which this silo does not have: nothing is imported from this site. "
        + "If the application had it here, add it as before: AddActiveActiveSilo(silo => silo.Add...GrainStorage(\"{Storage}\", ...))")]
    private static partial void LogMissing(ILogger logger, string grain, string state, string storage);
}

/// <summary><c>/import</c> on the operations listener; requires the key.</summary>
internal static class ImportPages
{
    public static void Map(IEndpointRouteBuilder pages)
    {
        var import = pages.MapGroup("/import").AddEndpointFilter(TellFailureAsync);
        import.MapGet("", (ImportDesk desk) => desk.List());
        import.MapGet("/{grain}/keys", async (string grain, ImportDesk desk, CancellationToken stop) =>
        {
            // Failures surface at the first key, while they can still be reported.
            var keys = desk.ListKeysAsync(grain, stop).GetAsyncEnumerator(stop);
            return Results.Ok(await keys.MoveNextAsync() ? AllAsync(keys) : AsyncEnumerable.Empty<StoredKey>());
        });
        import.MapPost("/{grain}", (string grain, string[] keys, ImportDesk desk, CancellationToken stop) =>
            desk.ImportAsync(grain, keys, stop));
        import.MapPut("/{grain}/complete", (string grain, ImportDesk desk) => desk.CompleteAsync(grain));
    }

    public static async ValueTask<object?> TellFailureAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next)
    {
        try
        {
            return await next(context);
        }
        catch (Exception error) when (!context.HttpContext.RequestAborted.IsCancellationRequested)
        {
            // The caller has the operations key, and needs the database's own message.
            return (error is ActiveActiveException or BadHttpRequestException
                ? ProblemMap.From(error, isRead: true) : ProblemMap.Of(ErrorSlugs.SiteUnavailable, error.Message)).ToResult();
        }
    }

    private static async IAsyncEnumerable<StoredKey> AllAsync(IAsyncEnumerator<StoredKey> begun)
    {
        await using (begun)
        {
            do yield return begun.Current;
            while (await begun.MoveNextAsync());
        }
    }
}
