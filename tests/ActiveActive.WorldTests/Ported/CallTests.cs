using System.Text.RegularExpressions;
using ActiveActive.Tests.Architecture;

namespace ActiveActive.WorldTests.Ported;

/// <summary>Grains with strong state are called as plain Orleans grains are, at the site that owns them and at the other one.</summary>
[Collection(PortedWorldTests.Name)]
public sealed partial class CallTests(PortedWorld world)
{
    /// <summary>
    /// For an exception it cannot serialize, Orleans gives full details to callers in the same silo and only the type to others. Either
    /// way the call has a known outcome.
    /// </summary>
    [Fact]
    public async Task OwnException_WithoutACodec_IsToldAsOrleansDoes()
    {
        var told = new List<string?>();
        foreach (var site in PortedWorld.Sites)
        {
            var (type, outcome, message) = (await world.CallAsync(site, HttpMethod.Post, "credits/poor/spend?points=7")).Failure;
            Assert.Null(outcome);
            Assert.Contains(type == "NoCreditException" ? "no credit left" : "Ported.NoCreditException", message, StringComparison.Ordinal);
            told.Add(type);
        }

        Assert.Equal(["CodecNotFoundException", "NoCreditException"], told.Order());
    }

    /// <summary>Longer than any call between the sites takes by itself.</summary>
    [Fact]
    public async Task LongCall_AtTheSiteThatDoesNotOwnTheGrain_IsAnsweredAsAtTheOther()
    {
        var owner = (string)(await world.CallAsync("a", HttpMethod.Get, "desks/long")).Value["silo"]!;
        var other = owner == "a-1" ? "b" : "a";

        var paid = await world.CallAsync(other, HttpMethod.Post, "desks/long/payments/p?seconds=6");

        Assert.Equal((1, owner), ((int)paid.Value["count"]!, (string)paid.Value["silo"]!));
    }

    [Fact]
    public async Task OneWayCalls_OfBothSites_TakeEffect()
    {
        foreach (var site in PortedWorld.Sites) await world.CallAsync(site, HttpMethod.Post, "credits/earned");

        foreach (var site in PortedWorld.Sites) await world.UntilAsync(site, "credits/earned", points => (int?)points == 2);
    }

    [Fact]
    public async Task CancelledCalls_OfBothSites_AreCancelledInTheGrain()
    {
        foreach (var site in PortedWorld.Sites)
            Assert.Contains("Canceled", (await world.CallAsync(site, HttpMethod.Post, "credits/waits/wait?seconds=1")).Failure.Type);

        await world.UntilAsync("a", "credits/waits/cancelled", cancelled => (int?)cancelled == 2);
    }

    [Fact]
    public async Task StreamOfAnswers_ReadAtBothSites_IsComplete()
    {
        foreach (var site in PortedWorld.Sites)
            Assert.Equal(
                Enumerable.Range(0, 20),
                (await world.CallAsync(site, HttpMethod.Get, "desks/feed/feed?count=20")).Value.AsArray().Select(n => (int)n!));
    }

    [Theory]
    [InlineData("plain")]
    [InlineData("strong")]
    public async Task References_MadeInEachWayOrleansHas_ReachTheGrain(string kind)
    {
        foreach (var site in PortedWorld.Sites)
        {
            var ways = (await world.CallAsync(site, HttpMethod.Post, $"references/{kind}/r")).Value.AsObject();
            Assert.All(ways, way => Assert.Equal("called", (string?)way.Value));
        }
    }

    /// <summary>Subscribers are notified. Where that cannot work across sites, the subscription is refused.</summary>
    [Fact]
    public async Task Observer_ObjectOfASilo_HearsOrIsRefused()
    {
        var heard = 0;
        foreach (var site in PortedWorld.Sites)
        {
            var answer = await world.CallAsync(site, HttpMethod.Post, "desks/ears/ear?text=hello");
            if (answer.IsSuccess) Assert.Equal("hello", (string?)answer.Body);
            else Assert.Equal("not-applied", answer.Failure.Outcome);
            heard += answer.IsSuccess ? 1 : 0;
        }

        Assert.True(heard > 0, "nobody heard, not even at the owner's site");
    }

    /// <inheritdoc cref="Observer_ObjectOfASilo_HearsOrIsRefused"/>
    [Fact]
    public async Task Observer_GrainOfEitherSite_HearsOrIsRefused()
    {
        foreach (var site in PortedWorld.Sites)
        {
            var joined = await world.CallAsync(site, HttpMethod.Post, $"fans/of-{site}?desk=fans-{site}");
            if (joined.IsSuccess)
            {
                _ = (await world.CallAsync(site, HttpMethod.Post, $"desks/fans-{site}/announcements?text=hello")).Value;
                await world.UntilAsync(site, $"fans/of-{site}", heard => heard!.AsArray().Select(t => (string?)t).SequenceEqual(["hello"]));
            }
            else
            {
                Assert.Equal("not-applied", joined.Failure.Outcome);
            }
        }
    }

    /// <summary>A limit that a caller meets can be raised: the message names the setting, and the documents have it.</summary>
    [Fact]
    public async Task Answer_LargerThanMayBeRemembered_NamesASettingThatExists()
    {
        var (_, outcome, message) = (await world.CallAsync("a", HttpMethod.Post, "desks/large/seats/all?count=100000")).Failure;
        var settings = await File.ReadAllTextAsync(
            Path.Combine(Repository.Root, "docs/reference/configuration.md"), TestContext.Current.CancellationToken);

        Assert.Equal("not-applied", outcome);
        Assert.Contains(Setting().Match(message).Value is { Length: > 0 } named ? named : message, settings, StringComparison.Ordinal);
    }

    [GeneratedRegex(@"\b[A-Z]\w+:[A-Z]\w+\b")]
    private static partial Regex Setting();
}
