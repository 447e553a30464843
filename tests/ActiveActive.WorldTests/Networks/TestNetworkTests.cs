using System.Net;
using System.Net.Sockets;
using System.Text;
using ActiveActive.WorldTests.Arbitration;
using ActiveActive.WorldTests.Harness;

namespace ActiveActive.WorldTests.Networks;

/// <summary>The network itself: a cut that cuts nothing would make every test on it pass.</summary>
[Collection(AloneTests.Name)]
public sealed class TestNetworkTests
{
    private static readonly TimeSpan Within = LastResort.Limit;

    [Fact]
    public async Task Cut_OneWay_LosesThatWayOnlyUntilHealed()
    {
        await using var network = await TestNetwork.CreateAsync("a", "b");
        using var a = Datagrams(network, "a");
        using var b = Datagrams(network, "b");
        await SendAsync(a, b, "open");
        Assert.Equal("open", await ReceiveAsync(b));

        await network.CutAsync("a", "b");
        await SendAsync(a, b, "lost");
        await SendAsync(b, a, "back");
        Assert.Equal("back", await ReceiveAsync(a));

        // Datagrams of one way do not overtake each other here: had the lost one come through, it would come first.
        await network.HealAsync();
        await SendAsync(a, b, "healed");
        Assert.Equal("healed", await ReceiveAsync(b));
    }

    [Fact]
    public async Task Split_OfTwoPlaces_LeavesTheThirdAndTheTestReachable()
    {
        await using var network = await TestNetwork.CreateAsync("a", "b", "w");
        using var a = Datagrams(network, "a");
        using var b = Datagrams(network, "b");
        using var w = Datagrams(network, "w");
        using var here = Datagrams(network, TestNetwork.Here);
        await network.SplitAsync("a", "b");

        await SendAsync(a, b, "lost");
        await SendAsync(b, a, "lost");
        foreach (var (from, to) in new[] { (a, w), (w, b), (b, here), (here, a) })
        {
            await SendAsync(from, to, "through");
            Assert.Equal("through", await ReceiveAsync(to));
        }
    }

    [Fact]
    public async Task Isolate_OpenConnection_FallsSilentAndGoesOnWhenHealed()
    {
        await using var network = await TestNetwork.CreateAsync("a", "b");
        using var listener = network.CreateSocket("b", SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Any, 0));
        listener.Listen();
        using var a = network.CreateSocket("a", SocketType.Stream, ProtocolType.Tcp);
        var accepting = listener.AcceptAsync();
        await a.ConnectAsync(network.AddressOf("b"), ((IPEndPoint)listener.LocalEndPoint!).Port).WaitAsync(Within);
        using var b = await accepting.WaitAsync(Within);

        await network.IsolateAsync("a");
        await a.SendAsync("one"u8.ToArray()); // TCP keeps sending it until it gets through
        await network.HealAsync();

        Assert.Equal("one", await ReceiveAsync(b));
    }

    [Fact]
    public async Task Start_AProgram_StandsAtThePlaceAndEndsWithTheNetwork()
    {
        var folder = TestFolder.Create();
        ChildProcess program;
        await using (var network = await TestNetwork.CreateAsync("a"))
        {
            program = network.Start("a", "sh", ["-c", "ip -4 -o addr show dev eth0; exec sleep 600"], Path.Combine(folder, "log"));
            await using (program)
            {
                while (!program.Tail.Contains($"inet {network.AddressOf("a")}/", StringComparison.Ordinal))
                {
                    Assert.False(program.HasExited, $"it ended: {program.Tail}");
                    await Task.Delay(20, TestContext.Current.CancellationToken);
                }

                await network.DisposeAsync();
                await Until.HoldsAsync("the program to end with its place", () => Task.FromResult(program.HasExited ? null : "it runs"));
            }
        }

        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    public async Task Leftovers_OfAProcessThatIsNoMore_AreRemovedAndThoseOfTheLivingStay()
    {
        await using var network = await TestNetwork.CreateAsync("a");
        var mine = NetworkLeftovers.All().Where(n => n.StartsWith($"aat-{Environment.ProcessId}-", StringComparison.Ordinal)).ToArray();
        var left = $"aat-{Environment.ProcessId}-1-1-a"; // of this number, of an earlier start
        await Tools.IpAsync("netns", "add", left);

        NetworkLeftovers.Remove();

        Assert.DoesNotContain(left, NetworkLeftovers.All());
        Assert.Superset(mine.ToHashSet(), NetworkLeftovers.All().ToHashSet());
        Assert.NotEmpty(mine);
    }

    private static Socket Datagrams(TestNetwork network, string place)
    {
        var socket = place == TestNetwork.Here
            ? new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp)
            : network.CreateSocket(place, SocketType.Dgram, ProtocolType.Udp);
        socket.Bind(new IPEndPoint(network.AddressOf(place), 0));
        return socket;
    }

    private static Task<int> SendAsync(Socket from, Socket to, string text) =>
        from.SendToAsync(Encoding.UTF8.GetBytes(text), to.LocalEndPoint!);

    private static async Task<string> ReceiveAsync(Socket socket)
    {
        var buffer = new byte[64];
        return Encoding.UTF8.GetString(buffer, 0, await socket.ReceiveAsync(buffer).WaitAsync(Within));
    }
}
