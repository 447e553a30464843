using System.Diagnostics;
using System.Globalization;
using ActiveActive.Store;
using ActiveActive.Tests.Silo;
using Microsoft.Extensions.Logging.Abstractions;
using StackExchange.Redis;

namespace ActiveActive.Tests.Store;

/// <summary>How a silo judges its store's health from writes to a real server.</summary>
public sealed class StoreWatchTests : IAsyncLifetime
{
    private readonly PrivateRedis _server = new();
    private readonly StoreStandings _standings = new(TimeProvider.System);
    private ScriptedStore _store = null!;
    private ConnectionMultiplexer _redis = null!;

    public async ValueTask InitializeAsync()
    {
        await _server.InitializeAsync();
        _redis = await ConnectionMultiplexer.ConnectAsync($"{_server.ConnectionString()},allowAdmin=true");
        _store = await ScriptedStore.ConnectAsync(new ScriptedStoreOptions
        {
            ConnectionString = _server.ConnectionString(), Needed = StoreDurability.None, Standings = _standings, TrialKey = "trial",
        }, [], new Anybody(), NullLogger.Instance);
    }

    public async ValueTask DisposeAsync()
    {
        if (_store is not null) await _store.DisposeAsync();
        if (_redis is not null) await _redis.DisposeAsync();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task Store_IsStoppedAndGoesOn_IsSilentAndThenWell()
    {
        var process = int.Parse(
            (await _redis.GetServers()[0].InfoAsync("server"))[0].First(p => p.Key == "process_id").Value, CultureInfo.InvariantCulture);
        await UntilAsync(null);

        await SignalAsync("STOP", process);
        await UntilAsync("answers nothing");
        await SignalAsync("CONT", process);

        await UntilAsync(null);
    }

    [Fact]
    public async Task Store_IsFullAndGetsRoom_SaysSoAndIsWellAgain()
    {
        await _redis.GetServers()[0].ConfigSetAsync("maxmemory", "1");
        await UntilAsync("is full");
        Assert.Contains("maxmemory", _standings.Worst!.Remedy, StringComparison.Ordinal);

        await _redis.GetServers()[0].ConfigSetAsync("maxmemory", "0");

        await UntilAsync(null);
    }

    [Fact]
    public async Task Store_Dies_CannotBeReached()
    {
        await _server.DisposeAsync();

        await UntilAsync("cannot be reached");
    }

    /// <summary>As when both its creator and the container dispose of it.</summary>
    [Fact]
    public async Task Store_IsDisposedOfTwice_IsForgottenOnce()
    {
        await _store.DisposeAsync();
        await _store.DisposeAsync();

        Assert.Null(_standings.Worst);
    }

    private async Task UntilAsync(string? trouble) => await Until.AnswerAsync(
        $"the store to be '{trouble ?? "well"}'", () => Task.FromResult(_standings.Worst!), worst => worst.Trouble == trouble);

    private static async Task SignalAsync(string signal, int process)
    {
        using var kill = Process.Start("kill", [$"-{signal}", $"{process}"]);
        await kill.WaitForExitAsync();
    }

    private sealed class Anybody : IStoreAdmission
    {
        public ValueTask<string?> AdmitAsync(StoreServerFacts facts, IStoreEvaluator store, CancellationToken cancellationToken) => default;
    }
}
