using System.Diagnostics;
using System.Net.NetworkInformation;
using ActiveActive.Tests.Gateway;

namespace ActiveActive.Tests.Dns;

/// <summary>A real PowerDNS asks a gateway, and <c>dig</c> asks PowerDNS.</summary>
[Collection<OnShopGateway>]
public sealed class PowerDnsTests(ShopGateway shop) : IAsyncLifetime
{
    private readonly string _folder = TestFolder.Create();
    private Process? _server;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        if (_server is not null)
        {
            _server.Kill();
            await _server.WaitForExitAsync();
            _server.Dispose();
        }
    }

    [Fact]
    public async Task Dig_OfTheShop_FollowsNetworkAndDrain()
    {
        var (dns, port) = (FreePorts.Take(), UnusedPort());
        await using var gateway = await RunningGateway.StartAsync(
            shop.Sites, null, $"Dns:Url=http://127.0.0.1:{dns}", "Dns:Zone=shop.example",
            "Dns:NameServer=ns1.shop.example 192.0.2.53,ns2.example",
            "Dns:Addresses:a=192.0.2.1", "Dns:Addresses:b=203.0.113.1,2001:db8::b");
        await gateway.WaitForSitesAsync();
        await StartServerAsync(dns, port);

        Assert.Equal("192.0.2.1", await DigAsync(port, "shop.example", "A"));
        Assert.Equal("2001:db8::b", await DigAsync(port, "shop.example", "AAAA"));
        Assert.Equal("", await DigAsync(port, "www.shop.example", "A"));
        Assert.Equal("192.0.2.53", await DigAsync(port, "ns1.shop.example", "A"));
        Assert.Equal("", await DigAsync(port, "ns1.shop.example", "AAAA"));
        Assert.Equal(["ns1.shop.example.", "ns2.example."], (await DigAsync(port, "shop.example", "NS")).Split('\n').Order());
        await Answer.SendAsync(gateway.Admin, "PUT", "/admin/traffic",
            """{"rules":[{"name":"office","match":{"networks":["10.0.0.0/8"]},"site":"b"}]}""");
        Assert.Equal("203.0.113.1", await DigAsync(port, "shop.example", "A", "+subnet=10.1.2.0/24"));
        Assert.Equal("192.0.2.1", await DigAsync(port, "shop.example", "A", "+subnet=198.51.100.0/24"));
        await Answer.SendAsync(gateway.Admin, "POST", "/admin/sites/a/drain");
        Assert.Equal("203.0.113.1", await DigAsync(port, "shop.example", "A"));
        Assert.Equal("""{"site":"a","share":0}""", await gateway.Public.GetStringOfAsync("/readyz/site", 503));
        await Answer.SendAsync(gateway.Admin, "POST", "/admin/sites/a/undrain");
        Assert.Equal("""{"site":"a","share":100}""", await gateway.Public.GetStringOfAsync("/readyz/site", 200));
    }

    /// <summary>A UDP port cannot be reserved for another process, so this one is below those that the system hands out.</summary>
    private static int UnusedPort()
    {
        var machine = IPGlobalProperties.GetIPGlobalProperties();
        var used = machine.GetActiveUdpListeners().Concat(machine.GetActiveTcpListeners()).Select(listener => listener.Port);
        return Enumerable.Range(5_400, 1_000).Except(used).First();
    }

    private async Task StartServerAsync(int gateway, int port)
    {
        if (Tool.FindServer("pdns_server") is not { } program || Tool.Find("dig") is null)
        {
            Assert.Skip("needs a real name server: apt-get install pdns-server pdns-backend-remote dnsutils.");
            return;
        }

        // The settings are those of docs/reference/traffic.md.
        await File.WriteAllTextAsync(Path.Combine(_folder, "pdns.conf"), $"""
            launch=remote
            remote-connection-string=http:url=http://127.0.0.1:{gateway},timeout=60000
            edns-subnet-processing=yes
            cache-ttl=0
            query-cache-ttl=0
            negquery-cache-ttl=0
            zone-cache-refresh-interval=0
            local-address=127.0.0.1
            local-port={port}
            socket-dir={_folder}
            daemon=no
            guardian=no
            security-poll-suffix=
            setuid=
            setgid=
            """);
        _server = Process.Start(new ProcessStartInfo(program, [$"--config-dir={_folder}"])
        { RedirectStandardError = true, RedirectStandardOutput = true })!;
        _ = _server.StandardOutput.ReadToEndAsync(CancellationToken.None);
        var said = new List<string>();
        using var deadline = new CancellationTokenSource(LastResort.Limit);
        while (await _server.StandardError.ReadLineAsync(deadline.Token) is { } line)
        {
            said.Add(line);
            if (line.Contains("Done launching threads, ready to distribute questions", StringComparison.Ordinal))
            {
                _ = _server.StandardError.ReadToEndAsync(CancellationToken.None);
                return;
            }
        }

        Assert.Fail($"PowerDNS did not start: {string.Join('\n', said)}");
    }

    private static async Task<string> DigAsync(int port, string name, string type, params string[] more)
    {
        var dig = new ProcessStartInfo("dig", ["@127.0.0.1", "-p", $"{port}", "+short", "+tries=5", .. more, name, type]);
        return (await Tool.RunAsync(dig)).Output.Trim();
    }
}

/// <summary>Reads answers as they are.</summary>
internal static class PlainAnswers
{
    public static async Task<string> GetStringOfAsync(this HttpClient http, string path, int status)
    {
        using var answer = await http.GetAsync(new Uri(path, UriKind.Relative), TestContext.Current.CancellationToken);
        Assert.Equal(status, (int)answer.StatusCode);
        return await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
    }
}
