using System.Collections.Immutable;
using System.Net;
using ActiveActive.Traffic;
using Orleans.Runtime;

namespace ActiveActive.Tests.Traffic;

/// <summary>Which calls a rule matches, its effect, and which rules are refused.</summary>
public sealed class TrafficRuleTests
{
    private static readonly SiteId A = SiteId.Parse("a");
    private static readonly SiteId B = SiteId.Parse("b");
    private static readonly GrainId Ann = GrainId.Create("shop.cart", "ann");

    private static readonly Caller Shopper = new()
    {
        Route = "/shop/carts/ann/items", Tenant = "acme", Address = IPAddress.Parse("10.1.2.3"),
        Headers = ImmutableDictionary.Create<string, string>(StringComparer.OrdinalIgnoreCase).Add("Plan", "gold"),
        Claims = ImmutableDictionary.Create<string, string>(StringComparer.OrdinalIgnoreCase).Add("role", "admin"),
    };

    public static TheoryData<string, RuleMatch, bool> Matches => new()
    {
        { "nothing asked", new(), true },
        { "route above", new() { Route = "/shop/carts" }, true },
        { "route with any part", new() { Route = "/Shop/*/ann/" }, true },
        { "route beside", new() { Route = "/shop/cart" }, false },
        { "route below", new() { Route = "/shop/carts/ann/items/tea" }, false },
        { "grain", new() { Grain = "shop.cart" }, true },
        { "other grain", new() { Grain = "shop.product" }, false },
        { "keys around", new() { KeyFrom = "a", KeyTo = "b" }, true },
        { "keys from it on", new() { KeyFrom = "ann" }, true },
        { "keys before it", new() { KeyTo = "ann" }, false },
        { "keys that begin alike", new() { KeyFrom = "anna" }, false },
        { "tenant in other case", new() { Tenant = "ACME" }, true },
        { "other tenant", new() { Tenant = "umbrella" }, false },
        { "header", new() { Headers = Pair("plan", "Gold") }, true },
        { "header with another value", new() { Headers = Pair("plan", "tin") }, false },
        { "claim", new() { Claims = Pair("role", "admin") }, true },
        { "claim that is not there", new() { Claims = Pair("scope", "x") }, false },
        { "network", new() { Networks = [IPNetwork.Parse("192.0.2.0/24"), IPNetwork.Parse("10.1.0.0/16")] }, true },
        { "other network", new() { Networks = [IPNetwork.Parse("10.2.0.0/16")] }, false },
        { "one of two conditions", new() { Grain = "shop.cart", Tenant = "umbrella" }, false },
    };

    [Theory, MemberData(nameof(Matches))]
    public void Rule_ByCondition_SendsTheCallOrLeavesIt(string what, RuleMatch match, bool isMatch)
    {
        var snapshot = Snapshot(new TrafficRule { Name = "x", Match = match, Site = B });

        var order = snapshot.OrderFor(Ann, isWrite: false, new RouteWish { Caller = Shopper });

        Assert.True(isMatch == (order[0] == B), what);
        Assert.Equal(2, order.Count); // another site takes it when the first is away
    }

    [Fact]
    public void Rules_SeveralMatch_TheFirstDecidesWhereverItStands()
    {
        var snapshot = Snapshot(
            new TrafficRule { Name = "other tenant", Match = new() { Tenant = "umbrella" }, Site = A },
            new TrafficRule { Name = "grain", Match = new() { Grain = "shop.cart" }, Site = B },
            new TrafficRule { Name = "tenant", Match = new() { Tenant = "acme" }, Site = A },
            new TrafficRule { Name = "all", Site = A });

        Assert.Equal(B, snapshot.OrderFor(Ann, isWrite: false, new RouteWish { Caller = Shopper })[0]);
        Assert.Equal(A, snapshot.OrderFor(GrainId.Create("shop.product", "tea"), isWrite: false, new RouteWish { Caller = Shopper })[0]);
    }

    [Fact]
    public void Rule_OnlyOneSite_NamesNoOther() =>
        Assert.Equal([B], Snapshot(new TrafficRule { Name = "x", Site = B, Only = true }).OrderFor(Ann, isWrite: true));

    [Fact]
    public void Rule_ThatForbidsWrites_LeavesReadsToTheRulesBehindIt()
    {
        var snapshot = Snapshot(new TrafficRule { Name = "freeze", ForbidsWrites = true }, new TrafficRule { Name = "x", Site = B });

        Assert.Empty(snapshot.OrderFor(Ann, isWrite: true));
        Assert.Equal(B, snapshot.OrderFor(Ann, isWrite: false)[0]);
    }

    /// <summary>A share that grows keeps the keys it had.</summary>
    [Fact]
    public void Share_Growing_OnlyAddsKeys()
    {
        HashSet<int> Keys(int percent) => [.. Enumerable.Range(0, 2000).Where(i => Snapshot(
            new TrafficRule { Name = "x", Site = B, Match = new() { PercentTo = percent } })
            .OrderFor(GrainId.Create("shop.cart", $"{i}"), isWrite: false)[0] == B)];

        var (few, many) = (Keys(10), Keys(50));

        Assert.Subset(many, few);
        Assert.InRange(few.Count, 140, 260);
        Assert.InRange(many.Count, 900, 1100);
    }

    /// <summary>The hot path: with a thousand distinct rules, finding that none matches allocates nothing.</summary>
    [Fact]
    public void Decision_AmongAThousandRules_AllocatesNothing()
    {
        var snapshot = Snapshot([.. Enumerable.Range(0, 1000).Select(i => new TrafficRule
        {
            Name = $"r{i}", Site = B,
            Match = i % 2 == 0 ? new() { Tenant = $"t{i}" } : new() { Grain = "shop.cart", KeyFrom = $"x{i:d4}", KeyTo = $"x{i:d4}z" },
        })]);
        var wish = new RouteWish { Caller = Shopper };
        for (var i = 0; i < 100; i++) snapshot.Choose(-1, -1, Ann, isWrite: true, wish, out _);

        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var i = 0; i < 100; i++) snapshot.Choose(-1, -1, Ann, isWrite: true, wish, out _);

        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
    }

    public static TheoryData<TrafficRule, string, string> Wrong => new()
    {
        { new() { Name = "x" }, "rules[0]", "has 0 effects" },
        { new() { Name = "x", Site = B, ForbidsWrites = true }, "rules[0]", "has 2 effects" },
        { new() { Name = "a b", Site = B }, "rules[0].name", "without spaces" },
        { new() { Name = "x", Site = SiteId.Parse("c") }, "rules[0].site", "the sites are a, b" },
        { new() { Name = "x", ForbidsWrites = true, Only = true }, "rules[0].only", "without a site" },
        { new() { Name = "x", Site = B, Match = new() { KeyFrom = "b", KeyTo = "a" } }, "rules[0].match.keyTo", "is empty" },
        { new() { Name = "x", Site = B, Match = new() { PercentFrom = 5, PercentTo = 5 } },
          "rules[0].match.percentTo", "not a valid range" },
        { new() { Name = "x", Site = B, Match = new() { Route = "shop" } }, "rules[0].match.route", "begins with '/'" },
    };

    [Theory, MemberData(nameof(Wrong))]
    public void Rule_ThatCannotWork_IsRefusedWithItsField(TrafficRule rule, string field, string text)
    {
        var problem = (TrafficPolicy.Initial with { Rules = [rule] }).FindProblem([A, B])!;

        Assert.Equal(field, problem.Field);
        Assert.Contains(text, problem.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Drain_ThatWouldLeaveATenantWithoutASite_IsRefused()
    {
        var rule = new TrafficRule { Name = "acme-in-b", Match = new() { Tenant = "acme" }, Site = B, Only = true };

        var problem = (TrafficPolicy.Initial with { Rules = [rule], Drained = [B] }).FindProblem([A, B])!;

        Assert.Contains("its calls would have none", problem.Text, StringComparison.Ordinal);
    }

    private static ImmutableSortedDictionary<string, string> Pair(string name, string value) =>
        ImmutableSortedDictionary.Create<string, string>(StringComparer.OrdinalIgnoreCase).Add(name, value);

    private static TrafficSnapshot Snapshot(params TrafficRule[] rules) =>
        new(1, TrafficPolicy.Initial with { Rules = [.. rules] }, [A, B], 0, [SiteHealth.Up, SiteHealth.Up]);
}
