using System.Collections.Immutable;

namespace ActiveActive.Traffic;

/// <summary>How operators want traffic routed. Immutable; a change is a new policy with a higher version.</summary>
public sealed record TrafficPolicy
{
    /// <summary>Maximum weight of a site.</summary>
    public const int MaxWeight = 1000;

    /// <summary>Maximum rules.</summary>
    public const int MaxRules = 2000;

    /// <summary>The default policy: every caller's own site, nothing drained.</summary>
    public static TrafficPolicy Initial { get; } = new();

    /// <summary>Orders policies.</summary>
    public PolicyVersion Version { get; init; } = PolicyVersion.Initial;

    /// <summary>
    /// Share of each site, 0 to <see cref="MaxWeight"/>; empty: every call goes to its caller's own site. A site missing from a non-empty
    /// table has no share.
    /// </summary>
    public ImmutableSortedDictionary<SiteId, int> Weights { get; init; } = ImmutableSortedDictionary<SiteId, int>.Empty;

    /// <summary>Sites that get no new calls while another can take them.</summary>
    public ImmutableSortedSet<SiteId> Drained { get; init; } = [];

    /// <summary>Rules for specific calls, in order: the first match wins.</summary>
    public ImmutableArray<TrafficRule> Rules { get; init; } = [];

    /// <summary>The last planned move of traffic; null when there was none.</summary>
    public TrafficShift? Shift { get; init; }

    /// <summary>Failover settings, and which sites are lost.</summary>
    internal FailoverPolicy Failover { get; init; } = FailoverPolicy.Off;

    /// <summary>
    /// What is wrong with the policy for these sites, as a sentence that names the value and the remedy; null when nothing is.
    /// </summary>
    public string? Problem(IReadOnlyCollection<SiteId> sites) => FindProblem(sites)?.Text;

    /// <summary>The policy's first problem for these sites; null if there is none.</summary>
    public PolicyProblem? FindProblem(IReadOnlyCollection<SiteId> sites)
    {
        ArgumentNullException.ThrowIfNull(sites);
        if (ProblemOfWeights(sites) is { } weights) return new PolicyProblem("weights", weights);
        if (ProblemOfDrains(sites) is { } drains) return new PolicyProblem("drained", drains);
        if (Rules.Length > MaxRules) return new PolicyProblem("rules", $"there are {Rules.Length} rules; at most {MaxRules} are allowed.");
        var names = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        for (var i = 0; i < Rules.Length; i++)
        {
            if (Rules[i].Problem(sites, Drained) is { } wrong)
                return wrong with { Field = wrong.Field.Length == 0 ? $"rules[{i}]" : $"rules[{i}].{wrong.Field}" };
            if (!names.Add(Rules[i].Name)) return new PolicyProblem($"rules[{i}].name", $"two rules are called '{Rules[i].Name}'.");
        }

        return Shift?.Problem(sites) ?? Failover.Problem(sites, Drained);
    }

    /// <summary>Throws if the policy is invalid for the sites.</summary>
    /// <exception cref="InvalidRequestException">It is; the field is the path of the value.</exception>
    public void Require(IReadOnlyCollection<SiteId> sites)
    {
        if (FindProblem(sites) is { } problem)
            throw new InvalidRequestException(problem.Field.Length == 0 ? "policy" : problem.Field, problem.Text);
    }

    private string? ProblemOfWeights(IReadOnlyCollection<SiteId> sites)
    {
        var known = string.Join(", ", sites);
        foreach (var (site, weight) in Weights)
        {
            if (!sites.Contains(site)) return $"weights name site '{site}', which does not exist; the sites are {known}.";
            if (weight is < 0 or > MaxWeight) return $"the weight of site '{site}' is {weight}; it must be 0 to {MaxWeight}.";
        }

        return Weights.Count > 0 && Weights.Values.All(w => w == 0) ? "all weights are 0; give at least one site a share." : null;
    }

    private string? ProblemOfDrains(IReadOnlyCollection<SiteId> sites)
    {
        var known = string.Join(", ", sites);
        foreach (var site in Drained)
            if (!sites.Contains(site)) return $"site '{site}' does not exist and cannot be drained; the sites are {known}.";
        if (sites.All(Drained.Contains)) return "every site would be drained; leave at least one.";
        return null;
    }
}

/// <summary>
/// A total order on policies, so that all who have seen the same policies converge on the same one: the higher counter wins, then the
/// ordinally greater origin.
/// </summary>
/// <param name="Counter">One more than the counter of the policy that was changed.</param>
/// <param name="Origin">Name of the gateway that changed it.</param>
public readonly record struct PolicyVersion(long Counter, string Origin) : IComparable<PolicyVersion>
{
    /// <summary>The initial policy's version.</summary>
    public static PolicyVersion Initial { get; } = new(0, string.Empty);

    /// <inheritdoc/>
    public int CompareTo(PolicyVersion other)
    {
        var byCounter = Counter.CompareTo(other.Counter);
        return byCounter != 0 ? byCounter : string.CompareOrdinal(Origin, other.Origin);
    }

    /// <summary>The version that follows this one after a change.</summary>
    public PolicyVersion Next(string origin) => new(Counter + 1, origin);
}

/// <summary>One site in a snapshot.</summary>
/// <param name="Site">Its id.</param>
/// <param name="Health">Its health, from probes and calls.</param>
/// <param name="Drained">Whether operators drained it.</param>
/// <param name="Weight">Its share; null when no weights are set.</param>
public sealed record SiteTraffic(SiteId Site, SiteHealth Health, bool Drained, int? Weight)
{
    /// <summary>How busy its machines are, 0 to 1; null when that is not known.</summary>
    public double? Busy { get; init; }

    /// <summary>Share of its calls that spills over to other sites because it is too busy, in thousandths.</summary>
    public int Overflow { get; init; }

    /// <summary>Percentage of its callers that it gets: 0 once lost, rising in steps during failback.</summary>
    public int Share { get; init; } = 100;

    /// <summary>Why its store takes no writes; null when it does.</summary>
    internal UnwellStore? Store { get; init; }

    /// <summary>Whether it gets new calls at all.</summary>
    internal bool IsUsable => !Drained && Share > 0 && Health != SiteHealth.Down && Store is null;

    /// <summary>How unfit it is to serve, regardless of operator decisions: 0 if it serves.</summary>
    internal int Unfitness => Health == SiteHealth.Down ? 3 : Store is null ? 0 : Store.IsReturning ? 1 : 2;
}
