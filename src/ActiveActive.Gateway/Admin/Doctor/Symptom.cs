namespace ActiveActive.Gateway.Admin.Doctor;

/// <summary>Something that is not as it should be. Kinds are in order: what comes earlier can be the cause of what comes later.</summary>
internal enum Sign
{
    /// <summary>An operator is asked: whatever the cause, this is to be seen first.</summary>
    Asked,

    /// <summary>A drill that has made faults. It is told only with what comes of them.</summary>
    Drill,

    /// <summary>A fault that somebody injected.</summary>
    Injected,
    SiteDown,
    SiteLost,
    ArbitersDown,
    ArbiterAway,
    StoreDown,

    /// <summary>It runs, and takes no writes.</summary>
    StoreUnwell,
    HubDown,
    SiteUnreached,
    NotServing,
    SiloDown,
    GatewayDown,
    GroupsUnowned,
    GroupsAlone,
    WritesWait,
    NotReported,
    EventsParked,
    GrainsSilent,
    StateMissing,
    NotPowerSafe,
}

/// <summary>One of them.</summary>
/// <param name="Sign">What it is.</param>
/// <param name="Site">The site that it comes from; empty for none.</param>
/// <param name="What">A sentence.</param>
/// <param name="Remedy">What to do.</param>
internal sealed record Symptom(Sign Sign, string Site, string What, string Remedy)
{
    /// <summary>Since when; null when nobody knows.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>The process that it is about; empty for none.</summary>
    public string Process { get; init; } = "";

    /// <summary>Processes that an injected fault was done to.</summary>
    public IReadOnlyList<string> Targets { get; init; } = [];

    /// <summary>What the faults of a drill look like while they last; what comes of them lasts longer.</summary>
    public IReadOnlyList<Symptom> Acts { get; init; } = [];

    /// <summary>Whether it stays until somebody acts, also when its cause is gone.</summary>
    public bool NeedsAHand { get; init; }

    /// <summary>What a process wrote before it ended.</summary>
    public IReadOnlyList<string> LastWords { get; init; } = [];

    /// <summary>Whether that one would be gone without this one.</summary>
    public bool Explains(Symptom other) => Sign switch
    {
        Sign.Drill => Acts.Any(act => act.IsSameAs(other) || (act.Sign < other.Sign && act.Explains(other))
            || (act.Sign == Sign.SiloDown && other.Sign == Sign.NotServing && act.Site == other.Site)),
        Sign.Injected => (other.Site.Length > 0 && Targets.Contains($"site:{other.Site}"))
            || Targets.Contains(other.Process)
            || (other.Sign is Sign.ArbitersDown or Sign.ArbiterAway && Targets.Any(t => t.StartsWith("arbiter", StringComparison.Ordinal)))
            || (other.Sign is Sign.GroupsAlone or Sign.StateMissing && Targets.Any(t => t.StartsWith("link:", StringComparison.Ordinal))),
        Sign.SiteDown => other.Site == Site || other.Sign == Sign.GroupsUnowned,
        Sign.SiteLost => other.Sign == Sign.GroupsUnowned,
        Sign.ArbitersDown => other.Sign == Sign.ArbiterAway,
        Sign.ArbiterAway => other.Sign is Sign.GroupsUnowned or Sign.GroupsAlone,
        Sign.StoreDown or Sign.StoreUnwell => other.Sign == Sign.GroupsUnowned || (other.Site == Site
            && other.Sign is Sign.StoreUnwell or Sign.NotServing or Sign.GroupsAlone or Sign.NotReported or Sign.SiloDown),
        Sign.HubDown => other.Site == Site && other.Sign == Sign.WritesWait,
        Sign.SiloDown => (other.Site == Site && other.Sign == Sign.NotReported) || other.Sign == Sign.GroupsUnowned,
        _ => false,
    };

    private bool IsSameAs(Symptom other) => Sign == other.Sign
        && (Sign == Sign.Injected
            ? Targets[0] == other.Targets[0] : Site == other.Site && (Process.Length == 0 || Process == other.Process));
}
