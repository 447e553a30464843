using System.Globalization;
using ActiveActive.World;

namespace ActiveActive.Drills.Nemesis;

/// <summary>
/// Generates a fault schedule: a pure function of seed, length and targets. Kinds are drawn from a bag that is refilled when empty, so a
/// run of moderate length sees all of them; faults overlap as far as <see cref="FaultBudget"/> allows.
/// </summary>
public static class FaultSchedule
{
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ShortestGap = TimeSpan.FromMilliseconds(700);
    private static readonly TimeSpan LongestGap = TimeSpan.FromMilliseconds(3500);

    /// <summary>Shorter runs have no time for their targets to recover: recovery is awaited after the run.</summary>
    private static readonly TimeSpan LongRun = TimeSpan.FromSeconds(30);

    /// <summary>In shorter runs, waiting for a silent silo to be voted out would leave no room for the other kinds.</summary>
    private static readonly TimeSpan Campaign = TimeSpan.FromSeconds(90);

    private static readonly Recipe[] Recipes =
    [
        new(FaultArea.Silo, FaultKinds.Kill, 0, 0, 8),
        new(FaultArea.Silo, FaultKinds.Pause, 2, 12, 8) { MostInCampaign = 30 },
        new(FaultArea.Silo, FaultKinds.Stall, 2, 8, 8) { MostInCampaign = 30 },
        new(FaultArea.Gateway, FaultKinds.Kill, 0, 0, 5),
        new(FaultArea.Hub, FaultKinds.Kill, 0, 0, 4),
        new(FaultArea.Hub, FaultKinds.Pause, 1, 6, 2),
        new(FaultArea.Store, FaultKinds.Kill, 0, 0, 4),
        // Can last long enough that the other site serves callers better, and that it must be detected.
        new(FaultArea.Store, FaultKinds.Pause, 0.5, 15, 3) { Either = "useless store" },
        new(FaultArea.Link, FaultKinds.Cut, 2, 9, 2),
        new(FaultArea.Link, FaultKinds.Cut, 2, 9, 2) { OneWay = true },
        new(FaultArea.Link, FaultKinds.Delay, 3, 9, 1),
        new(FaultArea.Arbiter, FaultKinds.Kill, 0, 0, 4),
        new(FaultArea.Arbiter, FaultKinds.Pause, 2, 8, 2),
        new(FaultArea.Site, FaultKinds.Kill, 4, 9, 12),
        new(FaultArea.Disorder, FaultKinds.Disorder, 3, 9, 1),
        new(FaultArea.HubData, FaultKinds.Erase, 0, 0, 4),
        // Almost no other fault can run while a store recovers its data.
        new(FaultArea.StoreData, FaultKinds.Erase, 0, 0, 10) { Either = "store that lacks something" },
        new(FaultArea.StoreRole, DrillFaultKinds.Demote, 0.5, 2, 4) { Either = "store that lacks something" },
        new(FaultArea.SiloRow, FaultKinds.Pause, 2, 12, 12),
        new(FaultArea.SiloRestart, FaultKinds.Kill, 2, 12, 12),
        new(FaultArea.SiloRestart, DrillFaultKinds.Stop, 2, 12, 12),
        new(FaultArea.StoreFull, FaultKinds.Fill, 2, 15, 2) { Either = "useless store" },
        new(FaultArea.Activation, FaultKinds.Abort, 3, 9, 1) { Either = "unfit grains" },
        new(FaultArea.Activation, FaultKinds.Hold, 3, 9, 1) { Either = "unfit grains" },
    ];

    /// <summary>Generates it.</summary>
    /// <param name="seed">Determines the schedule: same arguments, same schedule.</param>
    /// <param name="length">The window in which faults start and end; at least 5 s.</param>
    /// <param name="targets">The available targets.</param>
    /// <param name="areas">The areas to target; null for all.</param>
    /// <returns>The faults in start order.</returns>
    public static IReadOnlyList<PlannedFault> Draw(
        int seed, TimeSpan length, NemesisTargets targets, IReadOnlyCollection<FaultArea>? areas = null)
    {
        ArgumentNullException.ThrowIfNull(targets);
        ArgumentOutOfRangeException.ThrowIfLessThan(length, TimeSpan.FromSeconds(5));
        var random = new Random(seed);
        var recipes = Recipes.Where(r => areas?.Contains(r.Area) ?? true).Where(r => r.TargetsIn(targets).Count > 0)
            .Select(r => length >= Campaign && r.MostInCampaign is { } most ? r with { Most = most } : r).ToArray();
        var planned = new List<PlannedFault>();
        var bag = new List<Recipe>();
        for (var at = Quiet; at < length && recipes.Length > 0; at += Between(random, ShortestGap, LongestGap))
        {
            if (bag.Count == 0) bag.AddRange(random.GetItemsOnce(recipes).DistinctBy(recipe => recipe.Either ?? (object)recipe));
            var standing = planned.Where(f => f.Ends + f.Recovery > at).ToArray();
            foreach (var recipe in bag)
            {
                // Plan for the target to recover before the end, where possible: recovery after that is just waiting.
                var left = length - at - (length < LongRun ? TimeSpan.Zero : TimeSpan.FromSeconds(recipe.Recovery));
                if (left < TimeSpan.FromSeconds(recipe.Least)) continue;
                var faults = recipe.At(planned.Count, at, left, random, targets);
                if (FaultBudget.Refusal(standing, faults[0]) is not null)
                {
                    // Some faults combine with almost nothing: unless the others are held back when one is due, it would starve.
                    if (recipe.Area is FaultArea.Site or FaultArea.StoreData or FaultArea.StoreRole && length >= LongRun) break;
                    continue;
                }

                planned.AddRange(faults);
                bag.Remove(recipe);
                break;
            }
        }

        return [.. planned.OrderBy(f => f.At).Select((fault, index) => fault with { Number = index + 1 })];
    }

    private static TimeSpan Between(Random random, TimeSpan least, TimeSpan most) => TimeSpan.FromMilliseconds(
        random.Next((int)least.TotalMilliseconds, (int)most.TotalMilliseconds + 1));

    private static T[] GetItemsOnce<T>(this Random random, T[] items)
    {
        T[] shuffled = [.. items];
        random.Shuffle(shuffled);
        return shuffled;
    }

    /// <summary>One kind of fault: its target area and its duration in seconds.</summary>
    private sealed record Recipe(FaultArea Area, string Kind, double Least, double Most, double Recovery)
    {
        private const int LeastDelay = 50;
        private const int MostDelay = 400;

        public bool OneWay { get; init; }

        public double? MostInCampaign { get; init; }

        /// <summary>Its effect: one of the recipes with that effect is enough per round. Null if no other has it.</summary>
        public string? Either { get; init; }

        public IReadOnlyList<(string Target, string Site)> TargetsIn(NemesisTargets targets) => Area switch
        {
            FaultArea.Silo =>
                Of(targets.Sites.Where(s => Kind == FaultKinds.Kill || s.Silos.Count >= NemesisTargets.FewestToFreeze), s => s.Silos),
            FaultArea.SiloRow or FaultArea.SiloRestart =>
                Of(targets.Sites.Where(s => s.Silos.Count >= NemesisTargets.FewestToFreeze), s => s.Silos),
            FaultArea.Gateway => Of(targets.Sites, s => s.Gateways),
            FaultArea.Hub or FaultArea.Disorder or FaultArea.HubData => Of(targets.Sites, s => s.Hubs),
            FaultArea.Store or FaultArea.StoreData => Of(targets.Sites, s => s.Stores),
            FaultArea.StoreRole or FaultArea.StoreFull => Of(targets.Sites, s => s.Demotable),
            FaultArea.Arbiter => targets.Arbiters,
            FaultArea.Site or FaultArea.Activation => [.. targets.Sites.Select(s => ($"site:{s.Site}", s.Site))],
            _ => [.. from one in targets.Sites from other in targets.Sites where one != other
                && (OneWay || string.CompareOrdinal(one.Site, other.Site) < 0)
                select ($"link:{one.Site}{(OneWay ? '>' : '-')}{other.Site}", "")],
        };

        /// <param name="row">The row's id, if it is a row.</param>
        /// <param name="at">When it begins.</param>
        /// <param name="left">The longest it may last from then.</param>
        /// <param name="random">Randomness.</param>
        /// <param name="targets">The available targets.</param>
        public PlannedFault[] At(int row, TimeSpan at, TimeSpan left, Random random, NemesisTargets targets)
        {
            var choices = TargetsIn(targets);
            var (target, site) = choices[random.Next(choices.Count)];
            if (Area == FaultArea.SiloRow) return Row(row, at, left, random, targets.Sites.First(s => s.Site == site));
            var lasts = Between(random, TimeSpan.FromSeconds(Least), TimeSpan.FromSeconds(Most));
            var delay = random.Next(LeastDelay, MostDelay + 1);
            var fault = Fault(
                at, Kind, target, site,
                lasts < left ? lasts : left) with
            { Delay = Kind == FaultKinds.Delay ? TimeSpan.FromMilliseconds(delay) : null };
            if (Area != FaultArea.SiloRestart) return [fault];

            // Starting takes a silo some seconds, stopping about one.
            var after = Kind == FaultKinds.Kill
                ? Between(random, TimeSpan.FromMilliseconds(300), TimeSpan.FromSeconds(6))
                : Between(random, TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(1.5));
            if (after > left / 2) after = left / 2;
            return
            [
                fault with { Lasts = TimeSpan.Zero, Row = row },
                fault with { At = at + after, Kind = FaultKinds.Pause, Lasts = lasts < left - after ? lasts : left - after, Row = row },
            ];
        }

        private PlannedFault[] Row(int row, TimeSpan at, TimeSpan left, Random random, NemesisSite site)
        {
            var faults = new List<PlannedFault>();
            var end = at + left;
            foreach (var silo in random.GetItemsOnce([.. site.Silos]).Take(random.Next(2, site.Silos.Count + 1)))
            {
                if (at > end) break;
                var isKilled = random.Next(3) == 0;
                var lasts = Between(random, TimeSpan.FromSeconds(Least), TimeSpan.FromSeconds(Most));
                if (lasts > end - at) lasts = end - at;
                // A pause that short is no fault.
                isKilled |= lasts < TimeSpan.FromSeconds(1);
                faults.Add(Fault(
                    at, isKilled ? FaultKinds.Kill : Kind, silo, site.Site, isKilled ? TimeSpan.Zero : lasts) with
                { Row = row });
                at += faults[^1].Lasts + Between(random, TimeSpan.FromMilliseconds(200), TimeSpan.FromMilliseconds(2500));
            }

            return [.. faults];
        }

        private PlannedFault Fault(TimeSpan at, string kind, string target, string site, TimeSpan lasts) => new()
        {
            Number = 0, At = at, Area = Area, Kind = kind, Target = target, Site = site, Lasts = lasts,
            Recovery = TimeSpan.FromSeconds(Recovery),
        };

        private static IReadOnlyList<(string Target, string Site)> Of(
            IEnumerable<NemesisSite> sites, Func<NemesisSite, IReadOnlyList<string>> names) =>
            [.. from site in sites from name in names(site) select (name, site.Site)];
    }
}

/// <summary>The part of a world that a fault targets.</summary>
public enum FaultArea
{
    /// <summary>One silo: killed, paused, or cut off from the others of its cluster.</summary>
    Silo = 0,

    /// <summary>A gateway, killed.</summary>
    Gateway = 1,

    /// <summary>The event log of a site: killed or paused.</summary>
    Hub = 2,

    /// <summary>The store of a site: killed or paused. It is durable, so it restarts with everything it acknowledged.</summary>
    Store = 3,

    /// <summary>The site link: cut in one or both directions, or delayed.</summary>
    Link = 4,

    /// <summary>A member of the arbiter: killed or paused.</summary>
    Arbiter = 5,

    /// <summary>All processes of a site, killed and kept down for a while.</summary>
    Site = 6,

    /// <summary>Event order: events a hub has delivered are redelivered, several times and shuffled.</summary>
    Disorder = 7,

    /// <summary>A hub's data: erased. Undelivered events are lost, but not the states they describe.</summary>
    HubData = 8,

    /// <summary>
    /// A store's data: erased. The other site's store must have all of it, and is the only copy until this one is refilled.
    /// </summary>
    StoreData = 9,

    /// <summary>Several silos of one site, killed or paused in a row: none is back before the next goes down.</summary>
    SiloRow = 10,

    /// <summary>A silo that is paused while it starts, or while it stops.</summary>
    SiloRestart = 11,

    /// <summary>A store's role: it is demoted to a replica for a while and then promoted, as in a failover within the site.</summary>
    StoreRole = 12,

    /// <summary>A store's memory: it rejects commands that need more, and serves all others.</summary>
    StoreFull = 13,

    /// <summary>The activations of some grains in one site: they fail or hang.</summary>
    Activation = 14,
}

/// <summary>
/// Fault kinds that a local world supports besides <see cref="World.FaultKinds"/>; of no use to operators. Never renamed.
/// </summary>
public static class DrillFaultKinds
{
    /// <summary>The process is stopped gracefully, as in a planned restart, and restarted once it exits.</summary>
    public const string Stop = "stop";

    /// <summary>
    /// The store is a replica, which rejects writes, until the fault ends; then it is promoted. It keeps all data but cannot prove that: a
    /// promoted replica must be assumed to lack its master's last acknowledged writes. Redis only.
    /// </summary>
    public const string Demote = "demote";

    /// <summary>Key suffix of the grains targeted by <see cref="FaultKinds.Abort"/> and <see cref="FaultKinds.Hold"/>.</summary>
    internal const string UnfitKeys = "-1";
}

/// <summary>One fault of a schedule.</summary>
public sealed record PlannedFault
{
    /// <summary>Its place in the schedule, from 1.</summary>
    public required int Number { get; init; }

    /// <summary>When it starts, relative to the start of the run.</summary>
    public required TimeSpan At { get; init; }

    /// <summary>What it targets.</summary>
    public required FaultArea Area { get; init; }

    /// <summary>One of <see cref="World.FaultKinds"/>.</summary>
    public required string Kind { get; init; }

    /// <summary>As in <see cref="World.FaultRequest.Target"/>.</summary>
    public required string Target { get; init; }

    /// <summary>The affected site; empty for the link and for the arbiter's witness.</summary>
    public required string Site { get; init; }

    /// <summary>How long it lasts; zero for the kill of a process, which is replaced at once.</summary>
    public required TimeSpan Lasts { get; init; }

    /// <summary>The link's added delay; null for everything else.</summary>
    public TimeSpan? Delay { get; init; }

    /// <summary>The target's expected recovery time. A plan counts it as affected until then.</summary>
    public required TimeSpan Recovery { get; init; }

    /// <summary>
    /// The row of faults it belongs to: they are injected all or none, and do not hold each other back. Null for a standalone fault.
    /// </summary>
    public int? Row { get; init; }

    /// <summary>When it ends.</summary>
    public TimeSpan Ends => At + Lasts;

    /// <inheritdoc/>
    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"#{Number} {Kind} {Target}{(Lasts > TimeSpan.Zero ? $" for {Lasts.TotalSeconds:0.0} s" : "")}"
        + $"{(Delay is { } late ? $" by {late.TotalMilliseconds:0} ms" : "")}");
}

/// <summary>What a nemesis may target.</summary>
/// <param name="Sites">The sites; two of them.</param>
/// <param name="Arbiters">Members of the arbiter with their sites; the witness has the empty one.</param>
public sealed record NemesisTargets(IReadOnlyList<NemesisSite> Sites, IReadOnlyList<(string Name, string Site)> Arbiters)
{
    /// <summary>Minimum silos in a site for one to be frozen: with two, neither can tell which of them is cut off.</summary>
    public const int FewestToFreeze = 3;
}

/// <summary>The processes of one site that a nemesis may target individually.</summary>
/// <param name="Site">The site.</param>
/// <param name="Silos">Its silos.</param>
/// <param name="Gateways">Its gateways.</param>
/// <param name="Stores">Its stores.</param>
/// <param name="Hubs">Its hubs.</param>
public sealed record NemesisSite(
    string Site, IReadOnlyList<string> Silos, IReadOnlyList<string> Gateways, IReadOnlyList<string> Stores, IReadOnlyList<string> Hubs)
{
    /// <summary>The stores that can be temporarily demoted or made full.</summary>
    public IReadOnlyList<string> Demotable { get; init; } = [];
}
