using System.Net.Http.Json;
using System.Text.Json;
using ActiveActive.Arbitration;

namespace ActiveActive.WorldTests.Arbitration;

/// <summary>Three real etcd members.</summary>
public class EtcdCluster : ArbiterCluster
{
    private int[] _ports = [];
    private string _program = string.Empty;

    protected override Task<string?> PrepareAsync()
    {
        if (Tool.FindServer("etcd") is not { } program)
            return Task.FromResult<string?>("etcd is not installed (apt-get install etcd-server)");
        _program = program;
        _ports = FreePorts.Take(6);
        return Task.FromResult<string?>(null);
    }

    /// <summary>Client addresses of the members.</summary>
    public IReadOnlyList<Uri> Endpoints => [.. Enumerable.Range(0, 3).Select(Address)];

    /// <summary>Starts a one-member etcd on loopback, for tests that need flags of their own.</summary>
    internal static (ChildProcess Process, Uri Address) StartSingle(string program, string folder, string scheme, params string[] flags)
    {
        var ports = FreePorts.Take(2);
        var (client, peer) = ($"{scheme}://127.0.0.1:{ports[0]}", $"http://127.0.0.1:{ports[1]}");
        string[] arguments =
        [
            "--data-dir", Path.Combine(folder, "data"), "--listen-client-urls", client, "--advertise-client-urls", client,
            "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster", $"default={peer}", .. flags,
        ];
        return (ChildProcess.Start(program, arguments, Path.Combine(folder, "log")), new Uri(client));
    }

    /// <summary>Where a member listens.</summary>
    protected virtual string Host(int member) => "127.0.0.1";

    /// <summary>Heartbeat interval and election timeout, in ms. A leader that a busy machine stalls for a second keeps its role.</summary>
    protected virtual (int Heartbeat, int Election) Beats => (200, 2000);

    private protected virtual ChildProcess Launch(int member, string program, IEnumerable<string> arguments, string logFile) =>
        ChildProcess.Start(program, arguments, logFile);

    protected override IArbiter CreateClient() =>
        new EtcdArbiter(new EtcdArbiterOptions { Endpoints = [.. Endpoints], RequestTimeout = Patience }, TimeProvider.System);

    protected override async Task<bool> LeadsAsync(int member)
    {
        using var response = await Http.PostAsJsonAsync(new Uri(Address(member), "/v3/maintenance/status"), new { });
        var status = await response.Content.ReadFromJsonAsync<JsonElement>();
        return status.TryGetProperty("leader", out var leader)
            && leader.GetString() == status.GetProperty("header").GetProperty("member_id").GetString();
    }

    protected override async Task<bool> HasLeaderAsync(int member)
    {
        using var answer = await Http.GetAsync(new Uri(Address(member), "/health"));
        return answer.IsSuccessStatusCode;
    }

    private protected override ChildProcess StartProcess(int member, string logFile) => Launch(
        member,
        _program,
        [
            "--name", $"m{member}",
            "--data-dir", Path.Combine(Folder, $"m{member}"),
            "--listen-client-urls", Client(member), "--advertise-client-urls", Client(member),
            "--listen-peer-urls", Peer(member), "--initial-advertise-peer-urls", Peer(member),
            "--initial-cluster", string.Join(',', Enumerable.Range(0, 3).Select(i => $"m{i}={Peer(i)}")),
            "--pre-vote", "--heartbeat-interval", $"{Beats.Heartbeat}", "--election-timeout", $"{Beats.Election}",
        ],
        logFile);

    private Uri Address(int member) => new(Client(member));

    private string Client(int member) => $"http://{Host(member)}:{_ports[member]}";

    private string Peer(int member) => $"http://{Host(member)}:{_ports[3 + member]}";
}
