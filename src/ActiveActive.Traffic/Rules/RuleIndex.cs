using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Net;
using System.Text;
using Orleans.Runtime;

namespace ActiveActive.Traffic;

/// <summary>
/// Finds the first rule of a policy that a call matches. Each rule is indexed by one of its conditions, so a call checks only those that
/// may concern it. Allocates nothing and takes no lock. Immutable.
/// </summary>
internal sealed class RuleIndex : IEnumerable<CompiledRule>
{
    private readonly CompiledRule[] _rules;
    private readonly RuleList _anywhere;
    private readonly FrozenDictionary<GrainType, RuleList> _byGrain;
    private readonly (Func<ICaller, string?> Read, FrozenDictionary<string, RuleList> ByValue)[] _byFact;

    private RuleIndex(CompiledRule[] rules)
    {
        _rules = rules;
        var numbered = rules.Select((rule, number) => (Rule: rule, Number: number, Fact: rule.Anchor)).ToArray();
        _byFact = [.. numbered.Where(r => r.Fact is not null).GroupBy(r => r.Fact!.Value.Name, StringComparer.OrdinalIgnoreCase)
            .Select(named => (named.First().Fact!.Value.Read,
                named.GroupBy(r => r.Fact!.Value.Value, StringComparer.OrdinalIgnoreCase)
                    .ToFrozenDictionary(g => g.Key, g => new RuleList(rules, g.Select(r => r.Number)), StringComparer.OrdinalIgnoreCase)))];
        _byGrain = numbered.Where(r => r.Fact is null && r.Rule.Grain is not null).GroupBy(r => r.Rule.Grain!.Value)
            .ToFrozenDictionary(g => g.Key, g => new RuleList(rules, g.Select(r => r.Number)));
        _anywhere = new RuleList(rules, numbered.Where(r => r.Fact is null && r.Rule.Grain is null).Select(r => r.Number));
    }

    public int Count => _rules.Length;

    public CompiledRule this[int number] => _rules[number];

    public static RuleIndex Of(ImmutableArray<TrafficRule> rules, IReadOnlyList<SiteId> sites) =>
        new([.. rules.Select(rule => new CompiledRule(rule, sites))]);

    /// <inheritdoc/>
    public IEnumerator<CompiledRule> GetEnumerator() => _rules.AsEnumerable().GetEnumerator();

    /// <inheritdoc/>
    System.Collections.IEnumerator System.Collections.IEnumerable.GetEnumerator() => GetEnumerator();

    /// <summary>Number of the first rule that the call matches; -1 when there is none.</summary>
    public int Find(GrainId grain, bool isWrite, ICaller? caller)
    {
        var call = new RuledCall(grain, isWrite, caller);
        var first = _anywhere.First(call, int.MaxValue);
        if (_byGrain.TryGetValue(grain.Type, out var ofGrain)) first = ofGrain.First(call, first);
        if (caller is not null)
            foreach (var (read, byValue) in _byFact)
                if (read(caller) is { } value && byValue.TryGetValue(value, out var ofValue)) first = ofValue.First(call, first);
        return first == int.MaxValue ? -1 : first;
    }

    /// <summary>An ordered list of rules, with their key ranges stored side by side: one grain type may have a thousand ranges.</summary>
    private sealed class RuleList
    {
        private readonly (ulong Least, ulong Most)[] _keys;
        private readonly CompiledRule[] _rules;
        private readonly int[] _numbers;

        public RuleList(CompiledRule[] rules, IEnumerable<int> numbers)
        {
            _numbers = [.. numbers.Order()];
            _rules = [.. _numbers.Select(n => rules[n])];
            _keys = [.. _rules.Select(r => r.KeyHeads)];
        }

        /// <summary>The first match, if it precedes a given rule.</summary>
        public int First(in RuledCall call, int before)
        {
            for (var i = 0; i < _keys.Length && _numbers[i] < before; i++)
                if (call.KeyHead >= _keys[i].Least && call.KeyHead <= _keys[i].Most && _rules[i].Miss(call) is null) return _numbers[i];
            return before;
        }
    }
}

/// <summary>
/// A policy's rules as applied to calls. A shift's share takes precedence over rules that only route calls, but not over rules that forbid
/// a site or writes. Immutable.
/// </summary>
internal sealed class RuleBook(ImmutableArray<TrafficRule> rules, IReadOnlyList<SiteId> sites)
{
    private readonly RuleIndex _shifts = RuleIndex.Of([.. rules.Where(r => r.IsOfAShift)], sites);
    private readonly RuleIndex _others = RuleIndex.Of([.. rules.Where(r => !r.IsOfAShift)], sites);

    /// <summary>All of them, in evaluation order.</summary>
    public IEnumerable<CompiledRule> All => _shifts.Concat(_others);

    /// <summary>The rule that decides a call; null if none does.</summary>
    public CompiledRule? Find(GrainId grain, bool isWrite, ICaller? caller)
    {
        var other = _others.Count > 0 && _others.Find(grain, isWrite, caller) is >= 0 and var number ? _others[number] : null;
        if (_shifts.Count == 0 || other is { Rule: { ForbidsWrites: true } or { Only: true } }) return other;
        return _shifts.Find(grain, isWrite, caller) is >= 0 and var shift ? _shifts[shift] : other;
    }
}

/// <summary>A call as rules see it.</summary>
internal readonly record struct RuledCall
{
    public RuledCall(GrainId grain, bool isWrite, ICaller? caller)
    {
        (Grain, IsWrite, Caller) = (grain, isWrite, caller);
        KeyHead = HeadOf(grain.Key.AsSpan());
        // Different digits than shares and overflow use: a tenth of the keys must be a tenth of each site's keys.
        Percent = (int)(grain.GetUniformHashCode() / 1_000_000 % 100);
    }

    public GrainId Grain { get; }

    public bool IsWrite { get; }

    public ICaller? Caller { get; }

    /// <summary>The key's percentile bucket.</summary>
    public int Percent { get; }

    /// <summary>The key's first eight bytes, which order keys unless they share this prefix.</summary>
    public ulong KeyHead { get; }

    public static ulong HeadOf(ReadOnlySpan<byte> key)
    {
        Span<byte> head = stackalloc byte[sizeof(ulong)];
        head.Clear();
        key[..Math.Min(key.Length, head.Length)].CopyTo(head);
        return System.Buffers.Binary.BinaryPrimitives.ReadUInt64BigEndian(head);
    }
}

/// <summary>One rule, compiled for matching. Immutable.</summary>
internal sealed class CompiledRule
{
    private readonly RuleMatch _match;
    private readonly byte[] _keyFrom;
    private readonly byte[]? _keyTo;
    private readonly string[]? _route;
    private readonly (string Name, string Value)[] _headers;
    private readonly (string Type, string Value)[] _claims;
    private readonly IPNetwork[] _networks;

    public CompiledRule(TrafficRule rule, IReadOnlyList<SiteId> sites)
    {
        (Rule, _match) = (rule, rule.Match);
        _keyFrom = Encoding.UTF8.GetBytes(_match.KeyFrom ?? string.Empty);
        _keyTo = _match.KeyTo is { } to ? Encoding.UTF8.GetBytes(to) : null;
        _route = _match.Route?.Split('/', StringSplitOptions.RemoveEmptyEntries);
        _headers = [.. _match.Headers.Select(h => (h.Key, h.Value))];
        _claims = [.. _match.Claims.Select(c => (c.Key, c.Value))];
        _networks = [.. _match.Networks];
        Grain = _match.Grain is { } grain ? GrainType.Create(grain) : null;
        Site = rule.Site.IsNone ? -1 : IndexOf(sites, rule.Site);
        Slots = rule.Shares.IsEmpty ? null : RouteTable.Slots([.. sites.Select(s => rule.Shares.GetValueOrDefault(s))]);
        KeyHeads = (RuledCall.HeadOf(_keyFrom), _keyTo is null ? ulong.MaxValue : RuledCall.HeadOf(_keyTo));
    }

    public TrafficRule Rule { get; }

    /// <summary>The grain type it matches; null for any.</summary>
    public GrainType? Grain { get; }

    /// <summary>Index of the site it sends calls to; -1 if it splits or forbids them.</summary>
    public int Site { get; }

    /// <summary>The site for each hash slot; null if the rule does not split calls.</summary>
    public int[]? Slots { get; }

    /// <summary>The range of the first bytes of the keys it matches.</summary>
    public (ulong Least, ulong Most) KeyHeads { get; }

    /// <summary>A caller condition to index the rule by; null if it has none.</summary>
    public (string Name, string Value, Func<ICaller, string?> Read)? Anchor
    {
        get
        {
            if (_match.Tenant is { } tenant) return ("tenant", tenant, static caller => caller.Tenant);
            if (_headers is [var header, ..]) return ($"header {header.Name}", header.Value, caller => caller.Header(header.Name));
            if (_claims is [var claim, ..]) return ($"claim {claim.Type}", claim.Value, caller => caller.Claim(claim.Type));
            return null;
        }
    }

    /// <summary>The first condition that a call does not meet, by its name in the policy; null when it matches.</summary>
    public string? Miss(in RuledCall call)
    {
        if (Rule.ForbidsWrites && !call.IsWrite) return "writes";
        if (call.Percent < _match.PercentFrom || call.Percent >= _match.PercentTo) return "percent";
        if (Grain is { } grain && call.Grain.Type != grain) return "grain";
        var key = call.Grain.Key.AsSpan();
        if (key.SequenceCompareTo(_keyFrom) < 0 || (_keyTo is not null && key.SequenceCompareTo(_keyTo) >= 0)) return "key";
        if (_match.Tenant is not null && !Same(call.Caller?.Tenant, _match.Tenant)) return "tenant";
        foreach (var (name, value) in _headers)
            if (!Same(call.Caller?.Header(name), value)) return $"header {name}";
        foreach (var (type, value) in _claims)
            if (!Same(call.Caller?.Claim(type), value)) return $"claim {type}";
        if (_route is not null && !IsBelow(call.Caller?.Route, _route)) return "route";
        return _networks.Length == 0 || IsIn(call.Caller?.Address, _networks) ? null : "networks";
    }

    private static bool Same(string? one, string other) => string.Equals(one, other, StringComparison.OrdinalIgnoreCase);

    private static bool IsIn(IPAddress? address, IPNetwork[] networks)
    {
        if (address is null) return false;
        foreach (var network in networks)
            if (network.Contains(address)) return true;
        return false;
    }

    private static bool IsBelow(ReadOnlySpan<char> path, string[] parts)
    {
        foreach (var part in parts)
        {
            path = path.TrimStart('/');
            if (path.IsEmpty) return false;
            var end = path.IndexOf('/');
            var own = end < 0 ? path : path[..end];
            if (part != "*" && !own.Equals(part, StringComparison.OrdinalIgnoreCase)) return false;
            path = path[own.Length..];
        }

        return true;
    }

    private static int IndexOf(IReadOnlyList<SiteId> sites, SiteId site)
    {
        for (var i = 0; i < sites.Count; i++)
            if (sites[i] == site) return i;
        return -1;
    }
}
