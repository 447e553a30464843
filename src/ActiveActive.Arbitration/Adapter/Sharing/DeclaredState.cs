using System.Reflection;
using Orleans.Providers;
using Orleans.Transactions.Abstractions;

namespace ActiveActive.Arbitration;

/// <summary>A state that a grain class declares with Orleans' own means. Those that it makes with a factory cannot be seen.</summary>
/// <param name="Name">Its name in the provider.</param>
/// <param name="Provider">The provider's name.</param>
/// <param name="Type">Its class.</param>
internal sealed record DeclaredState(string Name, string Provider, Type Type)
{
    private const string EventSourcing = "Orleans.EventSourcing";

    public bool IsSiteLocal { get; private init; }

    public bool IsTransactional { get; private init; }

    /// <summary>Whether it is what Orleans' LogStorage or StateStorage keep for a journaled grain.</summary>
    public bool IsJournal { get; private init; }

    public static IEnumerable<DeclaredState> Of(Type grainClass) => OfParameters(grainClass).Concat(OfBase(grainClass)).Distinct();

    /// <summary>The name under which a provider is registered.</summary>
    public static string ProviderOf(string? name) =>
        string.IsNullOrWhiteSpace(name) ? ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME : name;

    private static IEnumerable<DeclaredState> OfParameters(Type grainClass) =>
        from constructor in grainClass.GetConstructors(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
        from parameter in constructor.GetParameters()
        where parameter.ParameterType.IsGenericType
        from attribute in parameter.GetCustomAttributes()
        let persistent = attribute as IPersistentStateConfiguration
        let transactional = attribute as ITransactionalStateConfiguration
        where persistent is not null || transactional is not null
        select new DeclaredState(
            (persistent?.StateName ?? transactional?.StateName) is { Length: > 0 } name ? name : parameter.Name!,
            ProviderOf(persistent?.StorageName ?? transactional?.StorageName), parameter.ParameterType.GetGenericArguments()[0])
        {
            IsSiteLocal = parameter.IsDefined(typeof(SiteLocalAttribute)),
            IsTransactional = transactional is not null,
        };

    private static IEnumerable<DeclaredState> OfBase(Type grainClass)
    {
        var provider = ProviderOf(grainClass.GetCustomAttribute<StorageProviderAttribute>()?.ProviderName);
        for (var type = grainClass.BaseType; type is not null; type = type.BaseType)
            if (type.IsGenericType && type.GetGenericTypeDefinition() == typeof(Grain<>))
                yield return new("state", provider, type.GetGenericArguments()[0]);
            else if (type is { Namespace: EventSourcing, Name: "LogConsistentGrain`1" }
                && !grainClass.GetInterfaces().Any(own => own.Namespace == $"{EventSourcing}.CustomStorage"))
                yield return new(grainClass.FullName!, provider, type.GetGenericArguments()[0]) { IsJournal = true };
    }
}
