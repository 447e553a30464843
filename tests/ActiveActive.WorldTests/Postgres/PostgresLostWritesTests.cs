using ActiveActive.Arbitration;
using ActiveActive.Store;
using ActiveActive.WorldTests.Stores;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.WorldTests.Postgres;

/// <summary>G5, S2, F12: a server that may lack acknowledged writes is another incarnation, for both kinds of state.</summary>
public sealed class PostgresLostWritesTests() : StoreServerTests(new PostgresProcess())
{
    private readonly VolatileArbiter _arbiter = new();

    private PostgresProcess Postgres => (PostgresProcess)Server;

    [Fact]
    public async Task Server_RestartsCleanlyOrAfterACrash_KeepsItsIncarnations()
    {
        await using var silo = await ConnectAsync();
        var before = await silo.WriteAsync();

        foreach (var stop in (Func<Task>[])[Postgres.StopAsync, Postgres.KillAsync])
        {
            await stop();
            await Postgres.StartAsync();
            Assert.Equal(before, await silo.WriteAsync());
        }
    }

    /// <summary>No silo remembers anything, and the standby has restarted since: only its timeline tells.</summary>
    [Theory]
    [InlineData(null)]
    [InlineData(StoreDurability.PowerLoss)]
    public async Task Standby_PromotedWhileNoSiloRan_IsAnotherIncarnationUnlessDeclaredSynchronous(StoreDurability? declared)
    {
        var before = await VisitAsync(declared);
        await using var standby = await Postgres.CopyAsync(isStandby: true);

        await standby.ReplaceAsync(Postgres);
        await standby.KillAsync();
        await standby.StartAsync();

        Assert.Equal(declared is null ? [] : before, (await VisitAsync(declared)).Intersect(before));
    }

    /// <summary>A snapshot keeps its timeline, and the operator may be wrong about a standby: only the data tells.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Copy_ThatLacksAWrite_IsAnotherIncarnation(bool isStandby)
    {
        await using var silo = await ConnectAsync(StoreDurability.PowerLoss);
        await using var copy = await Postgres.CopyAsync(isStandby);
        var before = await silo.WriteAsync();

        await copy.ReplaceAsync(Postgres);

        Assert.Empty((await silo.WriteAsync()).Intersect(before));
    }

    [Theory, InlineData(null), InlineData("pg_current_wal_lsn"), InlineData("pg_control_system")]
    public async Task Dump_RestoredIntoTheRunningServer_IsAnotherIncarnation(string? denied)
    {
        if (denied is not null) await Postgres.ExecuteAsync($"REVOKE EXECUTE ON FUNCTION {denied} FROM PUBLIC");
        await using var silo = await ConnectAsync(StoreDurability.PowerLoss);
        var before = await silo.WriteAsync();

        await Postgres.RunAsync("pg_dump", "--format=custom", $"--file={Postgres.Folder}/dump");
        await Postgres.RunAsync("pg_restore", "--clean", "--single-transaction", $"{Postgres.Folder}/dump");

        Assert.Empty((await silo.WriteAsync()).Intersect(before));
    }

    /// <summary>As a virtual machine does that goes on from a snapshot of its memory.</summary>
    [Fact]
    public async Task Server_GoesBackWithoutAnySign_IsAnotherIncarnation()
    {
        await using var silo = await ConnectAsync();
        var before = await silo.WriteAsync();

        await Postgres.ExecuteAsync("UPDATE aa_test.probe SET count = count - 1; UPDATE aa_test.write_count SET counts[3] = counts[3] - 1");

        Assert.Empty((await silo.WriteAsync()).Intersect(before));
    }

    [Fact]
    public async Task Server_HidesItsTimeline_IsAnotherIncarnationAfterEachRestart()
    {
        await Postgres.ExecuteAsync("REVOKE EXECUTE ON FUNCTION pg_current_wal_lsn FROM PUBLIC");
        var before = await VisitAsync();
        Assert.Equal(before, await VisitAsync());

        await Postgres.StopAsync();
        await Postgres.StartAsync();

        Assert.Empty((await VisitAsync()).Intersect(before));
    }

    [Fact]
    public async Task Standby_NamedBesideItsPrimary_IsUsedOnlyOncePromoted()
    {
        await VisitAsync();
        await using var standby = await Postgres.CopyAsync(isStandby: true);
        await standby.StartAsync();
        var refusal = await Assert.ThrowsAsync<StrongStoreRefusedException>(() => ConnectAsync(address: standby.ConnectionString));
        await using var silo =
            await ConnectAsync(address: $"{Postgres.ConnectionString};Host=127.0.0.1:{standby.Port},127.0.0.1:{Postgres.Port}");
        var before = await silo.WriteAsync();

        await Postgres.KillAsync();
        await standby.ExecuteAsync("SELECT pg_promote()");

        Assert.Contains("it is a standby", refusal.Message, StringComparison.Ordinal);
        Assert.Empty((await silo.WriteAsync()).Intersect(before));
    }

    /// <summary>Cancelling the wait for a synchronous standby would end it with success.</summary>
    [Theory]
    [InlineData("off")]
    [InlineData("local")]
    public async Task Write_ThatNoSynchronousStandbyConfirms_IsUnknown(string setting)
    {
        await Postgres.ExecuteAsync($"ALTER ROLE tenant SET synchronous_commit = {setting}");
        await using var silo = await SiteStoreUser.ConnectAsync(
            isStrong: false, Postgres.ConnectionString, _arbiter, NullLoggerFactory.Instance, patience: TimeSpan.FromSeconds(2));

        await Postgres.ExecuteAsync("ALTER SYSTEM SET synchronous_standby_names = 'nobody'");
        await Postgres.ExecuteAsync("SELECT pg_reload_conf()");

        await Until.HoldsAsync("a write to be given up while it waits", async () =>
            await Record.ExceptionAsync(silo.WriteOnceAsync) is StoreException { Outcome: CallOutcome.Unknown }
            && await Postgres.ExecuteAsync("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'SyncRep'") is 1 ? null : "none waits");
    }

    private async Task<string[]> VisitAsync(StoreDurability? declared = null)
    {
        await using var silo = await ConnectAsync(declared);
        return await silo.WriteAsync();
    }

    private async Task<Silo> ConnectAsync(StoreDurability? declared = null, string? address = null)
    {
        return new(await UseAsync(isStrong: true), await UseAsync(isStrong: false));

        Task<SiteStoreUser> UseAsync(bool isStrong) => SiteStoreUser.ConnectAsync(
            isStrong, address ?? Postgres.ConnectionString, _arbiter, NullLoggerFactory.Instance, declared: declared);
    }

    private sealed record Silo(SiteStoreUser Strong, SiteStoreUser Replicated) : IAsyncDisposable
    {
        /// <returns>The incarnations that took the writes.</returns>
        public Task<string[]> WriteAsync() => Task.WhenAll(Strong.WriteAsync(), Replicated.WriteAsync());

        public async ValueTask DisposeAsync()
        {
            await Strong.DisposeAsync();
            await Replicated.DisposeAsync();
        }
    }
}
