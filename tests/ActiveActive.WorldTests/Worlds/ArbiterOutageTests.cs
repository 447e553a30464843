using System.Text.Json.Nodes;
using ActiveActive.World;
using ActiveActive.WorldTests.Harness;

namespace ActiveActive.WorldTests.Worlds;

/// <summary>S6, F10: through gateways, on etcd and Redis.</summary>
[Collection(ServicesWorldTests.Name)]
public sealed class ArbiterOutageTests(ServicesWorld world) : WorldTests(world)
{
    private readonly string _key = $"outage-{Guid.NewGuid():N}";
    private int _rounds;

    [Fact]
    public async Task Calls_EtcdHasNoQuorum_AllSucceed()
    {
        foreach (var member in World.Access.World.Arbiters.Take(2)) await World.Access.BreakAsync(FaultKinds.Pause, member.Name);

        await CallThroughOutageAsync(() => World.Access.HealAsync());
    }

    [Fact]
    public async Task Calls_EtcdIsFull_AllSucceed()
    {
        await SetAlarmAsync("ACTIVATE");

        await CallThroughOutageAsync(() => SetAlarmAsync("DEACTIVATE"));
    }

    private async Task SetAlarmAsync(string action) => await SendOnceAsync(
        HttpMethod.Post, $"{World.Access.World.Arbiters[0].Endpoint}/v3/maintenance/alarm",
        new() { ["action"] = action, ["memberID"] = 1, ["alarm"] = "NOSPACE" });

    private async Task CallThroughOutageAsync(Func<Task> end)
    {
        try
        {
            await EventuallyAsync("every session's lease to lapse", () => CallUntilAsync(hasLapsed: true));
            for (var round = 0; round < 100; round++) await CallAsync();
        }
        finally
        {
            await end();
        }

        await EventuallyAsync("every session to be renewed", () => CallUntilAsync(hasLapsed: false));
    }

    /// <returns>A silo whose lease is not so yet.</returns>
    private async Task<string?> CallUntilAsync(bool hasLapsed)
    {
        await CallAsync();
        return await SessionLeases.FindUnlessAsync(World.Access, hasLapsed);
    }

    private async Task CallAsync()
    {
        var key = $"{_key}-{++_rounds}";
        var version = 0;
        foreach (var gateway in World.Access.Addresses.Gateways.Values)
        {
            var written = await SendOnceAsync(HttpMethod.Put, $"{gateway}/test/strong/{key}", new() { ["value"] = version });
            Assert.Equal(++version, (int)written["version"]!);
            await SendOnceAsync(HttpMethod.Post, $"{gateway}/test/replicated/counter/{key}", new() { ["delta"] = 1 });
        }
    }

    private async Task<JsonNode> SendOnceAsync(HttpMethod method, string address, JsonObject body)
    {
        using var answer = await World.Access.SendAsync(method, address, body);
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.IsSuccessStatusCode, $"{method} {address}: {answer.StatusCode} {text}");
        return JsonNode.Parse(text)!;
    }
}
