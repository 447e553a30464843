using System.Text.Json;
using ActiveActive.Client.Commands;
using ActiveActive.Gateway.Admin.Drills;
using ActiveActive.Gateway.Admin.Traffic;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Testing;
using ActiveActive.Tests.Security;
using ActiveActive.Tests.Strong;

namespace ActiveActive.Tests.Drills;

/// <summary>
/// Somebody's application as it is deployed: its own service id, a gateway without the shop in each site, TLS and an operator's key, and
/// no launcher. Its fault program waits until the test has done what it was told.
/// </summary>
[System.Runtime.Versioning.UnsupportedOSPlatform("windows")]
internal sealed class Deployed : IAsyncDisposable
{
    private readonly TestSecrets _secrets = new();
    private readonly Dictionary<string, WebApplication> _gateways = [];
    private readonly Dictionary<string, string> _admins = new()
    {
        ["b"] = $"https://127.0.0.1:{FreePorts.Take()}", ["a"] = $"https://127.0.0.1:{FreePorts.Take()}",
    };
    private readonly string _key;
    private readonly string _certificate;
    private int _answered;

    public Deployed(bool isReplicated)
    {
        var options = new TwoSitesOptions
        {
            LikeProduction = true,
            Settings =
            {
                ["Silo:ServiceId"] = "theirs", ["Sharing:Default"] = "Strong", ["Replication:Enabled"] = $"{isReplicated}",
                ["Strong:Groups"] = "4", ["Strong:ScrubStatesPerSecond"] = "0", ["Membership:Invariant"] = "System.Data.SQLite",
            },
        };
        Sites = TestSites.Prepare(["a", "b"], null, options);
        foreach (var site in Sites.All)
        {
            site.Settings["Membership:ConnectionString"] = Membership(site.Id.Value);
            site.Memory.Others = [.. Sites.All.Where(other => other != site).Select(other => other.Id)];
        }

        _key = _secrets.Write("ann.key", "the-long-key-of-the-operator-ann\n");
        _certificate = _secrets.Issue("gateway");
        _secrets.Write("told", "");
        Program = _secrets.Write("faults.sh", """
            #!/bin/sh
            cd "$(dirname "$0")" && echo "$@" >> told && n=$(grep -c . told)
            while [ -e told ] && [ ! -e "done.$n" ]; do sleep 0.05; done

            """);
        File.SetUnixFileMode(Program, UnixFileMode.UserRead | UnixFileMode.UserExecute);
    }

    public TestSites Sites { get; }

    public string Program { get; }

    /// <summary>The arguments of each run of the program.</summary>
    public string[] Told => File.ReadAllLines(Path.Combine(_secrets.Folder, "told"));

    public async Task StartAsync()
    {
        await Sites.World.CreateGroupsAsync(Sites["a"].ReadSettings(0), default);
        await Task.WhenAll(Sites.All.Select(site => site.StartAsync()));
        await Task.WhenAll(Sites.All.Select(site => site.WhenAcquaintedAsync(default)));
        foreach (var site in _admins.Keys) await StartGatewayAsync(site);
        await WholeAsync();
    }

    public Task WholeAsync() => Until.HoldsAsync("nothing to be missing", async () =>
    {
        foreach (var gateway in _gateways.Values)
        {
            if (await gateway.Services.GetRequiredService<DrillHands>().MissingAsync(null, default) is { } missing) return missing;
            if (gateway.Services.GetRequiredService<PolicyExchange>().Peers.Single().Error is { } error) return error;
        }

        return null;
    });

    public async Task StartGatewayAsync(string site)
    {
        var other = _admins.Keys.Single(key => key != site);
        string[] settings =
        [
            $"Gateway:Site={site}", $"Gateway:Name=gateway-{site}", "Gateway:ServiceId=theirs", "Gateway:PublicUrl=https://127.0.0.1:0",
            $"Gateway:AdminUrl={_admins[site]}", $"Gateway:Peers:gateway-{other}={_admins[other]}",
            $"Gateway:AdminKeyFile={_secrets.Folder}/{site}.key", $"Gateway:DataFolder={_secrets.Folder}/{site}",
            $"Operators:Keys:ann:File={_key}", "Operators:Keys:ann:Role=break",
            $"Tls:CertificateFile={_certificate}", $"Tls:AuthorityFile={_secrets.Authority}", "Tls:AllowPlainText=Clusters",
            .. _admins.Keys.SelectMany(id => new[]
            {
                $"Clusters:{id}:Membership:Invariant=System.Data.SQLite", $"Clusters:{id}:Membership:ConnectionString={Membership(id)}",
                $"Clusters:{id}:PlainText=true",
            }),
        ];
        var builder = WebApplication.CreateBuilder(settings);
        builder.Logging.ClearProviders();
        var app = _gateways[site] = builder.AddActiveActiveGateway().Build();
        app.MapActiveActiveGateway();
        await app.StartAsync();
    }

    public async Task StopGatewayAsync(string site)
    {
        _gateways.Remove(site, out var app);
        await app!.StopAsync();
        await app.DisposeAsync();
    }

    /// <summary>Runs the command line. It tries the gateway of site b first.</summary>
    public async Task<(int Code, string Text)> RunAsync(string[] words, CancellationToken stop = default)
    {
        using var text = new StringWriter();
        var code = await ClientProgram.RunAsync(
            [.. words, "--admin", string.Join(',', _admins.Values), "--key-file", _key, "--authority", _secrets.Authority],
            text, text, _ => null, stop);
        if (!words.Contains("--json")) TestContext.Current.TestOutputHelper?.WriteLine($"$ client {string.Join(' ', words)}\n{text}");
        return (code, text.ToString());
    }

    /// <summary>Runs a drill of some steps on site b.</summary>
    public Task<(int Code, string Text)> DrillAsync(string steps, CancellationToken stop = default) => RunAsync(
        ["drill", "run", _secrets.Write("mine.json", $$"""{ "name": "mine", "steps": [{{steps}}] }"""), "--site", "b", "--force",
            "--fault-command", Program], stop);

    public async Task<JsonElement> ReportAsync() => JsonElement.Parse((await RunAsync(["drill", "report", "--json"])).Text);

    /// <summary>Waits until the program is run with some words, and lets it end once something is done.</summary>
    public async Task ToldAsync(Task<(int Code, string Text)> command, string words, Func<Task>? act = null)
    {
        await Until.TrueAsync($"the program to be told '{words}'", () => Told.Length > _answered || command.IsCompleted);
        Assert.Equal(words, Told.ElementAtOrDefault(_answered) ?? (await command).Text);
        if (act is not null) await act();
        _secrets.Write($"done.{++_answered}", "");
    }

    /// <summary>Waits until no store has strong state of a drill's grains whose name or value has a text.</summary>
    public Task GoneAsync(string text) => Until.HoldsAsync($"the stores to have nothing of {text}", async () =>
    {
        var found = new List<string>();
        foreach (var site in Sites.All)
            await site.ChangeCellsAsync(cells =>
            {
                found.AddRange(cells.Cells.Values.Select(cell => cell.Whole())
                    .Where(cell => !cell.State.IsEmpty && cell.Name.StartsWith("test.", StringComparison.Ordinal))
                    .Select(cell => $"{cell.Name} {System.Text.Encoding.Latin1.GetString(cell.State.Span)}")
                    .Where(cell => cell.Contains(text, StringComparison.Ordinal)));
                return 0;
            });
        return found.FirstOrDefault();
    });

    public async ValueTask DisposeAsync()
    {
        foreach (var site in _gateways.Keys.ToArray()) await StopGatewayAsync(site);
        await Sites.DisposeAsync();
        _secrets.Dispose();
    }

    private string Membership(string site) => $"Data Source={_secrets.Folder}/{site}.db";
}
