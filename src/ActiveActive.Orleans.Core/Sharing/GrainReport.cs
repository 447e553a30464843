using System.Reflection;
using ActiveActive.Arbitration;
using Orleans.Placement;
using Orleans.Transactions.Abstractions;

namespace ActiveActive.Silo;

/// <summary>What the <see cref="SharingReport"/> says of one grain class.</summary>
internal sealed class GrainReport(Type grain, GrainSharing sharing, SharingOptions options, Registrations registered)
{
    private const string EventSourcing = "Orleans.EventSourcing";

    private readonly bool _isMeantLocal = sharing.Activations == GrainActivations.SiteLocal || GrainSharing.IsMeantLocal(grain, options);

    /// <summary>Its states in providers, with the log of a journaled grain.</summary>
    public IReadOnlyList<DeclaredState> States =>
        field ??= [.. DeclaredState.Of(grain).Select(state => state.IsJournal ? state with { Name = "journal" } : state)];

    /// <summary>Whether it expects durable collections to be shared. A class that is split anyway has its own warning.</summary>
    public bool NeedsCollections => !_isMeantLocal && sharing.Activations != GrainActivations.Split
        && (Inherits(Registrations.Collections) || Parameters.Any(IsCollection));

    public string Name => GrainSharing.NamesOf(grain).ElementAt(1);

    private IEnumerable<ParameterInfo> Parameters => grain.GetConstructors().SelectMany(constructor => constructor.GetParameters());

    /// <summary>Marking each of its states says as much as marking the class.</summary>
    private bool IsSplit =>
        sharing.Activations == GrainActivations.Split && (States.Count == 0 || States.Any(state => !state.IsSiteLocal));

    /// <summary>What in <c>Sharing:SiteLocal</c> says that a class means only its own site's silos.</summary>
    public static string MembershipSetting(string name) => $"membership:{name}";

    public SharingEntry ToEntry()
    {
        var where = sharing.Activations switch
        {
            GrainActivations.Single => "one activation across the sites",
            GrainActivations.Replicated => "active in each site, with state that merges",
            GrainActivations.Workers => "runs in its caller's silo",
            _ => "per site",
        };
        return new("grain", Name, string.Join("; ", [$"{where} ({sharing.Reason})", .. States.Select(Describe), .. Notes()]),
            string.Join(' ', Warnings()) is { Length: > 0 } warning ? warning : null);
    }

    private static bool IsCollection(ParameterInfo parameter) => !parameter.IsDefined(typeof(SiteLocalAttribute))
        && (parameter.ParameterType.Namespace == Registrations.Collections
            || (parameter.ParameterType.Name == typeof(IPersistentState<>).Name
                && parameter.IsDefined(typeof(FromKeyedServicesAttribute))));

    private static string Quote(IEnumerable<string> names) => string.Join(" and ", names.Distinct().Select(name => $"'{name}'"));

    private string Describe(DeclaredState state) =>
        $"'{state.Name}' is {(IsStrong(state) ? "strong" : IsKept(state) ? $"kept in {state.Provider}" : "per site")}";

    private IEnumerable<string> Notes()
    {
        if (sharing.Activations != GrainActivations.Single) yield break;
        foreach (var attribute in grain.GetCustomAttributes().Where(found => found is PlacementAttribute or PlacementFilterAttribute))
            if (StrongGrainClass.IsResident(grain))
                yield return $"[{attribute.GetType().Name.Replace("Attribute", "", StringComparison.Ordinal)}] no longer decides where "
                    + "it runs";
        if (Inherits(EventSourcing) && !States.Any(state => state.IsJournal))
            yield return "it stores its events itself, where both sites must reach them";
    }

    private IEnumerable<string> Warnings()
    {
        if (IsSplit)
            yield return "Each site has its own grain for a key, and does not see the other's fields or writes. Share it with "
                + "Sharing:Default=Strong or [GlobalSingleInstance]. If this is intended, set Sharing:Default=SiteLocal, mark it "
                + "[SiteLocal] or add it to Sharing:SiteLocal.";
        else if (!_isMeantLocal && States.Where(s => !s.IsSiteLocal && !IsStrong(s) && !IsKept(s)).ToArray() is [_, ..] unshared)
            yield return $"Each site has its own {Quote(unshared.Select(state => state.Name))}, and does not see the other's writes. "
                + $"{HowToShare(unshared)} If this is intended, mark the parameter [SiteLocal] or add the class to Sharing:SiteLocal.";

        if (!_isMeantLocal && !IsSplit && Parameters.Any(parameter => parameter.IsDefined(typeof(TransactionCommitterAttribute))))
            yield return "Its [TransactionCommitter] cannot take part in a transaction over strong state. Publish an event from the "
                + "transaction, and call the service in its handler. Or mark it and all grains of its transactions [SiteLocal].";
        foreach (var same in States.Where(IsStrong).GroupBy(s => s.Name, s => s.Provider).Where(same => same.Distinct().Count() > 1))
            yield return $"It has a state '{same.Key}' in {Quote(same)}, which strong state cannot keep apart. Rename one, or add its "
                + "provider to Sharing:KeepProviders.";
        if (!_isMeantLocal && Quote(States.Where(LacksProvider).Select(state => state.Provider)) is { Length: > 0 } missing)
            yield return $"Its calls will fail: no storage provider {missing} is registered. Register it, for example with "
                + "AddStrongGrainStorage. If the class is not used, add it to Sharing:SiteLocal.";
        if (sharing.Activations is GrainActivations.Single or GrainActivations.Replicated
            && !GrainSharing.NamesOf(grain).Select(MembershipSetting).Any(options.SiteLocal.Contains)
            && registered.Membership.Find(grain) is { } asked)
            yield return $"It asks {asked} for cluster membership, which has only the silos of the site where it runs: those of other "
                + "sites seem dead or missing. Let silos report to it instead, or mark it [SiteLocal]. If this is intended, add "
                + $"'{MembershipSetting(Name)}' to Sharing:SiteLocal.";
    }

    private string HowToShare(DeclaredState[] states) => sharing.Activations switch
    {
        GrainActivations.Replicated => "Use [ReplicatedState] there too, or mark the class [GlobalSingleInstance].",
        GrainActivations.Workers when states.Any(state => state.IsTransactional) => "Move it to a grain that is no stateless worker.",
        _ => "Add the class to Sharing:Strong, or set Sharing:Default=Strong.",
    };

    private bool IsKept(DeclaredState state) => options.KeepProviders.Contains(state.Provider);

    private bool IsStrong(DeclaredState state) => registered.Storage.GetValueOrDefault(state.Provider) == typeof(StrongGrainStorage)
        || (sharing.Shares(state.Name) && !IsKept(state) && (!state.IsTransactional || sharing.Activations == GrainActivations.Single));

    private bool LacksProvider(DeclaredState state) => !registered.Storage.ContainsKey(state.Provider)
        && !(state.IsTransactional && (IsStrong(state) || registered.TransactionalStorage.Contains(state.Provider)));

    private bool Inherits(string fromNamespace)
    {
        for (var type = grain.BaseType; type is not null; type = type.BaseType)
            if (type.Namespace == fromNamespace) return true;
        return false;
    }
}
