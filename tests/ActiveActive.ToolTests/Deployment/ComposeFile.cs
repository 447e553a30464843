using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using System.Text.RegularExpressions;
using ActiveActive.Tests.Architecture;

namespace ActiveActive.Tests.Deployment;

/// <summary>A compose file as an engine reads it, with the values of <c>.env.example</c>.</summary>
/// <param name="Services">Its services.</param>
/// <param name="Networks">Its networks, with the addresses that the engine may give away where not all of them are.</param>
internal sealed partial record ComposeFile(
    IReadOnlyDictionary<string, ComposeService> Services, IReadOnlyDictionary<string, string?> Networks)
{
    /// <summary>Everything on one machine.</summary>
    public const string OneMachine = "docker-compose.yml";

    /// <summary>The values that differ in an earlier release's <c>.env</c>.</summary>
    public static readonly (string, string)[] OfEarlierReleases =
        [("SECURITY", "plain"), ("ADMIN_KEY", "a-key-of-their-own"), ("SQL_PASSWORD", "sql"), ("STORE_PASSWORD", "store"),
            ("ADMIN_ADDRESS", "")];

    private static readonly ConcurrentDictionary<string, ComposeFile> Known = new();

    public IEnumerable<ComposeService> Silos => Services.Values.Where(s => s.Environment.ContainsKey("Silo__Name"));

    public IEnumerable<ComposeService> Gateways => Services.Values.Where(s => s.Environment.ContainsKey("Gateway__Name"));

    /// <summary>Reads a file with all of its profiles.</summary>
    public static async Task<ComposeFile> ReadAsync(string file = OneMachine)
    {
        if (Known.TryGetValue(file, out var known)) return known;
        return Known[file] = await ReadAsync(file, []);
    }

    /// <summary>Reads a file with other values.</summary>
    public static async Task<ComposeFile> ReadAsync(string file, params (string Name, string Value)[] changes)
    {
        Tool.Require("docker-compose", "docker-compose, 2.24 or later");
        var start = new ProcessStartInfo(
            "docker-compose", ["--env-file", ".env.example", "--profile", "*", "-f", file, "config", "--format", "json"])
        {
            WorkingDirectory = Repository.Root,
            // A host of its own has to be told where the others are.
            Environment =
            {
                ["HOST_A"] = "192.0.2.1", ["HOST_B"] = "192.0.2.2", ["HOST_W"] = "192.0.2.3",
                ["SECRETS_A"] = "/etc/activeactive", ["SECRETS_B"] = "/etc/activeactive",
            },
        };
        foreach (var (name, value) in changes) start.Environment[name] = value;
        return await ReadAsync(file, start);
    }

    /// <summary>Reads a file that <c>activeactive deploy</c> has written, with its own <c>.env</c> and no profile.</summary>
    public static Task<ComposeFile> ReadWrittenAsync(string file)
    {
        Tool.Require("docker-compose", "docker-compose, 2.24 or later");
        return ReadAsync(file, new ProcessStartInfo("docker-compose", ["-f", file, "config", "--format", "json"]));
    }

    /// <summary>Each service that a setting names shares a network with it, or is among these, behind a published port.</summary>
    public void AssertReaches(IReadOnlyList<ComposeService> elsewhere)
    {
        var named = 0;
        foreach (var service in Services.Values)
            foreach (Match address in Address().Matches(string.Join(' ', service.Environment.Values.Concat(service.Command))))
            {
                var (name, port) = (address.Groups["name"].Value, address.Groups["port"].Success
                    ? int.Parse(address.Groups["port"].ValueSpan, System.Globalization.CultureInfo.InvariantCulture) : 5432);
                named++;
                if (name == service.Name) continue;
                if (Services.TryGetValue(name, out var other))
                    Assert.True(other.Networks.Keys.Intersect(service.Networks.Keys).Any(),
                        $"{service.Name} shares no network with {name}");
                else
                    Assert.True(
                        elsewhere.Any(o => o.Ports.Contains((service.Elsewhere.GetValueOrDefault(name, ""), port, TargetOf(o, port)))
                            && o.Name == name),
                        $"{service.Name} does not reach {name}:{port}");
            }

        Assert.True(named > 2, $"only {named} addresses were found");
    }

    private static async Task<ComposeFile> ReadAsync(string file, ProcessStartInfo start)
    {
        var (code, output, error) = await Tool.RunAsync(start);
        Assert.True(code == 0, $"{file}: {error}");
        using var document = JsonDocument.Parse(output);
        return new(
            document.RootElement.GetProperty("services").EnumerateObject()
                .ToDictionary(s => s.Name, s => ComposeService.Read(s.Name, s.Value)),
            document.RootElement.GetProperty("networks").EnumerateObject().ToDictionary(n => n.Name, n => RangeOf(n.Value)));
    }

    private static int TargetOf(ComposeService service, int published) =>
        service.Ports.FirstOrDefault(p => p.Published == published).Target;

    private static string? RangeOf(JsonElement network) =>
        network.TryGetProperty("ipam", out var addresses) && addresses.TryGetProperty("config", out var pools)
        && pools[0].TryGetProperty("ip_range", out var range) ? range.GetString() : null;

    /// <summary>A service by its name, in a URL, a host and port, or a connection string to a database.</summary>
    [GeneratedRegex(@"\b(?<name>(silo|gateway|sql|front|store|hub|hub-redis|etcd)-\w(-\d)?)\b(:(?<port>\d+))?(?=[/,;\s]|$)")]
    private static partial Regex Address();
}

/// <summary>One service.</summary>
/// <param name="Name">Its name, under which the others reach it.</param>
/// <param name="Environment">Its environment.</param>
/// <param name="Command">Its command.</param>
/// <param name="Ports">What it publishes: the host's address and port, and its own port.</param>
/// <param name="Networks">Its networks, with its fixed address where it has one.</param>
/// <param name="Elsewhere">Names that lead to other hosts.</param>
/// <param name="Volumes">Where its named volumes are.</param>
/// <param name="Restart">When it is started again; null for what ends once it is done.</param>
/// <param name="LogSize">Where its log is cut; null when it never is.</param>
/// <param name="HasHealthCheck">Whether the engine can tell that it works.</param>
/// <param name="MemoryLimit">In bytes; null for none.</param>
internal sealed record ComposeService(
    string Name,
    IReadOnlyDictionary<string, string> Environment,
    IReadOnlyList<string> Command,
    IReadOnlyList<(string Address, int Published, int Target)> Ports,
    IReadOnlyDictionary<string, string?> Networks,
    IReadOnlyDictionary<string, string> Elsewhere,
    IReadOnlyDictionary<string, string> Volumes,
    string? Restart,
    string? LogSize,
    bool HasHealthCheck,
    string? MemoryLimit)
{
    public static ComposeService Read(string name, JsonElement service) => new(
        name,
        Members(service, "environment").ToDictionary(e => e.Name, e => e.Value.GetString() ?? ""),
        [.. Items(service, "command").Select(part => part.GetString()!)],
        [.. Items(service, "ports").Select(port => (
            port.GetProperty("host_ip").GetString()!,
            int.Parse(port.GetProperty("published").GetString()!, System.Globalization.CultureInfo.InvariantCulture),
            port.GetProperty("target").GetInt32()))],
        Members(service, "networks").ToDictionary(
            n => n.Name,
            n => n.Value.ValueKind == JsonValueKind.Object && n.Value.TryGetProperty("ipv4_address", out var own) ? own.GetString() : null),
        Items(service, "extra_hosts").Select(host => host.GetString()!.Split('=', 2)).ToDictionary(host => host[0], host => host[1]),
        Items(service, "volumes").Where(v => v.GetProperty("type").GetString() == "volume")
            .ToDictionary(v => v.GetProperty("source").GetString()!, v => v.GetProperty("target").GetString()!),
        service.TryGetProperty("restart", out var restart) ? restart.GetString() : null,
        Members(service, "logging").Where(l => l.Name == "options").SelectMany(l => l.Value.EnumerateObject())
            .Where(o => o.Name == "max-size").Select(o => o.Value.GetString()).FirstOrDefault(),
        service.TryGetProperty("healthcheck", out _),
        service.TryGetProperty("mem_limit", out var memory) ? memory.ToString() : null);

    private static JsonElement.ObjectEnumerator Members(JsonElement service, string key) =>
        service.TryGetProperty(key, out var found) && found.ValueKind == JsonValueKind.Object ? found.EnumerateObject() : default;

    private static JsonElement.ArrayEnumerator Items(JsonElement service, string key) =>
        service.TryGetProperty(key, out var found) && found.ValueKind == JsonValueKind.Array ? found.EnumerateArray() : default;
}
