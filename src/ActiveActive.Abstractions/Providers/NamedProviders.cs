using System.Collections.Concurrent;
using System.Reflection;
using Orleans.Serialization.Internal;

namespace ActiveActive;

/// <summary>
/// Finds what a program's packages provide. They say so as Orleans' own do, with <see cref="RegisterProviderAttribute"/> and the target
/// <c>ActiveActive</c>. Thread-safe.
/// </summary>
internal static class NamedProviders
{
    /// <summary>Ours are loaded by name, because a program that is built without Orleans' generator does not mention them.</summary>
    private static readonly ConcurrentBag<Assembly> Referenced =
        [.. Packages.All.Select(TryLoad).OfType<Assembly>(), .. ReferencedAssemblyProvider.GetRelevantAssemblies()];

    /// <summary>For a tool, which is not built with the application's providers.</summary>
    public static void Add(Assembly assembly) => Referenced.Add(assembly);

    public static IEnumerable<string> NamesOf(string kind) =>
        Of(kind).Select(provider => provider.Name).Distinct().Order(StringComparer.Ordinal);

    /// <returns>Null if there is none.</returns>
    /// <exception cref="InvalidOperationException">There are several, or it is of another type.</exception>
    public static T? Create<T>(string kind, string name) where T : class =>
        Of(kind).Where(provider => provider.Name.Equals(name, StringComparison.OrdinalIgnoreCase)).ToArray() switch
        {
            [] => null,
            [var one] when one.Type.IsAssignableTo(typeof(T)) => (T)Activator.CreateInstance(one.Type)!,
            var found => throw new InvalidOperationException(
                $"the {kind} provider '{name}' must be one class that implements {typeof(T).Name}, "
                + $"but is registered as {string.Join(" and ", found.Select(provider => provider.Type))}."),
        };

    private static IEnumerable<RegisterProviderAttribute> Of(string kind) =>
        Referenced.Distinct().SelectMany(assembly => assembly.GetCustomAttributes<RegisterProviderAttribute>())
            .Where(provider => provider.Target == nameof(ActiveActive) && provider.Kind == kind);

    private static Assembly? TryLoad(string name)
    {
        try
        {
            return Assembly.Load(name);
        }
        catch (FileNotFoundException)
        {
            return null;
        }
    }
}
