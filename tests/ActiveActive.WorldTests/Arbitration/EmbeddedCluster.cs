using ActiveActive.Arbitration;

namespace ActiveActive.WorldTests.Arbitration;

/// <summary>Three real members of the embedded arbiter, with mutual TLS and snapshots frequent enough to be exercised.</summary>
public sealed class EmbeddedCluster : ArbiterCluster
{
    public const string Key = "a-key-for-this-test-only";
    private const int SnapshotEvery = 64;
    private int[] _ports = [];
    private TestAuthority? _authority;

    public IEnumerable<Uri> Addresses => Enumerable.Range(0, 3).Select(Address);

    protected override Task<string?> PrepareAsync()
    {
        _ports = FreePorts.Take(6);
        _authority = new TestAuthority(Folder);
        File.WriteAllText(Path.Combine(Folder, "key"), Key);
        return Task.FromResult<string?>(null);
    }

    /// <summary>A client with any key; the caller's to dispose.</summary>
    public EmbeddedArbiter CreateClient(string key) =>
        new(new EmbeddedArbiterOptions { Endpoints = [.. Addresses], Key = key, RequestTimeout = Patience }, TimeProvider.System);

    protected override IArbiter CreateClient() => CreateClient(Key);

    /// <summary>A member whose answer to a snapshot came late refuses that snapshot from then on, and needs the next.</summary>
    protected override async Task MoveLogOnAsync()
    {
        using var client = CreateClient(Key);
        // Reads are entries too, and a snapshot is offered only once a later entry is applied.
        for (var entry = 0; entry < SnapshotEvery + 2; entry++)
            if (!(await client.ReadAsync(["probe"], CancellationToken.None)).IsAvailable) return;
    }

    protected override async Task<bool> LeadsAsync(int member)
    {
        var metrics = await Http.GetStringAsync(new Uri(Address(member), "/metrics"));
        return metrics.Split('\n').Any(line => line.StartsWith("arbiter_leader{", StringComparison.Ordinal) && line.Split(' ')[1] == "1");
    }

    protected override async Task<bool> HasLeaderAsync(int member)
    {
        using var answer = await Http.GetAsync(new Uri(Address(member), "/readyz"));
        return answer.IsSuccessStatusCode;
    }

    private protected override ChildProcess StartProcess(int member, string logFile)
    {
        var (certificate, privateKey) = _authority!.Issue($"member-{member}");
        return ChildProcess.Start(
            "dotnet",
            [
                Path.Combine(AppContext.BaseDirectory, "../../LocalArbiter/release/LocalArbiter.dll"),
                $"--Arbiter:Name=m{member}",
                $"--Arbiter:ListenUrl={Address(member)}",
                $"--Arbiter:RaftEndpoint=127.0.0.1:{_ports[3 + member]}",
                .. Enumerable.Range(0, 3).Select(i => $"--Arbiter:Members:{i}=127.0.0.1:{_ports[3 + i]}"),
                $"--Arbiter:DataFolder={Path.Combine(Folder, $"m{member}")}",
                $"--Arbiter:KeyFile={Path.Combine(Folder, "key")}",
                $"--Arbiter:CertificateFile={certificate}",
                $"--Arbiter:PrivateKeyFile={privateKey}",
                $"--Arbiter:AuthorityFile={_authority.CertificateFile}",
                $"--Arbiter:SnapshotEvery={SnapshotEvery}",
                // Leaders change only when a test kills one, not on a busy machine: tests expect the outcomes of a quiet cluster.
                "--Arbiter:LowerElectionTimeoutMilliseconds=1500",
                "--Arbiter:UpperElectionTimeoutMilliseconds=2500",
            ],
            logFile);
    }

    private Uri Address(int member) => new($"http://127.0.0.1:{_ports[member]}");
}
