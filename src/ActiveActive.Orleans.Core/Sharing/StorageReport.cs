using System.Reflection;
using ActiveActive.Arbitration;
using ActiveActive.Silo.Import;
using Microsoft.Extensions.Options;
using Orleans.Storage;

namespace ActiveActive.Silo;

/// <summary>What the <see cref="SharingReport"/> warns of where strong state stands in for a database of the application.</summary>
/// <param name="name">The provider's name.</param>
/// <param name="provider">Its class, or only its interface.</param>
/// <param name="users">The grain classes that declare shared states in it.</param>
/// <param name="grains">The application's classes.</param>
/// <param name="services">The silo's.</param>
internal sealed class StorageReport(string name, Type provider, Type[] users, SharedGrains grains, IServiceProvider services)
{
    private const string Sql = "AdoNetGrainStorage";

    /// <summary>The settings by which Orleans' providers let states expire: Redis', and DynamoDB's.</summary>
    private static readonly string[] Expiries = ["EntryExpiry", "TimeToLive"];

    private static readonly MethodInfo ReadOptions = typeof(StorageReport).GetMethod(nameof(OptionsOf))!;

    /// <summary>Whether its rows can be listed, by the name of its class.</summary>
    public bool IsListed => provider.Name switch
    {
        "RedisGrainStorage" => SiloPackages.Has(Packages.Redis),
        Sql or "AzureBlobGrainStorage" or "AzureTableGrainStorage" => SiloPackages.Has(Packages.Import),
        _ => false,
    };

    private string Setting => $"storage:{name}";

    /// <summary>An application's own factory may show only Orleans' interface.</summary>
    private bool IsOfOrleans => provider.IsClass && OrleansRegistrations.IsOrleans(provider.Assembly);

    /// <summary>What is wrong with it as a provider of grains' states; null if nothing.</summary>
    public string? Warning => string.Join(' ', new[] { OfWrites(), OfImport() }.OfType<string>()) is { Length: > 0 } all ? all : null;

    /// <summary>Whether a class names it, or may use it through a factory.</summary>
    public bool IsUsed => users is not [] || grains.Classes.Any(MakesSharedStates);

    /// <summary>Why new grains may need every site for good; null if that ends by itself.</summary>
    public string? OfImport()
    {
        Type[] hidden = [.. users.Where(grain => grain.ContainsGenericParameters).Union(grains.Classes.Where(MakesSharedStates))
            .Union(users.Where(HasSqlNamesake))];
        if (grains.Options.ChosenImport is not null || (IsListed && hidden is [])) return null;
        var why = IsListed ? $"The rows of {NamesOf(hidden)} cannot be listed"
            : StoredKeys.LacksPackage(provider) ? $"Its rows cannot be listed without the package {Packages.Import}"
            : "Its rows cannot be listed";
        return $"{why}, so unless the sites prove to have one database, new grains are refused while a site is lost. Set "
            + "Sharing:Import=OwnSite if each site reaches all old data, None if there is none, or AnySite to accept this.";
    }

    /// <summary>The serializer that the application has given one of Orleans' providers; null if it has given none.</summary>
    public static IGrainStorageSerializer? SerializerOf(Type provider, string name, IServiceProvider services) =>
        OptionsOfProvider(provider, name, services).FirstOrDefault()?.GrainStorageSerializer;

    /// <summary>Not through Orleans' own later steps, which would build the serializer and with it much of the silo.</summary>
    public static T OptionsOf<T>(IServiceProvider services, string name) where T : class, new()
    {
        var options = new T();
        try
        {
            foreach (var step in services.GetServices<IConfigureOptions<T>>().OfType<IConfigureNamedOptions<T>>())
                step.Configure(name, options);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // A step may need a connection, which a check does not have. The silo reports it again as it starts.
        }

        return options;
    }

    private static IEnumerable<IStorageProviderSerializerOptions> OptionsOfProvider(
        Type provider, string name, IServiceProvider services) =>
        from parameter in provider.GetConstructors().SelectMany(constructor => constructor.GetParameters())
        where OrleansRegistrations.IsOrleans(provider.Assembly)
        from options in parameter.ParameterType.GenericTypeArguments.Prepend(parameter.ParameterType)
        where options.IsAssignableTo(typeof(IStorageProviderSerializerOptions))
        select (IStorageProviderSerializerOptions)ReadOptions.MakeGenericMethod(options).Invoke(null, [services, name])!;

    private static string NamesOf(Type[] classes) => string.Join(", ", classes.Select(grain => grain.Name).Order(StringComparer.Ordinal));

    private bool MakesSharedStates(Type grain) => grains.Of(grain).SharesStorage && SiteProviders.MakesStates(grain);

    /// <summary>A row in SQL does not name its class, and two providers may lead to one table.</summary>
    private bool HasSqlNamesake(Type grain)
    {
        var storage = services.GetRequiredService<Registrations>().Storage;
        return provider.Name == Sql && (
            from own in DeclaredState.Of(grain)
            where own.Provider == name
            from other in grains.Classes
            where other != grain && !other.IsAbstract
            from its in ImportSources.StatesOf(other)
            select its.State == own.Name && storage.GetValueOrDefault(its.Storage)?.Name == Sql).Any(isNamesake => isNamesake);
    }

    private string? OfWrites()
    {
        if (grains.Options.Strong.Contains(Setting)) return null;
        var whose = users is [] ? "shared grains" : NamesOf(users);
        var loss = FindExpiry() is { } expiry ? $"The states of {whose} no longer expire by its {expiry}."
            : IsOfOrleans ? null
            : $"The states of {whose} are no longer written to it, so whatever else reads its tables sees old data, and whatever else "
                + "it does, such as encrypting, ends.";
        return loss is null ? null
            : $"{loss} To keep it, give both sites one database and add '{name}' to Sharing:KeepProviders. If this is intended, add "
                + $"'{Setting}' to Sharing:Strong.";
    }

    private string? FindExpiry() => (
        from options in OptionsOfProvider(provider, name, services)
        from expiry in Expiries.Select(options.GetType().GetProperty)
        where expiry?.GetValue(options) is not null
        select expiry.Name).FirstOrDefault();
}
