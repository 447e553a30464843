using ActiveActive.LocalWorld.Arbiters;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.LocalWorld.Processes;
using ActiveActive.LocalWorld.Services;

namespace ActiveActive.LocalWorld.Roles;

/// <summary>Services profile: three members of etcd, at A, at B, and at W, which belongs to no site.</summary>
/// <remarks>
/// <para>Pre-vote: without it, after a one-way loss or a cut between two members, the isolated one keeps raising the term and every client
/// stalls. The default since 3.5, but installed packages may be older.</para>
/// <para>Heartbeat and election timeouts are etcd's defaults: shorter ones cause leader changes on a merely busy machine.</para>
/// <para>Compaction: sessions are renewed every second, and etcd keeps every revision of them until told otherwise. Entries kept in memory
/// before a snapshot are bounded for the same reason.</para>
/// </remarks>
internal sealed class EtcdRole(HttpClient http) : IWorldRole
{
    /// <inheritdoc/>
    public Task<IReadOnlyList<ProcessSpec>> PlanAsync(WorldPlan plan, CancellationToken cancellationToken)
    {
        var program = InstalledProgram.Find("etcd") ?? throw new WorldException(
            "etcd is not installed; profile 'services' needs the packages redis-server, postgresql and etcd-server (apt-get install "
            + "redis-server postgresql etcd-server).");
        var members = ArbiterMembers.Of(plan, ArbiterPlan.Etcd).All;
        plan.Arbiter = new ArbiterPlan(ArbiterPlan.Etcd, [.. members.Select(m => m.ClientUrl)], null);
        var far = ArbiterMembers.OfFarSite(plan, ArbiterPlan.Etcd);
        return Task.FromResult<IReadOnlyList<ProcessSpec>>(
            [.. members.Select(m => Plan(m, members, program)), .. far.Select(m => Plan(m, far, program))]);
    }

    private ProcessSpec Plan(ArbiterMembers.Member member, IReadOnlyList<ArbiterMembers.Member> members, string program) => new()
    {
        Name = member.Process,
        Site = member.Site,
        Kind = "etcd",
        Role = ProcessRole.Arbiter,
        FileName = program,
        Arguments =
        [
            "--name", member.Name, "--data-dir", member.Data,
            "--listen-client-urls", member.ClientUrl.Origin(), "--advertise-client-urls", member.ClientUrl.Origin(),
            "--listen-peer-urls", Peer(member), "--initial-advertise-peer-urls", Peer(member),
            "--initial-cluster", string.Join(',', members.Select(m => $"{m.Name}={Peer(m)}")), "--initial-cluster-token", "activeactive",
            "--pre-vote", "--heartbeat-interval", "100", "--election-timeout", "1000",
            "--auto-compaction-mode", "revision", "--auto-compaction-retention", "10000", "--snapshot-count", "10000",
            "--logger", "zap", "--log-level", "warn",
        ],
        Endpoint = member.ClientUrl.Origin(),
        OperationsUrl = member.ClientUrl.Origin(),
        // Does a linearizable read, so only a member of a quorum is healthy.
        Probe = new HttpProbe(http, member.ClientUrl, "/health"),
        // All members stop together, and the leader would wait 7 s for a successor. What it acknowledged is on disk.
        StopWithin = TimeSpan.FromSeconds(1),
    };

    private static string Peer(ArbiterMembers.Member member) => $"http://{member.PeerText}";
}
