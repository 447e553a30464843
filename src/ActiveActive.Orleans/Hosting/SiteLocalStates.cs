using System.Reflection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace ActiveActive.Silo;

/// <summary>
/// Warns at start of grains whose state is not shared with the other site. It would go unnoticed otherwise: each site answers from its own
/// copy.
/// </summary>
internal sealed partial class SiteLocalStates(IOptions<GrainTypeOptions> grains, ILogger<SiteLocalStates> logger)
{
    /// <summary>Warns of each such state not marked as intended (<see cref="SiteLocalAttribute"/>).</summary>
    public void Tell()
    {
        foreach (var (grain, state) in grains.Value.Classes.Where(c => !c.IsAbstract).SelectMany(Find)
            .OrderBy(found => found.Grain, StringComparer.Ordinal))
            LogSplit(logger, grain, state);
    }

    /// <summary>The site-local states of a grain class that are not marked as intended.</summary>
    public static IEnumerable<(string Grain, string State)> Find(Type grainClass)
    {
        if (IsOrleans(grainClass.Assembly) || grainClass.IsDefined(typeof(SiteLocalAttribute))) yield break;
        var name = grainClass.FullName ?? grainClass.Name;
        foreach (var parameter in grainClass.GetConstructors(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .SelectMany(c => c.GetParameters()).Where(p => !p.IsDefined(typeof(SiteLocalAttribute))).DistinctBy(p => p.Name))
        {
            // Orleans' own facets are [PersistentState] and transactional state.
            if (parameter.GetCustomAttributes().FirstOrDefault(a => a is IFacetMetadata && IsOrleans(a.GetType().Assembly)) is { } facet)
                yield return (name, (facet as IPersistentStateConfiguration)?.StateName ?? parameter.Name ?? "");
        }

        // Grain<TState> and event-sourced state.
        for (var type = grainClass.BaseType; type is not null; type = type.BaseType)
        {
            if (!type.IsGenericType || !IsOrleans(type.Assembly)) continue;
            yield return (name, type.GetGenericArguments()[0].Name);
            break;
        }
    }

    /// <summary>Whether an assembly is one of Orleans' own.</summary>
    public static bool IsOrleans(Assembly assembly) => assembly.GetName().Name!.StartsWith("Orleans.", StringComparison.Ordinal);

    [LoggerMessage(1, LogLevel.Warning,
        "{Grain}: each site has its own state '{State}', and does not see the other site's writes. Use [ReplicatedState] or "
        + "[StrongState], or put [SiteLocal] on the class or the constructor parameter if this is intended")]
    private static partial void LogSplit(ILogger logger, string grain, string state);
}
