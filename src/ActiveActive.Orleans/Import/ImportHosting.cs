using System.Reflection;
using ActiveActive.SiteLink;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Serialization;
using Orleans.Storage;
using Orleans.Transactions.Abstractions;

namespace ActiveActive.Silo.Import;

/// <summary>Has grains begin with what they had before the application moved in.</summary>
internal static class ImportHosting
{
    public static ISiloBuilder AddImport(this ISiloBuilder silo)
    {
        silo.Services.AddSingleton<FormerStates>();
        silo.Services.AddSingleton<IFormerStates>(provider => provider.GetRequiredService<FormerStates>());
        silo.Services.AddSiteLinkHandler<FormerStateHandler>(FormerStateHandler.Name);
        silo.Services.AddSingleton<ITypeFilter, ImportedTypes>();
        silo.AddGrainExtension<IImportExtension, ImportExtension>();
        silo.Services.AddSingleton<ImportDesk>().AddSingleton(new OperatorsPage(ImportPages.Map));
        return silo;
    }
}

/// <summary>Finds the constructor parameters whose state was elsewhere before.</summary>
internal static class ImportedParameters
{
    /// <summary>Each with the type of its state.</summary>
    public static IEnumerable<(IImportedState From, Type Type)> Of(Type grainClass) =>
        Declared(grainClass).Select(state => (state.From, state.As.GetGenericArguments()[0]));

    /// <summary>Whether Orleans' transactions have stored a state, which wrap it in a record of theirs.</summary>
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
/// Tells at the start which states this site has nothing to import for, since it lacks the storage. It may be meant so, when only the other
/// site had the application before.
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
        "{Grain}: '{State}' is imported from the storage '{Storage}', which this silo does not have: of this site nothing is imported. If the "
        + "application had it here, add it as before: AddActiveActiveSilo(silo => silo.Add...GrainStorage(\"{Storage}\", ...))")]
    private static partial void LogMissing(ILogger logger, string grain, string state, string storage);
}
