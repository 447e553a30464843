using System.Text.Json;
using ActiveActive.Gateway.Admin.Traffic;
using ActiveActive.Gateway.Requests;
using ActiveActive.Traffic;

namespace ActiveActive.Tests.Gateway;

/// <summary>A rule is reported as never matching only if that is true.</summary>
public sealed class RuleWarningsTests
{
    [Theory]
    [InlineData("{}", """{"tenant":"t"}""", true)]
    [InlineData("""{"tenant":"t"}""", "{}", false)]
    [InlineData("""{"tenant":"t"}""", """{"tenant":"u"}""", false)]
    [InlineData("""{"route":"/shop/*"}""", """{"route":"/Shop/carts/ann"}""", true)]
    [InlineData("""{"route":"/shop/carts"}""", """{"route":"/shop/*"}""", false)]
    [InlineData("""{"route":"/shop/cart"}""", """{"route":"/shop/carts"}""", false)]
    [InlineData("""{"keyFrom":"a","keyTo":"m"}""", """{"key":"ann"}""", true)]
    [InlineData("""{"keyFrom":"a","keyTo":"m"}""", """{"keyFrom":"b"}""", false)]
    [InlineData("""{"keyFrom":"a"}""", """{"keyTo":"m"}""", false)]
    [InlineData("""{"percentTo":50}""", """{"percentFrom":10,"percentTo":50}""", true)]
    [InlineData("""{"percentTo":50}""", """{"percentTo":51}""", false)]
    [InlineData("""{"headers":{"Plan":"gold"}}""", """{"headers":{"plan":"GOLD","X":"y"}}""", true)]
    [InlineData("""{"claims":{"plan":"gold"}}""", """{"headers":{"plan":"gold"}}""", false)]
    [InlineData("""{"networks":["10.0.0.0/8"]}""", """{"networks":["10.1.0.0/16","10.2.3.4"]}""", true)]
    [InlineData("""{"networks":["10.0.0.0/16"]}""", """{"networks":["10.0.0.0/8"]}""", false)]
    [InlineData("""{"networks":["10.0.0.0/8"]}""", "{}", false)]
    public void Rule_BehindAnother_IsWarnedOfWhenNoCallIsLeft(string first, string second, bool isWarnedOf) => Assert.Equal(
        isWarnedOf ? ["rules[1]"] : [],
        Warnings($$"""{"name":"x","match":{{first}},"site":"a"},{"name":"y","match":{{second}},"site":"b"}"""));

    [Theory]
    [InlineData("""{"name":"x","forbid":"writes"},{"name":"y","site":"b"}""", null)]
    [InlineData("""{"name":"x","site":"b"},{"name":"y","forbid":"writes"}""", "rules[1]")]
    [InlineData(
        """{"name":"x","match":{"percentTo":9},"site":"a"},{"name":"y","match":{"percentFrom":9},"site":"b"},{"name":"z","site":"b"}""",
        "rules[2]")]
    [InlineData("""{"name":"x","match":{"route":"/shop/cart*"},"site":"b"}""", "rules[0].match.route")]
    [InlineData("""{"name":"x","match":{"route":"/shop/*/grün tee/a%2Fb/100%"},"site":"b"}""", null)]
    [InlineData("""{"name":"x","match":{"grain":"while.no.silo.is.known"},"site":"b"}""", null)]
    public void Rules_AsAWhole_AreWarnedOf(string rules, string? field) => Assert.Equal(field, Warnings(rules).SingleOrDefault());

    [Theory]
    [InlineData("""{"route":"/shop/products/{sku}"}""", "route")]
    [InlineData("""{"route":"/shop/products/:sku"}""", "route")]
    [InlineData("""{"route":"/shop/products/**"}""", "route")]
    [InlineData("""{"route":"/shop/products/gr%C3%BCn"}""", "route")]
    [InlineData("""{"route":"/shop/../products"}""", "route")]
    [InlineData("""{"route":"/shop/products "}""", "route")]
    [InlineData("""{"tenant":"acme "}""", "tenant")]
    [InlineData("""{"headers":{"Plan":" gold"}}""", "headers")]
    public void Rule_SpeltSoThatItNeverMatches_IsRefusedUnlessItIsInForce(string match, string condition)
    {
        var rules = Read($$"""{"name":"x","match":{{match}},"forbid":"writes"}""").Rules!.Value;

        var refused = Assert.Throws<InvalidRequestException>(() => RuleWarnings.RequireMatching(rules, [], new HashSet<string>()));

        Assert.Equal($"rules[0].match.{condition}", refused.Field);
        RuleWarnings.RequireMatching(rules, inForce: rules, new HashSet<string>());
    }

    /// <summary>Its number is what finds its line.</summary>
    [Fact]
    public void Rule_ThatIsRefusedDuringAShift_HasTheNumberOfItsFile()
    {
        SiteId[] sites = [SiteId.Parse("a"), SiteId.Parse("b")];
        var shifting = new TrafficPolicy { Rules = [new TrafficRule { Name = $"{TrafficShift.RulePrefix}b", Site = sites[1] }] };

        var refused = Assert.Throws<InvalidRequestException>(() => Read("""{"name":"x","site":"c"}""").Apply(shifting, sites));

        Assert.Equal("rules[0].site", refused.Field);
    }

    private static PolicyChange Read(string rules) => PolicyChange.Read(new JsonFields(JsonElement.Parse($$"""{"rules":[{{rules}}]}""")));

    private static string[] Warnings(string rules) =>
        [.. RuleWarnings.Of(Read(rules).Rules!.Value, [], new HashSet<string>()).Select(warning => warning.Field)];
}
