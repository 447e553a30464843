using ActiveActive.Replication;
using ActiveActive.Testing;

namespace ActiveActive.Tests.Merging;

/// <summary>G6: a number in replicated state says how it merges, and loses nothing in silence.</summary>
public sealed class NumberRuleTests
{
    [Fact]
    public void Numbers_WithoutARule_AreAllRefusedAtOnceWithTheirRemedies() => Assert.Collection(
        ReplicatedParameters.Problems(typeof(Unruled)),
        problem => Assert.Contains("Put [AddsUp] on Article.Likes", problem, StringComparison.Ordinal),
        problem => Assert.Contains("Put [LatestWins] on Article.Rating", problem, StringComparison.Ordinal),
        problem => Assert.Contains("Put [AddsUp] on Article.ByCity", problem, StringComparison.Ordinal),
        problem => Assert.Contains("Put [AddsUp] on Article.ByDay", problem, StringComparison.Ordinal));

    [Fact]
    public async Task Number_ThatIsATypeArgument_IsRefusedAtFirstUse()
    {
        await using var sites = await TwoSites.StartAsync();
        await sites.A.Grains.GetGrain<IHolder<string>>("text").Put("tea");

        var refusal = await Assert.ThrowsAnyAsync<Exception>(() => sites.A.Grains.GetGrain<IHolder<int>>("number").Put(1));

        Assert.Contains("a number needs a merge rule", refusal.ToString(), StringComparison.Ordinal);
    }

    private sealed class Article
    {
        public long Likes { get; set; }

        public double? Rating { get; set; }

        public Dictionary<string, int> ByCity { get; } = [];

        public Dictionary<string, int> ByDay { get; } = [];
    }

    private abstract class Unruled([ReplicatedState("article")] IReplicatedState<Article> article)
    {
        public object Used => article;
    }
}

[Alias("test.IHolder`1")]
public interface IHolder<T> : IGrainWithStringKey
{
    [Alias("Put")]
    Task Put(T value);
}

internal sealed class HolderGrain<T>([ReplicatedState("held")] IReplicatedState<Dictionary<string, T>> held) : Grain, IHolder<T>
{
    public Task Put(T value) => held.ChangeAsync(now => { now["value"] = value; });
}
