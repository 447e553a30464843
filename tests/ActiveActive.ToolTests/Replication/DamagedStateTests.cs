using ActiveActive.Replication;
using Microsoft.Extensions.DependencyInjection;
using StackExchange.Redis;
using static ActiveActive.Tests.Replication.ReplicatedSite;

namespace ActiveActive.Tests.Replication;

/// <summary>G2, G3, G7: damaged state is restored from an intact copy, or the call tells the operator what to do.</summary>
public sealed class DamagedStateTests(DamagedStateTests.World world) : IClassFixture<DamagedStateTests.World>
{
    private ReplicatedSites Sites => world.Sites;

    /// <summary>Each field of a grain's hash.</summary>
    [Theory]
    [InlineData("s", "\u0007no state")]
    [InlineData("s", null)]
    [InlineData("v", "no version")]
    [InlineData("v", null)]
    [InlineData("l", "no life")]
    [InlineData("h", "no number")]
    [InlineData("p", "nothing pending")]
    [InlineData("on", "no count")]
    public async Task State_AFieldOfItDamagedAtOneSite_IsWholeWithTheNextCall(string field, string? damage)
    {
        var key = $"field/{field}/{damage is null}";
        await WriteAsync(key);

        await DamageAsync(Sites.A, key, field, damage);

        // The intact copy comes from the other site, which may be slow: the call then fails and is retried.
        var id = OperationId.Parse($"another/{field}/{damage is null}");
        Assert.True(await ReplicatedSites.AnswerAsync(() => Words(Sites.A, key).Add("another", id, Ack.Local)));
        Assert.Equal(
            ["another", "word"], (await ReplicatedSites.AnswerAsync(() => Words(Sites.A, key).Read())).Order(StringComparer.Ordinal));
        await UntilSameAsync(key);
        Assert.Equal(["another", "word"], (await Words(Sites.B, key).Read()).Order(StringComparer.Ordinal));
    }

    /// <summary>State that still decodes but differs from what was written is damaged too.</summary>
    [Fact]
    public async Task State_OfWhichALetterHasChanged_IsNeitherShownNorSpread()
    {
        await WriteAsync("letter");
        var before = await MendedAsync();
        await DamageAsync(Sites.A, "letter", "s", bytes => { bytes[bytes.AsSpan().IndexOf("word"u8)] = (byte)'l'; });

        Assert.Equal(["word"], await ReplicatedSites.AnswerAsync(() => Words(Sites.A, "letter").Read()));

        await Until.HoldsAsync(
            "it to be counted", async () => await MendedAsync() is var mended && mended > before ? null : $"{mended} as before");
        await UntilSameAsync("letter");
    }

    [Fact]
    public async Task Repair_StatesDamagedAtBothSites_FindsWhatVerifyFindsAndMendsIt()
    {
        string[] keys = [.. Enumerable.Range(0, 4).Select(i => $"repair/{i}")];
        foreach (var key in keys) await WriteAsync(key, rests: false);
        // Activations with the intact state exist, and should write it back.
        await DamageAsync(Sites.A, keys[0], "s", "no state");
        await DamageAsync(Sites.A, keys[1], "v", "no version");
        await DamageAsync(Sites.B, keys[2], "s", "no state");
        await DamageAsync(Sites.B, keys[3], "v", "no version");
        foreach (var key in keys) Assert.NotEqual(await HashAsync(Sites.A, key), await HashAsync(Sites.B, key));

        foreach (var key in keys)
        {
            var found = 0L;
            await Until.HoldsAsync($"{key} to be repaired", async () =>
            {
                var result = await Sites.A.Operations.RepairAsync(ReplicatedKeys.PartitionOf($"test.words/{key}"), Sites.B.Id);
                found += result.Differences;
                return result is { IsComplete: true, Refused: 0 } ? null : $"{result}";
            });
            Assert.True(found > 0, $"{key}: nothing was found");
        }

        foreach (var key in keys) Assert.Equal(await HashAsync(Sites.A, key), await HashAsync(Sites.B, key));
    }

    [Fact]
    public async Task Write_NoOtherCopyCanBeHad_IsNotAppliedAndSaysWhatHelps()
    {
        await WriteAsync("alone");
        await DamageAsync(Sites.A, "alone", "s", "no state");
        Sites.A.CutLink();
        try
        {
            var refused = await Assert.ThrowsAnyAsync<ActiveActiveException>(
                () => Words(Sites.A, "alone").Add("another", default, Ack.Local));
            Assert.Equal(CallOutcome.NotApplied, refused.Outcome);
            Assert.Contains("site b, which may have it, did not answer", refused.Message, StringComparison.Ordinal);
        }
        finally
        {
            Sites.A.HealLink();
        }

        await ReplicatedSites.UntilAsync(
            "it is mended once the other site answers", async () => (await Words(Sites.A, "alone").Read()).SequenceEqual(["word"]));
    }

    /// <summary>If either the pending delta or the state is damaged, it is restored from the other.</summary>
    [Theory]
    [InlineData("d")]
    [InlineData("s")]
    public async Task State_DamagedBeforeItWasShipped_LosesNothingThatIsThereTwice(string field)
    {
        var key = $"pending/{field}";
        for (var i = 0; i < 20; i++)
            await Words(Sites.A, key).Add($"a word that makes the state larger than what is added to it, {i}", default, Ack.Local);
        await UntilSameAsync(key);
        await Sites.A.KillHubAsync();
        try
        {
            await Words(Sites.A, key).Add("unshipped", default, Ack.Local);
            await Sites.A.RestAsync($"test.words/{key}");
            await DamageAsync(Sites.A, key, field, "damaged");
            Assert.Contains("unshipped", await ReplicatedSites.AnswerAsync(() => Words(Sites.A, key).Read()));
        }
        finally
        {
            await Sites.A.StartHubAsync();
        }

        await UntilSameAsync(key);
        Assert.Contains("unshipped", await Words(Sites.B, key).Read());
        var parked = await Sites.B.Operations.ListParkedAsync("", ParkedPage.MaxEvents);
        Assert.DoesNotContain(parked.Items, p => p.Grain == $"test.words/{key}");
    }

    /// <summary>S5: with both the state and the pending delta gone, nothing has an unshipped write.</summary>
    [Fact]
    public async Task Retry_OfAWriteLostInAMend_IsAppliedOnceByALaterActivation()
    {
        var (words, kept) = (Words(Sites.A, "lost"), OperationId.Parse("kept"));
        OperationId[] lost = [OperationId.Parse("first"), OperationId.Parse("second")];
        await words.Add("word", kept, Ack.Local);
        await UntilSameAsync("lost");
        Sites.A.Clock.Advance(TimeSpan.FromMilliseconds(1));
        await Sites.A.KillHubAsync();
        try
        {
            foreach (var id in lost)
            {
                await words.Add("gone", id, Ack.Local);
                await Sites.A.RestAsync("test.words/lost");
                await DamageAsync(Sites.A, "lost", "s", "damaged");
                await DamageAsync(Sites.A, "lost", "d", "");
                Assert.Equal(["word"], await ReplicatedSites.AnswerAsync(words.Read));
            }

            foreach (var isNew in new[] { true, false })
            {
                await Sites.A.RestAsync("test.words/lost");
                foreach (var id in lost) Assert.Equal(isNew, await words.Add("gone", id, Ack.Local));
                Assert.False(await words.Add("word", kept, Ack.Local));
            }
        }
        finally
        {
            await Sites.A.StartHubAsync();
        }

        await UntilSameAsync("lost");
    }

    private async Task WriteAsync(string key, bool rests = true)
    {
        await Words(Sites.A, key).Add("word", default, Ack.Local);
        await UntilSameAsync(key);
        if (rests) await Sites.A.RestAsync($"test.words/{key}");
    }

    /// <summary>Waits until both stores hold the same intact state of a grain, with nothing left to ship.</summary>
    private async Task UntilSameAsync(string key)
    {
        var (a, b) = (await Sites.A.ReaderAsync(), await Sites.B.ReaderAsync());
        var hash = a.Keys.Grain($"test.words/{key}", "words").ToString();
        await Until.HoldsAsync($"{key} to be the same at both sites", async () =>
        {
            var (here, there) = (await a.ReadCheckedAsync(hash), await b.ReadCheckedAsync(hash));
            var isShipped = here.IsSound && (await a.ReadPendingAsync(hash)).Delta.IsEmpty;
            return isShipped && there.IsSound && here.Record.Version > 0 && here.Record.State.Span.SequenceEqual(there.Record.State.Span)
                ? null
                : $"{here.Record.State.Length} and {there.Record.State.Length} bytes, whole: {here.IsSound}, "
                + $"{there.IsSound}, shipped: {isShipped}";
        });
    }

    private static Task DamageAsync(
        ReplicatedSites.Site site, string key, string field, string? damage) => DamageAsync(site, key, async (hash, redis) =>
    {
        if (damage is null) await redis.HashDeleteAsync(hash, field);
        else await redis.HashSetAsync(hash, field, damage);
    });

    private static Task DamageAsync(
        ReplicatedSites.Site site, string key, string field, Action<byte[]> damage) => DamageAsync(site, key, async (hash, redis) =>
    {
        var bytes = (byte[])(await redis.HashGetAsync(hash, field))!;
        damage(bytes);
        await redis.HashSetAsync(hash, field, bytes);
    });

    private static async Task DamageAsync(ReplicatedSites.Site site, string key, Func<RedisKey, IDatabase, Task> damage)
    {
        Tool.Require("redis-server", "redis-server");
        await using var redis = await ConnectionMultiplexer.ConnectAsync(site.Store.ConnectionString);
        await damage(site.Services.GetRequiredService<StoreConnection>().Keys.Grain($"test.words/{key}", "words"), redis.GetDatabase());
    }

    /// <summary>What 'verify' compares.</summary>
    private static async Task<string> HashAsync(ReplicatedSites.Site site, string key)
    {
        var page = await site.Operations.GetDigestsAsync(ReplicatedKeys.PartitionOf($"test.words/{key}"), "");
        return page.Items.Single(i => i.Grain == $"test.words/{key}").Hash;
    }

    private async Task<long> MendedAsync()
    {
        using var http = new HttpClient();
        var text = await http.GetStringAsync(new Uri($"{Sites.A.OperationsUrl}/metrics"));
        var line = text.Split('\n').Single(
            l => l.StartsWith("activeactive_replication_damaged", StringComparison.Ordinal)
            && l.Contains("outcome=\"mended\"", StringComparison.Ordinal));
        return long.Parse(line.Split(' ')[1], System.Globalization.CultureInfo.InvariantCulture);
    }

    /// <summary>Two sites for all of these tests, each of which has grains of its own.</summary>
    public sealed class World : IAsyncLifetime
    {
        internal ReplicatedSites Sites { get; private set; } = null!;

        public async ValueTask InitializeAsync() =>
            Sites = await ReplicatedSites.StartAsync(isOnRedis: Tool.Find("redis-server") is not null, settings: new()
            {
                // Only the test may discover the damage: no background anti-entropy and no cache checks.
                ["Replication:ComparePeriod"] = "1.00:00:00", ["Replication:MaxGrainsKeptRecent"] = "0",
            });

        public ValueTask DisposeAsync() => Sites?.DisposeAsync() ?? ValueTask.CompletedTask;
    }
}
