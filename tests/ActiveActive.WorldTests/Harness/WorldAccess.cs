using System.Net;
using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActiveActive.Client.Admin;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.World;

namespace ActiveActive.WorldTests.Harness;

/// <summary>What a user of a world that runs needs: its addresses, its key, and a client.</summary>
internal sealed class WorldAccess : IDisposable
{
    private readonly IReadOnlyDictionary<string, TestCaller> _callers;

    private WorldAccess(WorldDocument world, string control, string key)
    {
        World = world;
        Control = control;
        Key = key;
        Addresses = new WorldAddresses(
            world.Gateways.ToDictionary(g => g.Site, g => g.Endpoint), world.Gateways.ToDictionary(g => g.Site, g => g.OperationsUrl!),
            key);
        Clients = new WorldClients(Addresses, TimeProvider.System);
        _callers = Clients.Callers();
    }

    /// <summary>The document as it was when the world had become whole.</summary>
    public WorldDocument World { get; private set; }

    /// <summary>The control endpoint.</summary>
    public string Control { get; }

    /// <summary>The key.</summary>
    public string Key { get; }

    /// <summary>Where callers and operators go.</summary>
    public WorldAddresses Addresses { get; }

    /// <summary>Follows no redirects and keeps no cookies.</summary>
    public HttpClient Http => Clients.Http;

    /// <summary>The launcher's own clients.</summary>
    public WorldClients Clients { get; }

    /// <summary>Reads what <c>world.json</c> says about a world that is ready, and waits until it is whole.</summary>
    public static async Task<WorldAccess> OpenAsync(LauncherProcess launcher)
    {
        await launcher.ReadyAsync();
        var world = JsonSerializer.Deserialize(
            await File.ReadAllTextAsync(Path.Combine(launcher.Data, "world.json")), WorldJson.Default.WorldDocument)!;
        Assert.True(world.Ready, "world.json says that the world is not ready after the event said it is");
        var access = new WorldAccess(
            world, (string)launcher.Starting!["control"]!, (await File.ReadAllTextAsync(Path.Combine(launcher.Data, "admin.key"))).Trim());
        await Until.HoldsAsync("the world to be whole", access.MissingAsync);
        access.World = await access.Admin.GetWorldAsync(TestContext.Current.CancellationToken);
        return access;
    }

    /// <summary>What keeps the world from being whole; null when nothing does.</summary>
    public Task<string?> MissingAsync() => Clients.MissingAsync(TestContext.Current.CancellationToken);

    /// <summary>What an operator can do.</summary>
    public AdminClient Admin => Clients.Admin;

    /// <summary>All faults, oldest first.</summary>
    public async Task<IReadOnlyList<FaultStatus>> FaultsAsync()
    {
        using var answer = await SendAsync(HttpMethod.Get, $"{Control}/faults", withKey: true);
        return (await answer.Content.ReadFromJsonAsync(WorldJson.Default.IReadOnlyListFaultStatus))!;
    }

    /// <summary>Begins a fault that lasts until it is healed.</summary>
    public async Task BreakAsync(string kind, string target)
    {
        var order = new JsonObject { ["kind"] = kind, ["target"] = target, ["durationSeconds"] = 600 };
        using var answer = await SendAsync(HttpMethod.Post, $"{Control}/faults", order, withKey: true);
        Assert.Equal(HttpStatusCode.Created, answer.StatusCode);
    }

    /// <summary>
    /// Ends every fault of a target, or all there are. An order that was answered late has been repeated, and its fault is there twice.
    /// </summary>
    public async Task HealAsync(string? target = null)
    {
        foreach (var fault in (await FaultsAsync()).Where(f => f.State == "active" && f.Target == (target ?? f.Target)))
        {
            using var healed = await SendAsync(HttpMethod.Delete, $"{Control}/faults/{fault.Id}", withKey: true);
            Assert.Equal(HttpStatusCode.OK, healed.StatusCode);
        }
    }

    /// <summary>Calls as a caller of a site would: it prefers that site at either gateway, and retries for a while.</summary>
    public Task<GatewayReply> CallAsync(string site, GatewayCall call, CancellationToken stop) =>
        new Polling(TimeProvider.System, TimeSpan.FromSeconds(20), TimeSpan.FromMilliseconds(200))
            .UntilAsync(() => _callers[site].SendAsync(call with { PreferSite = site }, stop), IsFinal, stop);

    /// <summary>Makes a call, and retries until this very site gives a final response.</summary>
    public Task<GatewayReply> CallAtAsync(string site, GatewayCall call) => Until.AnswerAsync(
        $"site {site} to answer {call.Method} {call.Path}", () => CallAsync(site, call.At(site), TestContext.Current.CancellationToken),
        reply => reply.Site == site && IsFinal(reply));

    /// <summary>Sends one request, with the key or without it.</summary>
    public Task<HttpResponseMessage> SendAsync(HttpMethod method, string address, JsonObject? body = null, bool withKey = false)
    {
        var request = new HttpRequestMessage(method, address);
        if (body is not null) request.Content = JsonContent.Create(body);
        if (withKey) request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", Key);
        return Http.SendAsync(request);
    }

    /// <inheritdoc/>
    public void Dispose() => Clients.Dispose();

    private static bool IsFinal(GatewayReply reply) => reply.Status is not (0 or 429 or >= 500);
}
