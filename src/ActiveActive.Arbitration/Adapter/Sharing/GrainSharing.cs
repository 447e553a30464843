using System.Reflection;
using Orleans.Concurrency;

namespace ActiveActive.Arbitration;

/// <summary>How one grain class is shared between the sites.</summary>
/// <param name="Activations">Where its grains run.</param>
/// <param name="SharesStorage">Whether strong state stands in for the providers that it uses.</param>
/// <param name="Reason">The attribute or setting that decided it.</param>
internal sealed record GrainSharing(GrainActivations Activations, bool SharesStorage, string Reason)
{
    private static readonly string[] OwnAssemblies =
        ["ActiveActive.Arbitration", "ActiveActive.Orleans", "ActiveActive.Replication", "ActiveActive.Store", .. Packages.All];

    /// <summary>Its states that are marked <see cref="SiteLocalAttribute"/>.</summary>
    public IReadOnlyList<string> LocalStates { get; private init; } = [];

    /// <summary>Decides it.</summary>
    /// <exception cref="StrongStateSetupException">The class contradicts itself.</exception>
    public static GrainSharing Of(Type grainClass, SharingOptions options) => Decide(grainClass, options) with
    {
        LocalStates = [.. DeclaredState.Of(grainClass).Where(state => state.IsSiteLocal).Select(state => state.Name)],
    };

    /// <summary>Whether a class belongs to Orleans or to this platform, so that no setting applies to it.</summary>
    public static bool IsOfRuntime(Type grainClass) =>
        OrleansRegistrations.IsOrleans(grainClass.Assembly) || OwnAssemblies.Contains(grainClass.Assembly.GetName().Name);

    /// <summary>The names by which settings can mean a class, the closest first. Generic and nested ones are named as in C#, too.</summary>
    public static IEnumerable<string> NamesOf(Type grainClass)
    {
        var full = (grainClass.IsGenericType ? grainClass.GetGenericTypeDefinition() : grainClass).FullName!;
        yield return full;
        string[] parts = [.. full.Split('.', '+').Select(part => part.Split('`')[0])];
        for (var count = parts.Length; count > 0; count--) yield return string.Join('.', parts[..count]);
        yield return grainClass.Assembly.GetName().Name!;
    }

    /// <summary>Whether an attribute or a setting says that what a class does not share is meant to be per site.</summary>
    public static bool IsMeantLocal(Type type, SharingOptions options) =>
        type.IsDefined(typeof(SiteLocalAttribute)) || Choose(type, options).IsStrong == false;

    /// <summary>Whether strong state stands in for the provider of one of its states, unless that provider is kept.</summary>
    public bool Shares(string state) => SharesStorage && !LocalStates.Contains(state);

    private static GrainSharing Decide(Type grainClass, SharingOptions options)
    {
        var isWorker = grainClass.IsDefined(typeof(StatelessWorkerAttribute));
        var isLocal = grainClass.IsDefined(typeof(SiteLocalAttribute));
        var hasStrongState = StrongGrainClass.Read(grainClass).Count > 0;
        if (grainClass.IsDefined(typeof(GlobalSingleInstanceAttribute)))
            return isWorker || isLocal
                ? throw new StrongStateSetupException(
                    $"{grainClass.FullName}: [{(isWorker ? "StatelessWorker" : "SiteLocal")}] contradicts [GlobalSingleInstance], which "
                    + "allows one activation of a grain across the sites: remove one of the two.")
                : new(GrainActivations.Single, SharesStorage: true, "[GlobalSingleInstance]");
        if (IsOfRuntime(grainClass))
            return new(hasStrongState ? GrainActivations.Single : GrainActivations.SiteLocal, SharesStorage: false, "the runtime's own");

        var (isStrong, reason) = isLocal ? (false, "[SiteLocal]") : Choose(grainClass, options);
        if (hasStrongState) return new(GrainActivations.Single, isStrong == true, "[StrongState]");
        if (StrongGrainClass.HasReplicatedState(grainClass))
            return new(GrainActivations.Replicated, SharesStorage: false, "[ReplicatedState]");
        if (isWorker) return new(GrainActivations.Workers, isStrong == true, "[StatelessWorker]");
        if (isStrong is null && options.ChosenDefault is null)
            return new(GrainActivations.Split, SharesStorage: false, "Sharing:Default is not set");
        return new(isStrong == true ? GrainActivations.Single : GrainActivations.SiteLocal, isStrong == true, reason);
    }

    /// <returns>Null if nobody has chosen.</returns>
    private static (bool? IsStrong, string Reason) Choose(Type grainClass, SharingOptions options)
    {
        foreach (var name in NamesOf(grainClass))
        {
            if (options.Strong.Contains(name)) return (true, $"Sharing:Strong has {name}");
            if (options.SiteLocal.Contains(name)) return (false, $"Sharing:SiteLocal has {name}");
        }

        return (options.Default == SharingMode.Strong ? true : null, $"Sharing:Default={options.Default}");
    }
}

/// <summary>Where the grains of a class run.</summary>
internal enum GrainActivations
{
    /// <summary>Once in each site, and nobody has said so.</summary>
    Split,

    /// <summary>Once in each site, on purpose.</summary>
    SiteLocal,

    /// <summary>Once in each site, with state that merges.</summary>
    Replicated,

    /// <summary>Once across the sites.</summary>
    Single,

    /// <summary>In every silo that calls them.</summary>
    Workers,
}
