using System.Collections.Immutable;
using System.Net;
using ActiveActive.Gateway.Dns;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Operations;
using ActiveActive.Traffic;

namespace ActiveActive.Tests.Dns;

/// <summary>DNS answers follow the same routing snapshot as calls.</summary>
public sealed class DnsAnswerTests
{
    private static readonly SiteId A = SiteId.Parse("a");
    private static readonly SiteId B = SiteId.Parse("b");
    private static readonly IPNetwork Anybody = IPNetwork.Parse("198.51.100.0/24");

    private static readonly DnsAnswers Answers = new(new DnsSettings(
        new Listener(IPAddress.Loopback, 0), "shop.example.",
        [new("ns1.example.", []), new("ns2.shop.example.", [IPAddress.Parse("192.0.2.53"), IPAddress.Parse("2001:db8::53")])],
        TimeSpan.FromSeconds(5),
        new Dictionary<SiteId, IPAddress[]>
        {
            [A] = [IPAddress.Parse("192.0.2.1"), IPAddress.Parse("192.0.2.2"), IPAddress.Parse("2001:db8::a")],
            [B] = [IPAddress.Parse("203.0.113.1")],
        }));

    [Theory]
    [InlineData("up up", "", "192.0.2.1 192.0.2.2")]
    [InlineData("down up", "", "203.0.113.1")]
    [InlineData("up up", "a", "203.0.113.1")]
    [InlineData("down down", "", "192.0.2.1 192.0.2.2")] // probes may be wrong: never nothing
    public void Name_ByHealthAndDrain_LeadsToASiteThatServes(string health, string drained, string expected)
    {
        var policy = TrafficPolicy.Initial with { Drained = drained.Length == 0 ? [] : [SiteId.Parse(drained)] };

        Assert.Equal(expected, Ask(policy, "A", Anybody, health));
    }

    [Fact]
    public void Name_ForANetworkWithARule_LeadsWhereTheRuleSays()
    {
        var rule = new TrafficRule { Name = "office", Match = new() { Networks = [IPNetwork.Parse("10.0.0.0/8")] }, Site = B };
        var policy = TrafficPolicy.Initial with { Rules = [rule] };

        Assert.Equal("203.0.113.1", Ask(policy, "A", IPNetwork.Parse("10.1.2.0/24")));
        Assert.Equal("192.0.2.1 192.0.2.2", Ask(policy, "A", Anybody));
    }

    [Fact]
    public void Name_WithWeights_IsSharedOutByNetworkAndStaysSo()
    {
        var policy = TrafficPolicy.Initial with { Weights = ImmutableSortedDictionary<SiteId, int>.Empty.Add(A, 3).Add(B, 1) };
        string[] answers =
            [.. Enumerable.Range(0, 400).Select(i => Ask(policy, "A", new IPNetwork(IPAddress.Parse($"10.{i / 256}.{i % 256}.0"), 24)))];

        Assert.InRange(answers.Count(a => a == "203.0.113.1"), 60, 140);
        Assert.Equal(answers[7], Ask(policy, "A", IPNetwork.Parse("10.0.7.0/24")));
    }

    [Fact]
    public void Name_OfAnotherFamilyOrZone_IsAnsweredWithWhatThereIs()
    {
        Assert.Equal("2001:db8::a", Ask(TrafficPolicy.Initial, "AAAA", Anybody, "down up")); // b has none
        Assert.Equal("ns1.example. ns2.shop.example.", Ask(TrafficPolicy.Initial, "NS", Anybody));
        Assert.Equal("", Ask(TrafficPolicy.Initial, "MX", Anybody));
        Assert.Null(Answers.Of(Snapshot(TrafficPolicy.Initial, "up up"), "other.example.", "A", Anybody));
        Assert.Equal(6, Answers.Of(Snapshot(TrafficPolicy.Initial, "up up"), "Shop.Example", "ANY", Anybody)!.Count);
    }

    /// <summary>A resolver looks for it here, and nowhere else.</summary>
    [Theory]
    [InlineData("A", "192.0.2.53")]
    [InlineData("AAAA", "2001:db8::53")]
    [InlineData("ANY", "192.0.2.53 2001:db8::53")]
    [InlineData("SOA", "")]
    public void NameServer_InsideTheZone_HasItsAddress(string type, string expected)
    {
        var records = Answers.Of(Snapshot(TrafficPolicy.Initial, "down down"), "Ns2.Shop.Example.", type, Anybody)!;

        Assert.Equal(expected, string.Join(' ', records.Select(r => r.Content)));
        Assert.All(records, record => Assert.Equal("ns2.shop.example.", record.Qname));
    }

    [Theory]
    [InlineData("ns.shop.example", "ns.shop.example.=192.0.2.1,203.0.113.1")] // beside the gateways, as docker-compose.yml has them
    [InlineData("ns1.shop.example 192.0.2.9 2001:db8::9, ns2.shop.example 203.0.113.9",
        "ns1.shop.example.=192.0.2.9,2001:db8::9 ns2.shop.example.=203.0.113.9")]
    [InlineData("ns1.example,ns2.example", "ns1.example.= ns2.example.=")]
    [InlineData("ns1.example 192.0.2.9", "Dns:NameServer = 'ns1.example 192.0.2.9': is outside the zone shop.example.")]
    [InlineData("ns1.shop.example here", "Dns:NameServer = 'ns1.shop.example here': a name and its addresses")]
    public void Settings_OfTheNameServers_AreReadOrRefused(string text, string expected)
    {
        var (options, problems) = (new DnsOptions { Url = "http://127.0.0.1:8053", Zone = "shop.example", NameServer = text },
            new ConfigurationProblems());
        (options.Addresses["a"], options.Addresses["b"]) = ("192.0.2.1", "203.0.113.1");

        var read = DnsSettings.Read(options, null, problems);

        Assert.StartsWith(expected, read is null ? Assert.Single(problems.All).ToString()
            : string.Join(' ', read.NameServers.Select(s => $"{s.Name}={string.Join(',', s.Addresses)}")), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("192.0.2.77/24", "192.0.2.0/24")]
    [InlineData("192.0.2.77", "192.0.2.77/32")]
    [InlineData("2001:db8:1:2::3/56", "2001:db8:1::/56")]
    [InlineData("nobody", "0.0.0.0/0")]
    [InlineData(null, "0.0.0.0/0")]
    public void Client_AsTheNameServerNamesIt_IsANetwork(string? text, string expected) =>
        Assert.Equal(expected, ClientNetwork.Read(text).ToString());

    private static string Ask(TrafficPolicy policy, string type, IPNetwork client, string health = "up up") =>
        string.Join(' ', Answers.Of(Snapshot(policy, health), "shop.example.", type, client)!.Select(r => r.Content));

    private static TrafficSnapshot Snapshot(TrafficPolicy policy, string health) =>
        new(1, policy, [A, B], 0, [.. health.Split(' ').Select(h => Enum.Parse<SiteHealth>(h, ignoreCase: true))]);
}
