using ActiveActive.Drills.Grains;
using ActiveActive.Silo.Streams;

namespace ActiveActive.Tests.Locality;

/// <summary>S32: stored data depends on every value here.</summary>
public sealed class AffinityRuleTests
{
    [Theory]
    [InlineData("", "cart/ann", null)]
    [InlineData("none", "cart/ann", null)]
    [InlineData("key", "cart/ann/7", "ann/7")]
    [InlineData("prefix:/", "cart/ann/7/x", "ann")]
    [InlineData("prefix:/", "cart/ann", "ann")]
    [InlineData("prefix:/", "cart//7", "")]
    [InlineData("prefix:::", "cart/a:b::c", "a:b")]
    [InlineData("prefix:+", "order/2A+line", "2A")]
    [InlineData(@"pattern:^cart/(.*)|^order/\d+@(.*)", "order/17@ann", "ann")]
    [InlineData(@"pattern:^cart/(.*)|^order/\d+@(.*)", "cart/a\nn", "a\nn")]
    [InlineData(@"pattern:^cart/(.*)|^order/\d+@(.*)", "stock/ann", null)]
    [InlineData("pattern:^stream/(.*)", "aa.stream/news/orders/ann", "ann")]
    [InlineData("key", "aa.transactions/7", null)]
    [InlineData("key", $"{TrialTypes.Register}/7", null)]
    public void Key_OfAGrain_IsAsDocumented(string rule, string grain, string? key) =>
        Assert.Equal(key, AffinityRule.Parse(rule).KeyOf(GrainId.Parse(grain)));

    [Theory]
    [InlineData("key", "cart/ann", 275)]
    [InlineData("prefix:/", "order/Zoë/7", 953)]
    [InlineData("pattern:^cart/(.*)", "stock/ann", 85)]
    public void Group_OfAGrain_NeverChanges(string rule, string grain, int group) =>
        Assert.Equal(group, AffinityRule.Parse(rule).GroupOf(GrainId.Parse(grain), 1024).Value);

    [Fact]
    public void Key_OfAStream_IsThatOfItsSubscriber()
    {
        var stream = StreamKey.Of(new("a/provider", StreamId.Create("a/namespace", "Zoë %41/7")));

        Assert.Equal("Zoë %41", AffinityRule.Parse("prefix:/").KeyOf(GrainId.Create("aa.stream", stream)));
    }

    [Theory]
    [InlineData("tenant", "use 'key', 'prefix:SEPARATOR'")]
    [InlineData("prefix:", "use 'key', 'prefix:SEPARATOR'")]
    [InlineData("pattern:.*", "in parentheses")]
    [InlineData("pattern:(", "use a regular expression")]
    [InlineData("pattern:(?<=/)(.*)", "without lookarounds")]
    public void Text_ThatIsNoRule_IsRefusedWithTheRemedy(string text, string remedy) =>
        Assert.Contains(remedy, AffinityRule.FindProblem(text), StringComparison.Ordinal);
}
