using System.Net;
using System.Net.Sockets;
using System.Text;
using ActiveActive.Replication;
using ActiveActive.Tests.Silo;

namespace ActiveActive.Tests.Replicated;

/// <summary>G8: an activation's cache may be stale because a duplicate activation wrote, but only briefly.</summary>
public sealed class RememberedStateTests(PrivateRedis redis) : IClassFixture<PrivateRedis>
{
    [Fact]
    public async Task Value_AnotherActivationHasWritten_IsShownOnceMemoryIsTooOld()
    {
        await using var silo = await LoneSilo.StartAsync(redis.ConnectionString());
        var (behind, other) = (await silo.ActivateAsync("grain"), await silo.ActivateAsync("grain"));
        await other.ApplyAsync((words, m) => words.Add(m, "new"));

        // Nothing has told it.
        Assert.Empty(await behind.ReadAsync());
        silo.Time.Advance(silo.MaxMemoryAge);

        Assert.Equal(["new"], await behind.ReadAsync());
    }

    [Fact]
    public async Task Value_OfEachStateOfAnActivation_IsComparedByItself()
    {
        await using var silo = await LoneSilo.StartAsync(redis.ConnectionString());
        var (behind, other) = (await silo.ActivateAsync("grain", "one", "two"), await silo.ActivateAsync("grain", "one", "two"));
        await other.ApplyAsync((words, m) => words.Add(m, "first"), state: 0);
        await other.ApplyAsync((words, m) => words.Add(m, "second"), state: 1);
        silo.Time.Advance(silo.MaxMemoryAge);

        Assert.Equal(["first"], await behind.ReadAsync(state: 0));
        Assert.Equal(["second"], await behind.ReadAsync(state: 1));
    }

    [Fact]
    public async Task Value_OfAGrainInUse_IsComparedAheadOfTimeAndNoCallWaits()
    {
        await using var silo = await LoneSilo.StartAsync(redis.ConnectionString());
        var (behind, other) = (await silo.ActivateAsync("grain"), await silo.ActivateAsync("grain"));
        await other.ApplyAsync((words, m) => words.Add(m, "new"));
        silo.Time.Advance(silo.MaxMemoryAge * 0.9);

        // A running store may answer before the call has returned, and the call would rightly show the new word.
        Assert.Empty(await redis.WhileFrozenAsync(() => behind.ReadAsync()));
        await behind.ComparedAsync();

        Assert.Equal(["new"], await behind.ReadAsync());
    }

    [Fact]
    public async Task Value_OfAGrainInUse_IsComparedWithManyOthersAndItsCallsAskForNothing()
    {
        await using var silo = await LoneSilo.StartAsync(redis.ConnectionString());
        LoneSilo.Activation[] activations =
            [.. await Task.WhenAll(Enumerable.Range(0, 300).Select(i => silo.ActivateAsync($"grain{i}")))];
        await Task.WhenAll(activations.Select(a => a.ReadAsync()));
        for (var turn = 0; turn < 3; turn++)
        {
            silo.Time.Advance(silo.MaxMemoryAge * 0.7);
            await silo.KeepAsync();
            await Task.WhenAll(activations.Select(a => a.TurnAsync()));
        }

        Assert.Equal(Counts(same: 900), silo.Comparisons);
        await Task.WhenAll(activations.Select(a => a.ReadAsync()));

        Assert.Equal(Counts(same: 900), silo.Comparisons);
    }

    /// <summary>The store sheds requests beyond that limit, which would leave the rest unchecked.</summary>
    [Fact]
    public async Task Values_OfMoreGrainsThanMayWaitForTheStore_AreAllCompared()
    {
        await using var silo = await LoneSilo.StartAsync(redis.ConnectionString(), queueLength: 1);
        var activation = await silo.ActivateAsync("grain", "one", "two", "three");
        await activation.ReadAsync();
        silo.Time.Advance(silo.MaxMemoryAge * 0.7);

        await silo.KeepAsync();
        await activation.TurnAsync();

        Assert.Equal(Counts(same: 3), silo.Comparisons);
    }

    [Fact]
    public async Task Value_FoundToBeBehindAheadOfACall_IsReadAnew()
    {
        await using var silo = await LoneSilo.StartAsync(redis.ConnectionString());
        var (behind, other) = (await silo.ActivateAsync("grain"), await silo.ActivateAsync("grain"));
        Assert.Empty(await behind.ReadAsync());
        await other.ApplyAsync((words, m) => words.Add(m, "new"));
        silo.Time.Advance(silo.MaxMemoryAge * 0.9);

        await silo.KeepAsync();
        await behind.ComparedAsync();

        Assert.Equal(["new"], await behind.ReadAsync());
        Assert.Equal(1, silo.Comparisons["behind"]);
    }

    /// <summary>Grains that are not called cost the store nothing.</summary>
    [Fact]
    public async Task Value_OfAGrainThatIsCalledNoMore_IsLeftAlone()
    {
        await using var silo = await LoneSilo.StartAsync(redis.ConnectionString());
        var activation = await silo.ActivateAsync("grain");
        await silo.KeepAsync();
        Assert.Equal(0, silo.Kept);
        await activation.ReadAsync();
        Assert.Equal(1, silo.Kept);

        silo.Time.Advance(silo.MaxMemoryAge * 6);
        await silo.KeepAsync();

        Assert.Equal(0, silo.Kept);
        Assert.Equal(Counts(same: 0), silo.Comparisons);
        // Its next call makes it active again.
        await activation.ReadAsync();
        Assert.Equal(1, silo.Kept);
    }

    [Fact]
    public async Task Values_OfMoreGrainsThanAreKept_AreComparedByTheirCalls()
    {
        await using var silo = await LoneSilo.StartAsync(redis.ConnectionString(), kept: 1);
        var (first, second) = (await silo.ActivateAsync("first"), await silo.ActivateAsync("second"));
        await first.ReadAsync();
        await second.ReadAsync();
        Assert.Equal(1, silo.Kept);
        silo.Time.Advance(silo.MaxMemoryAge);

        await silo.KeepAsync();
        await first.TurnAsync();
        await first.ReadAsync();
        Assert.Equal(Counts(same: 1), silo.Comparisons);
        await second.ReadAsync();

        Assert.Equal(Counts(same: 2), silo.Comparisons);
    }

    [Fact]
    public async Task Calls_ThatComeTogether_ShareOneComparison()
    {
        await using var silo = await LoneSilo.StartAsync(redis.ConnectionString());
        var activation = await silo.ActivateAsync("grain");
        Assert.Equal(Counts(same: 0), silo.Comparisons);
        silo.Time.Advance(silo.MaxMemoryAge);

        await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => activation.ReadAsync()));

        Assert.Equal(Counts(same: 1), silo.Comparisons);
    }

    /// <summary>Otherwise the caller would be told that the word is removed, and then see it again.</summary>
    [Fact]
    public async Task Removal_OfWhatAnotherActivationAdded_TakesIt()
    {
        await using var silo = await LoneSilo.StartAsync(redis.ConnectionString());
        var (behind, other) = (await silo.ActivateAsync("grain"), await silo.ActivateAsync("grain"));
        await other.ApplyAsync((words, m) => words.Add(m, "new"));

        await behind.ApplyAsync((words, m) => words.Remove(m, "new"));

        Assert.Empty(await (await silo.ActivateAsync("grain")).ReadAsync());
    }

    /// <summary>The gateway then tries the other site. The cache is kept, and is valid again once the store confirms it.</summary>
    [Fact]
    public async Task Call_StoreDoesNotSayWhatItHas_IsRefusedAsNotAppliedAndWhatAnswersNobodyIsNot()
    {
        var store = new PrivateRedis();
        await store.InitializeAsync();
        await using var silo = await LoneSilo.StartAsync(store.ConnectionString());
        var activation = await silo.ActivateAsync("grain");
        await activation.ApplyAsync((words, m) => words.Add(m, "kept"));
        await store.DisposeAsync();

        Assert.Equal(["kept"], await activation.ReadAsync());
        silo.Time.Advance(silo.MaxMemoryAge);
        var refusal = await Assert.ThrowsAsync<SiteUnavailableException>(() => activation.ReadAsync());

        Assert.Equal(CallOutcome.NotApplied, refusal.Outcome);
        Assert.Equal(1, silo.Comparisons["failed"]);
        // Refusing a tick would stop its timer.
        Assert.Equal(["kept"], await activation.TickAsync());
        Assert.Equal(["kept"], await activation.ReachAsync());
    }

    /// <summary>
    /// If this were refused like an unresponsive store, an active grain would never be reread, and rereading is what repairs it.
    /// </summary>
    [Fact]
    public async Task Value_WhatTheStoreSaysOfTheGrainIsDamaged_IsMendedAndShown()
    {
        await using var silo = await LoneSilo.StartAsync(redis.ConnectionString());
        var activation = await silo.ActivateAsync("grain");
        await activation.ApplyAsync((words, m) => words.Add(m, "kept"));
        await CommandAsync(IPEndPoint.Parse(redis.ConnectionString()), $"HSET {activation.Key} v damaged", ":0");
        silo.Time.Advance(silo.MaxMemoryAge);

        Assert.Equal(["kept"], await activation.ReadAsync());
        Assert.Equal(["kept"], await (await silo.ActivateAsync("grain")).ReadAsync());
    }

    /// <summary>Otherwise each queued call would wait out its own timeout in turn, and callers would give up without an answer.</summary>
    [Fact]
    public async Task Calls_StoreIsSilent_WaitForItOnceAndNotEachInItsTurn()
    {
        var store = new PrivateRedis();
        await store.InitializeAsync();
        await using var silo = await LoneSilo.StartAsync(store.ConnectionString());
        var activation = await silo.ActivateAsync("grain");
        silo.Time.Advance(silo.MaxMemoryAge);
        // Longer than any test runs.
        await CommandAsync(IPEndPoint.Parse(store.ConnectionString()), "CLIENT PAUSE 3600000 ALL", "+OK");

        var first = activation.ReadAsync();
        await activation.TurnAsync();
        silo.Time.Advance(TimeSpan.FromSeconds(1));
        await Assert.ThrowsAsync<SiteUnavailableException>(() => first);
        await Assert.ThrowsAsync<SiteUnavailableException>(() => activation.ReadAsync());

        Assert.Equal(1, silo.Comparisons["failed"]);
        await store.DisposeAsync();
    }

    [Fact]
    public void UseReplicatedState_OfASilo_LooksAtEveryCall()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(silo => silo.UseLocalhostClustering().UseReplicatedState([], options => options.Hub = _ => { }));

        Assert.Contains(
            builder.Services,
            service => service.ServiceType == typeof(IIncomingGrainCallFilter)
            && service.ImplementationType == typeof(RememberedStateFilter));
    }

    private static async Task CommandAsync(IPEndPoint server, string command, string expected)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(server, TestContext.Current.CancellationToken);
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"{command}\r\n"), TestContext.Current.CancellationToken);
        var answer = new byte[expected.Length];
        await client.GetStream().ReadExactlyAsync(answer, TestContext.Current.CancellationToken);
        Assert.Equal(expected, Encoding.ASCII.GetString(answer));
    }

    private static Dictionary<string, long> Counts(long same) => new() { ["same"] = same, ["behind"] = 0, ["failed"] = 0 };
}
