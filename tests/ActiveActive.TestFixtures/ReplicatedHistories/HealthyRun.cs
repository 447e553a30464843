using ActiveActive.Drills.Histories;

namespace ActiveActive.Tests.ReplicatedHistories;

/// <summary>
/// Histories of two sites that do what they promise: add-wins sets by dots, counters, operations applied once, and answers that get lost.
/// </summary>
internal sealed class HealthyRun
{
    private const int Items = 12;
    private readonly Random _random;
    private readonly Dictionary<string, (HashSet<(int Dot, string Key, string Item)> Live, HashSet<int> Dead,
        Dictionary<string, Dictionary<int, long>> Sums, HashSet<(int Dot, string Key)> Seen)> _sites;
    private readonly HashSet<(string Site, string Operation)> _done = [];
    private int _now;

    public HealthyRun(int seed, int operations)
    {
        _random = new Random(seed);
        _sites = new[] { "a", "b" }.ToDictionary(
            s => s, _ => (new HashSet<(int, string, string)>(), new HashSet<int>(), new Dictionary<string, Dictionary<int, long>>(),
                new HashSet<(int, string)>()));
        for (var i = 0; i < operations; i++) Step(i);
        Sync("a", "b");
        Sync("b", "a");
    }

    public List<ReplicatedOperation> History { get; } = [];

    /// <summary>What the store of a site, its gateways and its silos answer at rest.</summary>
    public IEnumerable<SiteAnswer> Answers(string site) =>
        from source in new[] { SiteAnswer.Store, "gateway-a", "gateway-b", $"{site}-1", $"{site}-2" }
        from answer in State(site).Sets.Select(
            s => new SiteAnswer(site, source, s.Key, [.. s.Value.Order(StringComparer.Ordinal)], null, VersionOf(site, s.Key)))
            .Concat(State(site).Counters.Select(c => new SiteAnswer(site, source, c.Key, null, c.Value, VersionOf(site, c.Key))))
        select answer;

    public SiteState State(string site) => new(site,
        Enumerable.Range(0, 3).ToDictionary(
            k => $"set/{k}", k => (IReadOnlySet<string>)_sites[site].Live.Where(e => e.Key == $"set/{k}").Select(e => e.Item).ToHashSet()),
        Enumerable.Range(0, 3).ToDictionary(
            k => $"counter/{k}", k => _sites[site].Sums.GetValueOrDefault($"counter/{k}")?.Values.Sum() ?? 0),
        new Dictionary<string, string>());

    private void Step(int number)
    {
        if (_random.Next(6) == 0) Sync("a", "b");
        if (_random.Next(6) == 0) Sync("b", "a");
        var kind = (ReplicatedAction)_random.Next(5);
        var operation = new ReplicatedOperation
        {
            Client = "c", Site = _random.Next(2) == 0 ? "a" : "b",
            Key = kind is ReplicatedAction.AddNumber or ReplicatedAction.ReadNumber
            ? $"counter/{_random.Next(3)}" : $"set/{_random.Next(3)}", Action = kind,
            Item = kind is ReplicatedAction.AddItem or ReplicatedAction.RemoveItem ? $"item/{_random.Next(Items)}" : null,
            Delta = kind == ReplicatedAction.AddNumber ? _random.Next(-5, 9) : 0,
            Operation = kind is ReplicatedAction.ReadSet or ReplicatedAction.ReadNumber ? null : $"op/{number}",
            Outcome = RecordedOutcome.Applied, InvokedAt = 0, ReturnedAt = 0,
        };
        var attempts = 1;
        do Attempt(operation);
        while (operation.Operation is not null && attempts++ < 4 && _random.Next(4) == 0);
    }

    private void Attempt(ReplicatedOperation operation)
    {
        var outcome = operation.IsRead ? RecordedOutcome.Applied : (RecordedOutcome)_random.Next(3);
        var takesEffect = outcome == RecordedOutcome.Applied || (outcome == RecordedOutcome.Unknown && _random.Next(2) == 0);
        var invoked = _now++;
        IReadOnlyList<string>? items = operation.Action == ReplicatedAction.ReadSet
            ? [.. _sites[operation.Site].Live.Where(e => e.Key == operation.Key).Select(e => e.Item).Distinct()]
            : null;
        long? number = operation.Action == ReplicatedAction.ReadNumber ? SumsOf(operation.Site, operation.Key).Values.Sum() : null;
        if (takesEffect && !operation.IsRead && _done.Add((operation.Site, operation.Operation!))) TakeEffect(operation);
        long? version = outcome == RecordedOutcome.Applied ? VersionOf(operation.Site, operation.Key) : null;
        var silo = operation.IsRead && _random.Next(2) == 0 ? $"{operation.Site}-1" : null;
        History.Add(operation with
        {
            Outcome = outcome,
            Items = items,
            Number = number,
            Version = version,
            Silo = silo,
            InvokedAt = invoked,
            ReturnedAt = _now++
        });
    }

    private void TakeEffect(ReplicatedOperation operation)
    {
        var site = _sites[operation.Site];
        var dot = _now;
        site.Seen.Add((dot, operation.Key));
        if (operation.Action == ReplicatedAction.AddItem) site.Live.Add((dot, operation.Key, operation.Item!));
        else if (operation.Action == ReplicatedAction.AddNumber) SumsOf(operation.Site, operation.Key)[dot] = operation.Delta;
        else
            foreach (var seen in site.Live.Where(e => e.Key == operation.Key && e.Item == operation.Item).ToArray())
            {
                site.Live.Remove(seen);
                site.Dead.Add(seen.Dot);
            }
    }

    private long VersionOf(string site, string key) => _sites[site].Seen.Count(s => s.Key == key);

    private Dictionary<int, long> SumsOf(string site, string key)
    {
        if (!_sites[site].Sums.TryGetValue(key, out var sums)) _sites[site].Sums[key] = sums = [];
        return sums;
    }

    private void Sync(string from, string to)
    {
        _sites[to].Seen.UnionWith(_sites[from].Seen);
        _sites[to].Dead.UnionWith(_sites[from].Dead);
        _sites[to].Live.UnionWith(_sites[from].Live);
        _sites[to].Live.RemoveWhere(e => _sites[to].Dead.Contains(e.Dot));
        foreach (var (key, sums) in _sites[from].Sums)
            foreach (var (dot, delta) in sums) SumsOf(to, key)[dot] = delta;
    }
}
