using System.Net;
using System.Security.Cryptography;
using System.Text.Json;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.LocalWorld.Ports;
using ActiveActive.Planning;
using ActiveActive.World;

namespace ActiveActive.LocalWorld.Arbiters;

/// <summary>The three members of a world's arbiter and their peer addresses.</summary>
/// <remarks>
/// <para>Consensus identifies members by these addresses, and its data outlives a run. If they were chosen at each start, a member could
/// come back under an address that another had voted under. So they are chosen once and stored with the data. Their ports are drawn
/// outside the blocks of worlds, because a world may get another block at its next start.</para>
/// <para>Client addresses are different: free ones are chosen at each start.</para>
/// </remarks>
internal sealed class ArbiterMembers
{
    private const int LowestPort = 12000;

    /// <summary>Ports of one arbiter. Two worlds that draw from the same grid overlap less often.</summary>
    private const int Grid = 4;

    private ArbiterMembers(string folder, IReadOnlyList<Member> all)
    {
        Folder = folder;
        All = all;
    }

    /// <summary>Folder of the arbiter's data.</summary>
    public string Folder { get; }

    /// <summary>In three sites, or in two and a witness. A site that is added later gets none.</summary>
    public IReadOnlyList<Member> All { get; }

    /// <summary>Reads the members from a world's data, or chooses them if there are none yet.</summary>
    /// <param name="plan">The world.</param>
    /// <param name="kind">The implementation: each kind has its own data and members.</param>
    /// <exception cref="WorldException">The record of them cannot be read.</exception>
    public static ArbiterMembers Of(WorldPlan plan, string kind)
    {
        var folder = Directory.CreateDirectory(Path.Combine(plan.Folder.Path, "arbiter", kind)).FullName;
        var file = Path.Combine(folder, "members.json");
        string[] sites = [.. plan.Sites.Select(s => s.Site)];
        SkipPort(plan);
        var endpoints = File.Exists(file) ? Read(file) : Draw(file, [.. LocalSites.Arbiters(sites)]);
        string[] names = [.. sites.Append(LocalSites.Witness).Where(endpoints.ContainsKey)];
        if (names.Length != LocalSites.Arbiters(sites).Count())
            throw Unusable(file, $"it does not name the members {string.Join(", ", LocalSites.Arbiters(sites))}.");
        return new ArbiterMembers(
            folder,
            [.. names.Select(n => new Member(n, sites.Contains(n) ? n : "", endpoints[n], plan.TakeUrl(), Path.Combine(folder, n)))]);
    }

    /// <summary>The only member of the far site's arbiter, which it notes in the plan; none if there is no far site.</summary>
    /// <inheritdoc cref="Of"/>
    public static IReadOnlyList<Member> OfFarSite(WorldPlan plan, string kind)
    {
        if (plan.FarSite is not { } site) return [];
        var folder = Directory.CreateDirectory(Path.Combine(plan.Folder.Path, "arbiter", $"far-{kind}")).FullName;
        var file = Path.Combine(folder, "members.json");
        SkipPort(plan);
        var peer = (File.Exists(file) ? Read(file) : Draw(file, [site])).GetValueOrDefault(site)
            ?? throw Unusable(file, $"it does not name the member {site}.");
        plan.FarArbiter = plan.TakeUrl();
        return [new Member(site, site, peer, plan.FarArbiter, Path.Combine(folder, site)) { Process = WorldProcess.FarArbiter }];
    }

    /// <summary>The ports that follow in the block have been printed in guides, and users' scripts have them.</summary>
    private static void SkipPort(WorldPlan plan) => plan.Ports.Take();

    private static Dictionary<string, IPEndPoint> Draw(string file, string[] names)
    {
        var firsts = Enumerable.Range(0, (PortBlock.Lowest - LowestPort) / Grid).Select(step => LowestPort + step * Grid).ToArray();
        RandomNumberGenerator.Shuffle(firsts.AsSpan());
        var first = Array.Find(firsts, port => Enumerable.Range(port, names.Length).All(PortBlock.IsFree));
        if (first == 0) throw new WorldException($"the arbiter needs {names.Length} free ports from {LowestPort} to {PortBlock.Lowest}.");
        var endpoints = names.Index().ToDictionary(n => n.Item, n => new IPEndPoint(IPAddress.Loopback, first + n.Index));
        var draft = file + ".new";
        File.WriteAllText(draft, JsonSerializer.Serialize(endpoints.ToDictionary(e => e.Key, e => e.Value.ToString())));
        File.Move(draft, file, overwrite: true);
        return endpoints;
    }

    private static Dictionary<string, IPEndPoint> Read(string file)
    {
        try
        {
            var texts = JsonSerializer.Deserialize<Dictionary<string, string>>(File.ReadAllText(file)) ?? [];
            return texts.ToDictionary(t => t.Key, t => RequireFree(IPEndPoint.Parse(t.Value), file));
        }
        catch (Exception error) when (error is JsonException or FormatException or IOException or UnauthorizedAccessException)
        {
            throw Unusable(file, error.Message);
        }
    }

    /// <summary>Else a member would fail at every start, and its peers would call whatever listens there.</summary>
    private static IPEndPoint RequireFree(IPEndPoint peer, string file) =>
        !peer.Address.Equals(IPAddress.Loopback) || PortBlock.IsFree(peer.Port) ? peer : throw new WorldException(
            $"the arbiter of this world needs port {peer.Port} ('{file}'), which is in use: stop what listens there, or choose another "
            + "folder with --data.");

    private static WorldException Unusable(string file, string why) => new(
        $"'{file}' lists the arbiter members' addresses, but cannot be used: {why} Restore it, or choose another folder with --data.");

    /// <summary>One member.</summary>
    /// <param name="Name">Short name: the site's, or <c>w</c>.</param>
    /// <param name="Site">Its site; empty for the witness.</param>
    /// <param name="Peer">Where the other members reach it; constant for the life of the data.</param>
    /// <param name="ClientUrl">Where clients reach it during this run.</param>
    /// <param name="Data">Folder of its data.</param>
    internal sealed record Member(string Name, string Site, IPEndPoint Peer, Uri ClientUrl, string Data)
    {
        /// <summary>Name of its process.</summary>
        public string Process { get; init; } = $"arbiter-{Name}";

        /// <summary>The peer address as passed to the programs.</summary>
        public string PeerText => Peer.ToString();
    }
}
