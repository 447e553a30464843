using ActiveActive.Drills.Nemesis;
using ActiveActive.World;

namespace ActiveActive.LocalWorld.Faults;

/// <summary>Which faults are legal in a world of given processes. Pure.</summary>
/// <param name="silos">Names of the silos.</param>
/// <param name="hubs">Names of the hubs.</param>
/// <param name="stores">Names of the stores.</param>
/// <param name="others">Names of the other processes.</param>
/// <param name="sites">Ids of the sites.</param>
/// <param name="siteOf">The site of a process.</param>
internal sealed class FaultRules(
    IReadOnlyList<string> silos, IReadOnlyList<string> hubs, IReadOnlyList<string> stores, IReadOnlyList<string> others,
    IReadOnlyList<string> sites,
    Func<string, string> siteOf)
{
    /// <summary>Shortest duration in seconds.</summary>
    public const double MinSeconds = 0.1;

    /// <summary>Longest duration in seconds.</summary>
    public const double MaxSeconds = 600;

    /// <summary>Duration when the request names none, in seconds.</summary>
    public const double DefaultSeconds = 30;

    /// <summary>Longest delay in milliseconds.</summary>
    public const double MaxDelayMilliseconds = 10_000;

    private const string SitePrefix = "site:";
    private const string LinkPrefix = "link:";

    private static readonly string[] Kinds =
        [FaultKinds.Kill, FaultKinds.Pause, FaultKinds.Stall, FaultKinds.Refuse, FaultKinds.Cut, FaultKinds.Delay, FaultKinds.Disorder,
            FaultKinds.Erase, DrillFaultKinds.Stop, DrillFaultKinds.Demote, FaultKinds.Fill, FaultKinds.Abort, FaultKinds.Hold];

    /// <summary>The stores that are PostgreSQL.</summary>
    public IReadOnlyList<string> OnPostgres { get; init; } = [];

    /// <summary>The hubs that are Redis.</summary>
    public IReadOnlyList<string> RedisHubs { get; init; } = [];

    /// <summary>Checks a request.</summary>
    /// <exception cref="InvalidRequestException">It is not legal; the exception names the field and what is legal.</exception>
    public FaultOrder Check(FaultRequest request)
    {
        if (!Kinds.Contains(request.Kind))
            throw new InvalidRequestException("kind", $"'{request.Kind}' is not a fault kind; use one of {string.Join(", ", Kinds)}.");
        return new FaultOrder(request.Kind, request.Target, Target(request.Kind, request.Target), Duration(request), Delay(request));
    }

    private FaultTarget Target(string kind, string target) => kind switch
    {
        FaultKinds.Kill or FaultKinds.Pause => ProcessesOrSite([.. silos, .. hubs, .. stores, .. others], kind, target),
        FaultKinds.Stall or FaultKinds.Refuse => OneOf(silos, kind, target),
        DrillFaultKinds.Stop => OneOf([.. silos, .. hubs, .. stores, .. others], kind, target),
        DrillFaultKinds.Demote or FaultKinds.Fill when OnPostgres.Contains(target) =>
            throw new InvalidRequestException("kind", $"'{kind}' needs Redis, and {target} is PostgreSQL: use kill, pause or erase."),
        DrillFaultKinds.Demote or FaultKinds.Fill => OneOf(stores, kind, target),
        FaultKinds.Abort or FaultKinds.Hold => ProcessesOrSite(silos, kind, target),
        FaultKinds.Disorder when RedisHubs.Contains(target) =>
            throw new InvalidRequestException("kind", $"'{kind}' needs the local broker, and {target} is Redis: use kill, pause or erase."),
        FaultKinds.Disorder => OneOf(hubs, kind, target),
        FaultKinds.Erase => OneOf([.. hubs, .. stores], kind, target),
        _ => Link(kind, target),
    };

    private FaultTarget ProcessesOrSite(IReadOnlyList<string> names, string kind, string target)
    {
        if (names.Contains(target)) return new FaultTarget(null, [target], []);
        if (target.StartsWith(SitePrefix, StringComparison.Ordinal) && sites.Contains(target[SitePrefix.Length..]))
        {
            var site = target[SitePrefix.Length..];
            return new FaultTarget(site, [.. names.Where(n => siteOf(n) == site)], []);
        }

        throw BadTarget(kind, target, [.. names, .. sites.Select(s => SitePrefix + s)]);
    }

    private static FaultTarget OneOf(IReadOnlyList<string> legal, string kind, string target) =>
        legal.Contains(target) ? new FaultTarget(null, [target], []) : throw BadTarget(kind, target, legal);

    private FaultTarget Link(string kind, string target)
    {
        foreach (var (from, to) in Pairs())
        {
            if (target == $"{LinkPrefix}{from}>{to}") return new FaultTarget(null, [], [(from, to)]);
            if (target == $"{LinkPrefix}{from}-{to}") return new FaultTarget(null, [], [(from, to), (to, from)]);
        }

        throw BadTarget(
            kind, target, [.. Pairs().SelectMany(p => new[] { $"{LinkPrefix}{p.From}-{p.To}", $"{LinkPrefix}{p.From}>{p.To}" })]);
    }

    private IEnumerable<(string From, string To)> Pairs() =>
        sites.SelectMany(from => sites.Where(to => to != from).Select(to => (from, to)));

    private static InvalidRequestException BadTarget(string kind, string target, IEnumerable<string> legal) =>
        new("target", $"'{target}' is not a valid target for {kind}; use one of {string.Join(", ", legal)}.");

    private static TimeSpan Duration(FaultRequest request)
    {
        var seconds = request.DurationSeconds ?? DefaultSeconds;
        return seconds is >= MinSeconds and <= MaxSeconds
            ? TimeSpan.FromSeconds(seconds)
            : throw new InvalidRequestException("durationSeconds", $"{seconds} is out of range; use {MinSeconds} to {MaxSeconds}.");
    }

    private static TimeSpan Delay(FaultRequest request)
    {
        if (request.Kind != FaultKinds.Delay)
            return request.DelayMilliseconds is null
                ? TimeSpan.Zero
                : throw new InvalidRequestException("delayMilliseconds", $"only a fault of kind {FaultKinds.Delay} has a delay.");
        return request.DelayMilliseconds is >= 0 and <= MaxDelayMilliseconds
            ? TimeSpan.FromMilliseconds(request.DelayMilliseconds.Value)
            : throw new InvalidRequestException(
                "delayMilliseconds", $"a fault of kind {FaultKinds.Delay} needs a delay of 0 to {MaxDelayMilliseconds}.");
    }
}

/// <summary>A validated fault request.</summary>
/// <param name="Kind">One of <see cref="World.FaultKinds"/> or <see cref="DrillFaultKinds"/>.</param>
/// <param name="Target">As in the request.</param>
/// <param name="Resolved">What the target means in this world.</param>
/// <param name="Duration">How long it lasts.</param>
/// <param name="Delay">For a delay: by how much; otherwise zero.</param>
internal sealed record FaultOrder(string Kind, string Target, FaultTarget Resolved, TimeSpan Duration, TimeSpan Delay)
{
    /// <summary>True if it is instantaneous: ending a process that its supervisor then replaces, with or without its data.</summary>
    public bool IsInstant =>
        Kind is World.FaultKinds.Erase or DrillFaultKinds.Stop || (Kind == World.FaultKinds.Kill && Resolved.Site is null);
}

/// <summary>What a fault acts on: some processes, or directions of the site link.</summary>
/// <param name="Site">Set when the target is a whole site.</param>
/// <param name="Processes">Names of the processes; empty for a link.</param>
/// <param name="Links">Directions of the site link, (from, to); empty for processes.</param>
internal sealed record FaultTarget(string? Site, IReadOnlyList<string> Processes, IReadOnlyList<(string From, string To)> Links);
