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

    [Theory, InlineData(-99, -98), InlineData(-100, -100)]
    public async Task Sum_LoweredInBothSites_CountsBothAlsoThroughZero(int amount, long sum) =>
        Assert.Equal(sum, await FromAHundredAsync(a => a.Add(amount), b => b.Add(amount)));

    [Theory, InlineData(0), InlineData(7)]
    public async Task Sum_ResetInBothSites_HasThatValue(int value) =>
        Assert.Equal(value, await FromAHundredAsync(a => a.Reset(value), b => b.Reset(value)));

    [Fact]
    public async Task Sum_ResetBesideAnAddition_KeepsTheAddition() =>
        Assert.Equal(1, await FromAHundredAsync(a => a.Add(1), b => b.Reset(0)));

    private static async Task<long> FromAHundredAsync(Func<IScore, Task> inA, Func<IScore, Task> inB)
    {
        await using var sites = await TwoSites.StartAsync();
        var a = sites.A.Grains.GetGrain<IScore>("ann");
        var b = sites.B.Grains.GetGrain<IScore>("ann");
        await a.Add(100);
        await sites.SettledAsync();

        sites.Cut();
        await inA(a);
        await inB(b);
        sites.Heal();
        await sites.SettledAsync();

        Assert.Equal(await a.Sum(), await b.Sum());
        return await a.Sum();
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

[Alias("test.IScore")]
public interface IScore : IGrainWithStringKey
{
    [Alias("Add")]
    Task Add(int amount);

    [Alias("Reset")]
    Task Reset(int value);

    [Alias("Sum")]
    Task<long> Sum();
}

internal sealed class ScoreGrain([ReplicatedState("score")] IReplicatedState<ScoreGrain.Score> score) : Grain, IScore
{
    public Task Add(int amount) => score.ChangeAsync(now => now.Sum += amount);

    public Task Reset(int value) => score.ResetAsync(now => now.Sum = value);

    public Task<long> Sum() => Task.FromResult(score.Value.Sum);

    internal sealed class Score
    {
        [AddsUp]
        public long Sum { get; set; }
    }
}
