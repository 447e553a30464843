using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using ActiveActive.WorldTests.Arbitration;

namespace ActiveActive.WorldTests.Networks;

/// <summary>
/// Network namespaces ("places") joined by a router that can drop traffic between them. The test runs at <see cref="Here"/>, which reaches
/// all of them.
/// </summary>
/// <remarks>
/// <para>A cut is silence, not an error: packets vanish in the router, those of open connections too.</para>
/// <para>Names say whose the namespaces are, so that what a killed test left behind is removed by the next one. Not for concurrent
/// use.</para>
/// </remarks>
internal sealed partial class TestNetwork : IAsyncDisposable
{
    /// <summary>The place of the test.</summary>
    public const string Here = "here";

    private const string Router = "router";
    private const int Networks = 512;

    private static readonly Lazy<string?> WhyNot = new(Try);
    private static int _count;

    private readonly string _prefix;
    private readonly string[] _places;
    private readonly string _leg;
    private int _network;

    private TestNetwork(string[] places)
    {
        var owner = Environment.ProcessId;
        var number = Interlocked.Increment(ref _count);
        _prefix = NetworkLeftovers.Prefix(owner, number);
        // A network card's name has at most 15 characters.
        _leg = $"aat{owner.ToString("x", CultureInfo.InvariantCulture)}.{number}";
        _places = places;
    }

    /// <summary>Why no network can be made on this machine; null when it can.</summary>
    public static string? Missing => WhyNot.Value;

    /// <summary>Makes a network of places; skips the test where that is not possible.</summary>
    /// <param name="places">Short names, e.g. <c>a</c>; at most 60.</param>
    public static async Task<TestNetwork> CreateAsync(params string[] places)
    {
        if (Missing is not null) Assert.Skip(Missing);
        NetworkLeftovers.Remove();
        var network = new TestNetwork(places);
        try
        {
            await network.BuildAsync();
            return network;
        }
        catch
        {
            await network.DisposeAsync();
            throw;
        }
    }

    /// <summary>The address of a place.</summary>
    public IPAddress AddressOf(string place) => Leg(place == Here ? 0 : IndexOf(place) + 1, 2);

    /// <summary>Starts a program at a place.</summary>
    public ChildProcess Start(string place, string program, IEnumerable<string> arguments, string logFile) =>
        ChildProcess.Start(Tools.Ip, ["netns", "exec", Namespace(place), program, .. arguments], logFile);

    /// <summary>A socket in a place's namespace, held by the test.</summary>
    public Socket CreateSocket(string place, SocketType type, ProtocolType protocol)
    {
        // A socket stays in its creating thread's namespace. The thread then exits, so no other work runs there.
        Socket? socket = null;
        Exception? failure = null;
        var thread = new Thread(() =>
        {
            try
            {
                using var space = File.OpenHandle($"/run/netns/{Namespace(place)}");
                if (SetNamespace(space, CloneNewNet) != 0)
                    throw new InvalidOperationException($"setns to '{place}' failed: error {Marshal.GetLastPInvokeError()}");
                socket = new Socket(AddressFamily.InterNetwork, type, protocol);
            }
            catch (Exception error)
            {
                failure = error;
            }
        });
        thread.Start();
        thread.Join();
        return failure is null ? socket! : throw new InvalidOperationException($"no socket at '{place}'", failure);
    }

    /// <summary>Drops all traffic from one place to another; the reverse direction stays open.</summary>
    public Task CutAsync(string from, string to) => CutAsync([from], [to]);

    /// <summary>Atomically starts dropping all traffic from some places to others; the reverse direction stays open.</summary>
    public Task CutAsync(IReadOnlyCollection<string> from, IReadOnlyCollection<string> to) => LoseAsync(Ways(from, to));

    /// <summary>Drops all traffic between two places; each still reaches the others.</summary>
    public Task SplitAsync(string one, string other) => SplitAsync([one], [other]);

    /// <summary>Atomically starts dropping all traffic between two sets of places.</summary>
    public Task SplitAsync(IReadOnlyCollection<string> some, IReadOnlyCollection<string> others) =>
        LoseAsync([.. Ways(some, others), .. Ways(others, some)]);

    /// <summary>Drops all traffic between these places and the rest. They still reach each other, and the test reaches them.</summary>
    public Task IsolateAsync(params string[] places) => SplitAsync(places, [.. _places.Except(places)]);

    /// <summary>Ends all cuts.</summary>
    public Task HealAsync() => NftAsync("flush set inet cuts pairs");

    /// <summary>Ends what still runs at the places and removes them.</summary>
    public ValueTask DisposeAsync()
    {
        NetworkLeftovers.Remove(_prefix);
        return ValueTask.CompletedTask;
    }

    private async Task BuildAsync()
    {
        await Tools.IpAsync("netns", "add", Namespace(Router));
        await Tools.IpAsync("link", "add", _leg, "type", "veth", "peer", "name", Here, "netns", Namespace(Router));
        await Tools.IpAsync("link", "set", _leg, "up");
        await ClaimAsync();
        await Tools.IpAsync("addr", "add", $"{Leg(0, 2)}/30", "dev", _leg);
        await InRouterAsync("addr", "add", $"{Leg(0, 1)}/30", "dev", Here);
        await InRouterAsync("link", "set", Here, "up");
        await Tools.IpAsync("route", "replace", Subnet, "via", $"{Leg(0, 1)}", "dev", _leg);
        foreach (var (index, place) in _places.Index()) await AddAsync(place, index + 1);
        await Tools.RunAsync(Tools.Ip, ["netns", "exec", Namespace(Router), "sh", "-c", "echo 1 > /proc/sys/net/ipv4/ip_forward"]);
        await NftAsync("""
            table inet cuts {
              set pairs { type ipv4_addr . ipv4_addr; }
              chain pass { type filter hook forward priority 0; policy accept; ip saddr . ip daddr @pairs drop; }
            }
            """);
    }

    private async Task AddAsync(string place, int leg)
    {
        // A bare "a" would be short for an option of ip.
        var card = $"to-{place}";
        await Tools.IpAsync("netns", "add", Namespace(place));
        await Tools.IpAsync(
            "link", "add", "name", card, "netns", Namespace(Router), "type", "veth", "peer", "name", "eth0", "netns", Namespace(place));
        await InRouterAsync("addr", "add", $"{Leg(leg, 1)}/30", "dev", card);
        await InRouterAsync("link", "set", "dev", card, "up");
        foreach (var command in new[] { "link set lo up", $"addr add {Leg(leg, 2)}/30 dev eth0", "link set eth0 up",
            $"route add default via {Leg(leg, 1)}" })
            await Tools.IpAsync(["-n", Namespace(place), .. command.Split(' ')]);
    }

    /// <summary>Takes a subnet that no other test of this machine has: of two that add the same route the kernel refuses one.</summary>
    private async Task ClaimAsync()
    {
        for (var attempt = 0; attempt < Networks; attempt++)
        {
            _network = (Environment.ProcessId + attempt) % Networks;
            var (exitCode, said) = await Tools.TryAsync(Tools.Ip, ["route", "add", Subnet, "dev", _leg]);
            if (exitCode == 0) return;
            if (!said.Contains("File exists", StringComparison.Ordinal))
                throw new InvalidOperationException($"ip route add {Subnet}: {said}");
        }

        throw new InvalidOperationException("all subnets of 198.18.0.0/15 are taken on this machine");
    }

    /// <summary>Of 198.18.0.0/15, which RFC 2544 sets aside for tests.</summary>
    private string Subnet => string.Create(CultureInfo.InvariantCulture, $"198.{18 + (_network >> 8)}.{_network & 255}.0/24");

    private IPAddress Leg(int leg, int end) => new([198, (byte)(18 + (_network >> 8)), (byte)_network, (byte)((4 * leg) + end)]);

    private int IndexOf(string place) =>
        Array.IndexOf(_places, place) is var index and >= 0
        ? index : throw new ArgumentException($"there is no place '{place}'", nameof(place));

    private string Namespace(string place) => _prefix + place;

    private Task InRouterAsync(params string[] arguments) => Tools.IpAsync(["-n", Namespace(Router), .. arguments]);

    private Task NftAsync(string commands) =>
        Tools.RunAsync(Tools.Ip, ["netns", "exec", Namespace(Router), Tools.Nft, "-f", "-"], commands);

    private static IEnumerable<(string From, string To)> Ways(IReadOnlyCollection<string> senders, IReadOnlyCollection<string> receivers) =>
        senders.SelectMany(_ => receivers, (sender, receiver) => (sender, receiver));

    private Task LoseAsync(IEnumerable<(string From, string To)> ways) =>
        NftAsync($"add element inet cuts pairs {{ {string.Join(", ", ways.Select(w => $"{AddressOf(w.From)} . {AddressOf(w.To)}"))} }}");

    private static string? Try()
    {
        if (!OperatingSystem.IsLinux()) return "network namespaces are Linux's";
        if (Environment.UserName != "root") return "network namespaces need root";
        if (Tools.Ip.Length == 0 || Tools.Nft.Length == 0) return "needs ip and nft: apt-get install iproute2 nftables";
        var name = NetworkLeftovers.Prefix(Environment.ProcessId, 0) + "try";
        var (exitCode, said) = Tools.TryAsync(Tools.Ip, ["netns", "add", name]).GetAwaiter().GetResult();
        if (exitCode != 0) return $"network namespaces cannot be made here: {said}";
        NetworkLeftovers.Remove(name);
        return null;
    }

    private const int CloneNewNet = 0x40000000;

    [LibraryImport("libc", EntryPoint = "setns", SetLastError = true)]
    private static partial int SetNamespace(SafeHandle space, int kind);
}
