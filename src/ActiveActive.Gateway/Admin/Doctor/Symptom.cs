namespace ActiveActive.Gateway.Admin.Doctor;

/// <summary>A kind of anomaly. The order matters: an earlier kind can cause a later one.</summary>
internal enum Sign
{
    /// <summary>An operator's decision is pending: shown first, whatever the cause.</summary>
    Asked,

    /// <summary>A drill that injected faults. Reported only with their effects.</summary>
    Drill,

    /// <summary>A fault that somebody injected.</summary>
    Injected,
    SiteDown,
    SiteLost,
    ArbitersDown,
    ArbiterAway,
    StoreDown,

    /// <summary>It runs, but rejects writes.</summary>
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
    StateFull,
}

/// <summary>One symptom.</summary>
/// <param name="Sign">What it is.</param>
/// <param name="Site">The site that it comes from; empty for none.</param>
/// <param name="What">A sentence.</param>
/// <param name="Remedy">What to do.</param>
internal sealed record Symptom(Sign Sign, string Site, string What, string Remedy)
{
    /// <summary>Since when; null when nobody knows.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>The affected process; empty for none.</summary>
    public string Process { get; init; } = "";

    /// <summary>Processes targeted by an injected fault.</summary>
    public IReadOnlyList<string> Targets { get; init; } = [];

    /// <summary>How a drill's faults look while they last; their effects last longer.</summary>
    public IReadOnlyList<Symptom> Acts { get; init; } = [];

    /// <summary>Whether it persists until somebody acts, even after its cause is gone.</summary>
    public bool NeedsAHand { get; init; }

    /// <summary>What a process wrote before it ended.</summary>
    public IReadOnlyList<string> LastWords { get; init; } = [];

    /// <summary>Whether this symptom causes the other one.</summary>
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
