using ActiveActive.World;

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
    ApplicationDown,

    /// <summary>As its cluster sees it, while <see cref="SiloDown"/> is a supervisor's word.</summary>
    SiloAway,
    ArbiterSlow,
    LinkDown,
    HubFails,
    FarSitePromoted,
    GroupsUnowned,
    GroupsAlone,
    FarSiteBehind,
    WritesWait,
    WritesUnconfirmed,
    NotReported,
    EventsParked,
    GrainsSilent,
    StateMissing,
    NotPowerSafe,
    DurabilityUnknown,
    DurabilityDeclared,
    StateFull,
    PolicyDiffers,
    ClassesMissing,
    Drained,

    /// <summary>Any other concern of a process; <see cref="Symptom.Kind"/> says which.</summary>
    Concern,
    CallsFail,
}

/// <summary>One symptom.</summary>
/// <param name="Sign">What it is.</param>
/// <param name="Site">The site that it comes from; empty for none.</param>
/// <param name="What">A sentence.</param>
/// <param name="Remedy">What to do.</param>
internal sealed record Symptom(Sign Sign, string Site, string What, string Remedy)
{
    /// <summary>Its stable name.</summary>
    public string Kind { get; init; } = Sign.ToString();

    /// <summary>Whether it is over, or needs no action. It is then neither a cause nor an effect.</summary>
    public bool IsNote { get; init; }

    /// <summary>The site whose store, hub or link it is about.</summary>
    public string About { get; init; } = Site;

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
    public bool Explains(Symptom other) => (other.Sign == Sign.CallsFail && FailsCalls) || Sign switch
    {
        Sign.Drill => Acts.Any(act => act.IsSameAs(other) || (act.Sign < other.Sign && act.Explains(other))
            || (act.Sign == Sign.SiloDown && other.Sign == Sign.NotServing && act.Site == other.Site)),
        Sign.Injected => (other.Site.Length > 0 && Targets.Contains($"site:{other.Site}"))
            || Targets.Contains(other.Process)
            || (other.Sign is Sign.ArbitersDown or Sign.ArbiterAway or Sign.ArbiterSlow
                && (Hits("arbiter") || Hits(WorldProcess.FarArbiter)))
            || (other.Kind == "ArbiterMemberAway" && (Hits("site:") || Hits("link:")))
            || ((other.Sign == Sign.LinkDown || other.NeedsTheLink) && Hits("link:")),
        Sign.SiteDown => other.Site == Site || other.About == Site || other.Sign is Sign.GroupsUnowned or Sign.WritesUnconfirmed
            || other.Kind == "ArbiterMemberAway",
        Sign.GroupsUnowned => other.Sign == Sign.FarSiteBehind,
        Sign.SiteLost => other.Sign == Sign.GroupsUnowned,
        Sign.ArbitersDown => other.Sign is Sign.ArbiterAway or Sign.ArbiterSlow,
        Sign.ArbiterAway => other.Sign is Sign.GroupsUnowned or Sign.GroupsAlone or Sign.ArbiterSlow,
        Sign.StoreDown or Sign.StoreUnwell => other.Sign == Sign.GroupsUnowned || (other.About == Site && other.Kind == "StoreUnanswered")
            || (other.Site == Site
                ? other.Sign is Sign.StoreUnwell or Sign.NotServing or Sign.GroupsAlone or Sign.NotReported or Sign.SiloDown
                    or Sign.GrainsSilent || (Sign == Sign.StoreDown && other.Kind == "MembershipAway")
                : other.Sign == Sign.WritesUnconfirmed),
        Sign.HubDown or Sign.HubFails => other.About == About
            && (other.Sign is Sign.HubFails or Sign.WritesWait or Sign.WritesUnconfirmed || other.Kind == "OutboxFull"),
        Sign.SiloDown or Sign.SiloAway => other.Sign == Sign.GroupsUnowned
            || (other.Site == Site && (other.Sign == Sign.NotReported || (other.Sign == Sign.SiloAway && other.Process == Process))),
        Sign.LinkDown => other.NeedsTheLink,
        Sign.StateFull => other.Kind == "GrainOverloaded",
        _ => false,
    };

    private bool FailsCalls => Sign is Sign.SiteDown or Sign.ArbiterAway or Sign.StoreDown or Sign.StoreUnwell or Sign.SiloDown
        or Sign.SiloAway or Sign.GroupsUnowned or Sign.StateFull or Sign.ApplicationDown
        || Kind is "GrainOverloaded" or "IssuerWithoutKeys";

    private bool NeedsTheLink => Sign is Sign.GroupsAlone or Sign.StateMissing or Sign.WritesUnconfirmed or Sign.FarSiteBehind
        || Kind is "NotCompared" or "RemoteAckMissed" || (Kind == "StoreUnanswered" && About != Site);

    private bool Hits(string prefix) => Targets.Any(target => target.StartsWith(prefix, StringComparison.Ordinal));

    private bool IsSameAs(Symptom other) => Sign == other.Sign
        && (Sign == Sign.Injected
            ? Targets[0] == other.Targets[0] : Site == other.Site && (Process.Length == 0 || Process == other.Process));
}
