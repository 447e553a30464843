using ActiveActive.Arbitration;
using ActiveActive.Operator;
using ActiveActive.Store;
using ActiveActive.WorldTests.Stores;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.WorldTests.Postgres;

/// <summary>What a provider or an administrator may have set up works, or is refused with its remedy.</summary>
public sealed class PostgresAsRentedTests() : StoreServerTests(new PostgresProcess())
{
    private PostgresProcess Postgres => (PostgresProcess)Server;

    [Fact]
    public async Task User_MayCreateNothing_WorksOnTheScriptThatTheRefusalNames()
    {
        await Postgres.ExecuteAsync("CREATE ROLE \"app\"\"; --\" LOGIN PASSWORD 'p'");
        var address = $"postgres://app%22%3B%20--:p@127.0.0.1:{Postgres.Port}/rented?connect_timeout=30";
        Assert.Contains("activeactive schema --for", await RefusalAsync(address), StringComparison.Ordinal);

        using var script = new StringWriter();
        await OperatorProgram.RunAsync(["schema", "--service-id", "test", "--for", "app\"; --"], script, script, _ => null, default);
        await File.WriteAllTextAsync($"{Postgres.Folder}/schema.sql", script.ToString());
        await Postgres.RunAsync("psql", "--set=ON_ERROR_STOP=1", $"--file={Postgres.Folder}/schema.sql");

        await UseAsync(address);
    }

    [Fact]
    public async Task Server_SetUpToLoseOrMixWrites_IsRefusedByName()
    {
        await UseAsync(Postgres.ConnectionString);
        await Postgres.ExecuteAsync("UPDATE aa_test.format SET version = 1000, oldest = 1000");
        Assert.Contains("has version 1000", await RefusalAsync(Postgres.ConnectionString), StringComparison.Ordinal);

        Postgres.Settings.Add("fsync=off");
        await Postgres.StopAsync();
        await Postgres.StartAsync();
        Assert.Contains("fsync is off", await RefusalAsync(Postgres.ConnectionString), StringComparison.Ordinal);

        await Postgres.ExecuteAsync("ALTER ROLE tenant SET default_transaction_isolation = 'serializable'");
        Assert.Contains("default_transaction_isolation", await RefusalAsync(Postgres.ConnectionString), StringComparison.Ordinal);
    }

    /// <summary>Many sessions share two of the server's, which would mix up anything that is left in one.</summary>
    [Fact]
    public async Task Pooler_InTransactionModeWithTls_ServesAndHidesNoFailover()
    {
        var port = FreePorts.Take();
        await using var pooler = await StartPoolerAsync(port);
        var address = $"{Postgres.ConnectionString};Port={port};SSL Mode=VerifyFull";
        var trusting = $"{address};Root Certificate={Postgres.Folder}/tls.crt";
        await Until.HoldsAsync("the pooler to listen", () => Task.FromResult(pooler.Tail.Contains("process up") ? null : pooler.Tail));

        await UseAsync(trusting);
        Assert.Contains("certificate", await RefusalAsync(address), StringComparison.Ordinal);

        await using var silo = await SiteStoreUser.ConnectAsync(false, trusting, new VolatileArbiter(), NullLoggerFactory.Instance);
        var before = await silo.WriteAsync();
        await using var standby = await Postgres.CopyAsync(isStandby: true);
        await standby.ReplaceAsync(Postgres);
        Assert.NotEqual(before, await silo.WriteAsync());
    }

    private static async Task<string> RefusalAsync(string address) => (await Assert.ThrowsAsync<StoreException>(
        () => SiteStoreUser.ConnectAsync(isStrong: false, address, new VolatileArbiter(), NullLoggerFactory.Instance))).Message;

    /// <summary>Several silos start at once on an empty database, and write both kinds of state.</summary>
    private static Task UseAsync(string address) => Task.WhenAll(Enumerable.Range(0, 4).Select(async silo =>
    {
        await using var store = await ActiveActive.Replication.ReplicatedStore.ConnectAsync(
            new() { ServiceId = "test", Connection = TestStore.OptionsOf(address) }, () => $"i{silo}", TimeProvider.System,
            NullLogger.Instance);
        await new StoredGrain(store, $"g{silo}").CountAsync(0, 1_100);
        Assert.Equal(100, await new StoredGrain(store, $"g{silo}", activation: 2).CountAsync(0, 1_200));
        if (silo > 0) return;
        await using var strong = TestStore.OpenStrong(
            TestStore.OptionsOf(address), "test", new(new VolatileArbiter(), SiteId.Parse("a"), 4, () => "life"));
        var history = new CellHistory(1);
        history.Churn(60, cells: 6);
        await (await CellSide.HoldAsync(strong)).AssertHoldsAsync(history);
    }));

    private async Task<Arbitration.ChildProcess> StartPoolerAsync(int port)
    {
        var (program, folder) = (Tool.FindServer("pgbouncer"), Postgres.Folder);
        if (program is null) Assert.Skip("pgbouncer is not installed (apt-get install pgbouncer)");
        await ActiveActive.LocalWorld.Services.InstalledProgram.RunAsync("openssl", PostgresProcess.AsServer(
            "openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=pooler", "-addext", "subjectAltName=IP:127.0.0.1",
            "-keyout", $"{folder}/tls.key", "-out", $"{folder}/tls.crt"), default);
        await File.WriteAllTextAsync($"{folder}/users", $"\"tenant\" \"{PostgresProcess.Password}\"\n");
        await File.WriteAllTextAsync($"{folder}/pooler.ini", $"""
            [databases]
            rented = host=127.0.0.1 port={Postgres.Port}
            [pgbouncer]
            listen_addr = 127.0.0.1
            listen_port = {port}
            unix_socket_dir =
            auth_type = scram-sha-256
            auth_file = {folder}/users
            pool_mode = transaction
            default_pool_size = 2
            server_round_robin = 1
            server_login_retry = 1
            client_tls_sslmode = require
            client_tls_key_file = {folder}/tls.key
            client_tls_cert_file = {folder}/tls.crt
            """);
        var command = PostgresProcess.AsServer(program, $"{folder}/pooler.ini");
        return Arbitration.ChildProcess.Start(command[0], command.Skip(1), $"{folder}/pooler.log");
    }
}
