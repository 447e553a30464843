using System.Reflection;
using ActiveActive.Arbitration;
using ActiveActive.Replication;
using Newtonsoft.Json;
using Orleans.Serialization;
using Orleans.Storage;

namespace ActiveActive.Silo;

/// <summary>
/// Finds the application's Json.NET converters and storage serializers that are not used for what is stored as a state class. One of them
/// may encrypt, so the <see cref="SharingReport"/> warns of each.
/// </summary>
internal sealed class ConverterReport(SharedGrains grains, Registrations registered, IServiceProvider services)
{
    private JsonSerializerSettings OfSilo =>
        field ??= StorageReport.OptionsOf<OrleansJsonSerializerOptions>(services, Microsoft.Extensions.Options.Options.DefaultName)
            .JsonSerializerSettings;

    public IEnumerable<SharingEntry> Entries =>
        from grain in grains.Classes
        where !grain.IsAbstract && !GrainSharing.IsOfRuntime(grain)
        from stored in StoredBy(grain)
        from converter in IgnoredIn(stored.Class, stored.Provider)
        group $"{stored.What} of {grain.Name}" by converter.Name.Split('`')[0] into uses
        orderby uses.Key
        select EntryOf(uses.Key, string.Join(", ", uses.Distinct()));

    /// <summary>Results are stored only under an operation id.</summary>
    private static IEnumerable<Type> ResultsOf(Type grain) =>
        from method in grain.GetInterfaces().Where(typeof(IGrain).IsAssignableFrom).SelectMany(contract => contract.GetMethods())
        where method.GetParameters().Any(parameter => parameter.ParameterType == typeof(OperationId))
        from result in method.ReturnType.GenericTypeArguments
        select result;

    private SharingEntry EntryOf(string converter, string uses) => new(
        "converter", converter, $"is not used for {uses}",
        grains.Options.IgnoredConverters.Contains(converter) ? null
            : $"It is not used for {uses}, so whatever it encrypts would be stored in plain text. Give those members a [JsonConverter] "
            + $"of System.Text.Json. If it hides nothing else, add '{converter}' to Sharing:IgnoredConverters.");

    /// <summary>What a grain class stores as a state class, and the provider that has or had it too.</summary>
    private IEnumerable<(string What, Type Class, string? Provider)> StoredBy(Type grain)
    {
        var strong = services.GetService<IStrongStateCodec>() is JsonStrongStateCodec ? StrongGrainClass.Read(grain) : [];
        foreach (var (parameter, name) in strong)
            yield return (
                $"'{name}'", StrongGrainClass.StateOf(parameter), parameter.GetCustomAttribute<StrongStateAttribute>()!.ImportFrom);
        foreach (var result in strong.Count > 0 ? ResultsOf(grain) : []) yield return ("remembered results", result, null);
        foreach (var (parameter, state) in ReplicatedParameters.Of(grain))
            foreach (var type in parameter.ParameterType.GenericTypeArguments)
                yield return ($"'{state.Name}'", type, state.ImportFrom);
        foreach (var state in DeclaredState.Of(grain))
            if (state.Type.IsDefined(typeof(StateViewAttribute), inherit: false))
                yield return ($"the view of '{state.Name}'", state.Type, state.Provider);
            else if (registered.Storage.TryGetValue(state.Provider, out var own) && own is null && !grains.Of(grain).Shares(state.Name))
                yield return ($"'{state.Name}'", state.Type, null);
    }

    private IEnumerable<Type> IgnoredIn(Type state, string? provider)
    {
        if (provider is null || registered.Storage.GetValueOrDefault(provider) is not { } storage)
            return ApplicationConverters.IgnoredIn(state, OfSilo);
        var serializer = StorageReport.SerializerOf(storage, provider, services);
        var settings = serializer is JsonGrainStorageSerializer json ? ApplicationConverters.SettingsOf(json) : null;
        var whole = serializer?.GetType() ?? registered.StorageSerializer;
        return ApplicationConverters.IsOfApplication(whole) && !GrainSharing.IsOfRuntime(whole)
            ? [whole] : ApplicationConverters.IgnoredIn(state, settings ?? OfSilo);
    }
}
