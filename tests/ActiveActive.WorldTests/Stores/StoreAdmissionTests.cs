using System.Collections;
using ActiveActive.Store;
using ActiveActive.WorldTests.Harness;
using Microsoft.Extensions.Logging.Abstractions;
using StackExchange.Redis;

namespace ActiveActive.WorldTests.Stores;

/// <summary>F12: a server is checked before anything is written to it, whoever is waiting and for how long.</summary>
public sealed class StoreAdmissionTests() : StoreServerTests(new RedisProcess()), IStoreAdmission
{
    private static readonly StoreScript Add = new("add", "return redis.call('INCR', KEYS[1])");
    private readonly TaskCompletionSource _looking = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _looked = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _admissions;

    [Fact]
    public async Task Run_ServerRestartedAndCallersGiveUp_IsLookedAtOnceAndThenServes()
    {
        var options = new ScriptedStoreOptions { ConnectionString = Server.ConnectionString, CallTimeout = TimeSpan.FromSeconds(30) };
        await using var store = await ScriptedStore.ConnectAsync(
            options, [Add], this, NullLogger.Instance, TestContext.Current.CancellationToken);
        await Server.KillAsync();
        await Server.StartAsync();

        using (var impatient = new CancellationTokenSource())
        {
            var calls = Enumerable.Range(0, 3).Select(_ => RunAsync(store, impatient.Token)).ToArray();
            await _looking.Task.WaitAsync(LastResort.Limit);
            await impatient.CancelAsync();
            foreach (var call in calls) await Assert.ThrowsAnyAsync<Exception>(() => call);
        }

        _looked.SetResult();
        await Until.HoldsAsync("the server to be admitted", () => AnswersAsync(() => RunAsync(store, default)));

        Assert.Equal(2, _admissions);
    }

    /// <summary>A check of one server process says nothing about the next.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Run_ServerRestartsWhileItIsLookedAt_ServesOnlyAfterAnotherLook(bool whileScriptsAreLoaded)
    {
        var options = new ScriptedStoreOptions { ConnectionString = Server.ConnectionString, CallTimeout = TimeSpan.FromSeconds(30) };
        var restarting = new Restarting((StoreProcess)Server, whileScriptsAreLoaded);
        await using var store = await ScriptedStore.ConnectAsync(
            options, restarting, restarting, NullLogger.Instance, TestContext.Current.CancellationToken);
        restarting.Restarts = 1;
        await Server.KillAsync();
        await Server.StartAsync();

        await Until.HoldsAsync("the server to be admitted", () => AnswersAsync(() => RunAsync(store, default)));

        Assert.Equal(0, restarting.Restarts);
        await using var another = await ScriptedStore.ConnectAsync(
            options, [Add], restarting, NullLogger.Instance, TestContext.Current.CancellationToken);
        Assert.Equal(another.Server!.RunId, store.Server!.RunId);
    }

    /// <summary>G1, S2: such a server acknowledges before the flush while it rewrites its log, whatever <c>appendfsync</c> says.</summary>
    [Fact]
    public async Task Connect_ServerDoesNotFlushDuringARewrite_IsRefusedNamingTheSetting()
    {
        await using (var connection = await ConnectionMultiplexer.ConnectAsync($"{Server.ConnectionString},allowAdmin=true"))
            await connection.GetServers()[0].ConfigSetAsync("no-appendfsync-on-rewrite", "yes");

        var refusal = await Assert.ThrowsAsync<StoreException>(() => ScriptedStore.ConnectAsync(
            new ScriptedStoreOptions { ConnectionString = Server.ConnectionString, CallTimeout = StoreProcess.Patience },
            [Add], this, NullLogger.Instance,
            TestContext.Current.CancellationToken));

        Assert.Contains("'no-appendfsync-on-rewrite no'", refusal.Message, StringComparison.Ordinal);
    }

    async ValueTask<string?> IStoreAdmission.AdmitAsync(StoreServerFacts facts, IStoreEvaluator store, CancellationToken cancellationToken)
    {
        if (Interlocked.Increment(ref _admissions) == 1) return null;
        _looking.TrySetResult();
        await _looked.Task.WaitAsync(cancellationToken);
        return null;
    }

    /// <summary>Repeats what found no server.</summary>
    private static async Task<long> RunAsync(ScriptedStore store, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                return (long)await store.RunAsync(Add, ["{t}n"], [], cancellationToken);
            }
            catch (StoreException error) when (error.InnerException is RedisConnectionException)
            {
                await Task.Yield(); // it ended under way
            }
        }
    }

    private static async Task<string?> AnswersAsync(Func<Task<long>> call)
    {
        try
        {
            return await call() > 0 ? null : "nothing was counted";
        }
        catch (Exception error) when (error is StoreException or RedisException)
        {
            return error.Message; // the connection is being made anew
        }
    }

    /// <summary>Admits every server, and restarts it on demand: during the check, or just before its scripts are loaded.</summary>
    private sealed class Restarting(StoreProcess server, bool whileScriptsAreLoaded) : IStoreAdmission, IReadOnlyList<StoreScript>
    {
        public int Restarts { get; set; }

        public int Count => 1;

        public StoreScript this[int index] => Add;

        public async ValueTask<string?> AdmitAsync(StoreServerFacts facts, IStoreEvaluator store, CancellationToken cancellationToken)
        {
            if (!whileScriptsAreLoaded) await RestartAsync();
            return null;
        }

        public IEnumerator<StoreScript> GetEnumerator()
        {
            if (whileScriptsAreLoaded) RestartAsync().GetAwaiter().GetResult();
            yield return Add;
        }

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

        private async Task RestartAsync()
        {
            if (Restarts == 0) return;
            Restarts--;
            await server.KillAsync();
            await server.StartAsync();
        }
    }
}
