using ActiveActive.LocalWorld.Processes;
using ActiveActive.LocalWorld.Services;
using ActiveActive.PostgreSql;
using Npgsql;

namespace ActiveActive.WorldTests.Postgres;

/// <summary>A PostgreSQL as it is rented: its user owns one database, and is no superuser.</summary>
internal sealed class PostgresProcess : TestStore
{
    public const string Password = "p;w,d";

    private Arbitration.ChildProcess? _process;
    private string _adminPassword = "";

    public string Folder { get; } = TestFolder.Create();

    public int Port { get; set; } = FreePorts.Take();

    /// <summary>Each <c>name=value</c>, from the next start on.</summary>
    public List<string> Settings { get; } = [];

    /// <summary>Its version; null for the first that is installed.</summary>
    public PostgresBinaries? Binaries { get; init; }

    public override string ConnectionString =>
        $"Host=127.0.0.1;Port={Port};Database=rented;Username=tenant;Password='{Password}';Timeout=30";

    public override string? Missing => PostgresBinaries.Installed() is []
        ? "PostgreSQL is not installed (apt-get install postgresql)" : null;

    public string Data => Path.Combine(Folder, "data");

    public string AdminUrl => $"postgres://admin:{_adminPassword}@127.0.0.1:{Port}";

    public static IReadOnlyList<string> AsServer(params string[] command) =>
        ServiceUser.ForRoot()?.Run(InstalledProgram.Find("setpriv")!, command) ?? command;

    public override async Task StartAsync()
    {
        if (Missing is { } reason) Assert.Skip(reason);
        var (cluster, isNew) = (new PostgresCluster(Folder, Binaries), !Directory.Exists(Data));
        _adminPassword = await cluster.EnsureAsync("admin", default);
        string[] command = [.. cluster.Command(Port), .. Settings.SelectMany(setting => (string[])["-c", setting])];
        await Until.HoldsAsync("PostgreSQL to start", async () =>
        {
            // It refuses to start while a process of the killed one is still there.
            if (_process is not { HasExited: false }) _process = Arbitration.ChildProcess.Start(command[0], command[1..], $"{Folder}/log");
            return await Record.ExceptionAsync(() => ExecuteAsync("SELECT 1", "postgres")) is { } error
                ? error.Message + _process.Tail : null;
        });
        if (!isNew) return;
        await ExecuteAsync($"CREATE ROLE tenant LOGIN PASSWORD '{Password}'", "postgres");
        await ExecuteAsync("CREATE DATABASE rented OWNER tenant", "postgres");
    }

    public override async Task RenewAsync()
    {
        if (_process is not { HasExited: false }) await StartAsync();
        await ExecuteAsync("DROP SCHEMA IF EXISTS aa_test, aa_a, aa_b CASCADE");
    }

    public override Task KillAsync() => _process!.KillAsync();

    /// <summary>Shuts it down cleanly, which keeps unlogged tables.</summary>
    public async Task StopAsync()
    {
        Posix.Signal(_process!.Pid, PosixSignal.Interrupt);
        await Until.HoldsAsync("PostgreSQL to stop", () => Task.FromResult(_process.HasExited ? null : _process.Tail));
    }

    public override void LoseData() => Directory.Delete(Data, recursive: true);

    /// <summary>Runs statements as the provider's administrator.</summary>
    public async Task<object?> ExecuteAsync(string statements, string database = "rented")
    {
        var address = PostgresConnectionString.Parse($"{AdminUrl}/{database}?connect_timeout=30");
        await using var pool = NpgsqlDataSource.Create(address);
        await using var command = pool.CreateCommand(statements);
        return await command.ExecuteScalarAsync();
    }

    /// <summary>Runs one of PostgreSQL's programs on the database.</summary>
    public Task RunAsync(string program, params string[] arguments)
    {
        var file = Binaries?.Program(program)
            ?? PostgresBinaries.Installed().Select(installed => installed.Program(program)).First(File.Exists);
        return InstalledProgram.RunAsync(program, AsServer([file, "--dbname", $"{AdminUrl}/rented", .. arguments]), default);
    }

    /// <summary>A server that does not run yet, with the data that this one has now.</summary>
    /// <param name="isStandby">Whether it will follow this one, or is a snapshot of its disk.</param>
    public async Task<PostgresProcess> CopyAsync(bool isStandby)
    {
        var copy = new PostgresProcess();
        if (ServiceUser.ForRoot() is { } user) Posix.ChangeOwner(copy.Folder, user.UserId, user.GroupId);
        File.Copy($"{Folder}/password", $"{copy.Folder}/password");
        await RunAsync("pg_basebackup", ["--pgdata", copy.Data, "--checkpoint=fast", "--no-sync", .. isStandby ? ["-R"] : (string[])[]]);
        return copy;
    }

    /// <summary>Kills another server, and serves at its address.</summary>
    public async Task ReplaceAsync(PostgresProcess other)
    {
        await other.KillAsync();
        Port = other.Port;
        await StartAsync();
        if (await ExecuteAsync("SELECT pg_is_in_recovery()") is true) await ExecuteAsync("SELECT pg_promote()");
    }

    /// <summary>Takes the data of another server with <c>pg_upgrade</c>, and stops that one.</summary>
    public async Task UpgradeFromAsync(PostgresProcess old)
    {
        await ExecuteAsync("DROP DATABASE rented", "postgres");
        await ExecuteAsync("DROP ROLE tenant", "postgres");
        var isAlike = Equals(await ExecuteAsync("SHOW data_checksums", "postgres"), await old.ExecuteAsync("SHOW data_checksums"));
        await Task.WhenAll(StopAsync(), old.StopAsync());
        foreach (var server in (PostgresProcess[])[this, old])
            await File.WriteAllLinesAsync($"{server.Data}/pg_hba.conf", ["local all all trust", "host all all 127.0.0.1/32 scram-sha-256"]);
        File.Copy($"{old.Folder}/password", $"{Folder}/password", overwrite: true);
        if (!isAlike) await RunHereAsync("pg_checksums", "--disable", "--no-sync", Data);
        await RunHereAsync("pg_upgrade", "-U", "admin", "-b", old.Binaries!.Folder, "-d", old.Data, "-D", Data);
        await StartAsync();

        Task RunHereAsync(string program, params string[] arguments) =>
            InstalledProgram.RunAsync(program, AsServer(["env", "-C", Folder, Binaries!.Program(program), .. arguments]), default);
    }

    public override async ValueTask DisposeAsync()
    {
        // A killed one would leave its shared memory behind.
        if (_process is { HasExited: false }) await StopAsync();
        if (_process is not null) await _process.DisposeAsync();
        Directory.Delete(Folder, recursive: true);
    }
}

/// <summary>One server for all tests of a class.</summary>
public sealed class SharedPostgres : IAsyncLifetime
{
    internal PostgresProcess Server { get; } = new() { IsShared = true };

    public async ValueTask InitializeAsync()
    {
        if (Server.Missing is null) await Server.StartAsync();
    }

    public ValueTask DisposeAsync() => Server.DisposeAsync();
}
