using ActiveActive.Arbitration;
using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Tests.Stores;
using Microsoft.Extensions.Logging.Abstractions;
using StackExchange.Redis;

namespace ActiveActive.Tests.Strong;

/// <summary>S2: a store forgets the probe counts of departed silos. That neither hides a loss nor looks like one.</summary>
public sealed class ProbeCountTests : IAsyncLifetime
{
    private static readonly SiteId A = SiteId.Parse("a");
    private static readonly RedisKey Counts = new StrongKeys("test").Store;
    private readonly ThrowawayRedis _server = new();
    private readonly VolatileArbiter _arbiter = new();
    private readonly List<RedisStrongStore> _silos = [];
    private ConnectionMultiplexer _connection = null!;
    private int _lives;

    private IDatabase Store => _connection.GetDatabase();

    public async ValueTask InitializeAsync()
    {
        await _server.StartAsync();
        _connection = await ConnectionMultiplexer.ConnectAsync($"{_server.ConnectionString},asyncTimeout=180000,$SUBSCRIBE=");
        await PutAsync(OwnershipKeys.Session(A, "stays"), OwnershipRecords.Encode(new SessionRecord("n", 1, false)));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var silo in _silos) await silo.DisposeAsync();
        if (_connection is not null) await _connection.DisposeAsync();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task Counts_OfSilosWithoutASession_GoWhenAnotherStarts()
    {
        foreach (var silo in new[] { "stays", "pod-0", "pod-1", "pod-2" }) await Start().ProbeAsync(silo, default);

        Assert.Equal(["p:pod-2", "p:stays"], await CountedAsync());
    }

    [Fact]
    public async Task Silo_ThatWakesAfterItsCountWasForgotten_SeesNoLoss()
    {
        var sleeper = Start();
        var life = await sleeper.ProbeAsync("pod-0", default);
        for (var i = 0; i < 3; i++) await sleeper.ProbeAsync("pod-0", default);
        await Start().ProbeAsync("stays", default);
        Assert.Equal(["p:stays"], await CountedAsync());

        Assert.Equal(life, await sleeper.ProbeAsync("pod-0", default));
    }

    [Fact]
    public async Task Count_ThatAnEarlierReleaseRaisedLastOrThatTheArbiterRecords_Stays()
    {
        await Start().ProbeAsync("rolled-back", default);
        foreach (var name in new[] { "rolled-back", "old" }) await Store.HashIncrementAsync(Counts, $"p:{name}");
        await Start().ProbeAsync("recorded", default);
        await RecordAsync(new("recorded", 1));

        await Start().ProbeAsync("stays", default);

        Assert.Equal(["p:old", "p:recorded", "p:rolled-back", "p:stays"], await CountedAsync());
    }

    [Fact]
    public async Task Copy_FromBeforeTheRecordedSiloBegan_IsStillRecognized()
    {
        var departed = Start();
        var life = await departed.ProbeAsync("pod-0", default);
        for (var i = 0; i < 9; i++) await departed.ProbeAsync("pod-0", default);
        var copy = await Store.HashGetAllAsync(Counts);
        await Start().ProbeAsync("pod-1", default);
        await RecordAsync(new("pod-1", (long)await Store.HashGetAsync(Counts, "p:pod-1")));
        await Store.KeyDeleteAsync(Counts);
        await Store.HashSetAsync(Counts, copy);

        Assert.NotEqual(life, await Start().ProbeAsync("pod-2", default));
    }

    private RedisStrongStore Start()
    {
        _silos.Add(new(
            new RedisStrongStoreOptions { ConnectionString = _server.ConnectionString, CallTimeout = LastResort.Limit }, "test", A, 1,
            _arbiter, () => $"life-{Interlocked.Increment(ref _lives)}", NullLogger<RedisStrongStore>.Instance));
        return _silos[^1];
    }

    private async Task<string[]> CountedAsync() =>
        [.. (await Store.HashKeysAsync(Counts)).Select(f => $"{f}").Where(f => f.StartsWith('p')).Order(StringComparer.Ordinal)];

    private async Task RecordAsync(AcknowledgedProbe probe)
    {
        var recorded = OwnershipRecords.DecodeStore((await _arbiter.ReadAsync([OwnershipKeys.Store(A)], default)).Entries[0].Value.Span);
        await PutAsync(OwnershipKeys.Store(A), OwnershipRecords.Encode(recorded with { Probe = probe }));
    }

    private async Task PutAsync(string key, byte[] value) => await _arbiter.CommitAsync(
        ArbiterTransaction.Empty.Put(key, (await _arbiter.ReadAsync([key], default)).Entries[0].Revision, value), default);
}
