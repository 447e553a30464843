using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActiveActive.Client.Admin;
using ActiveActive.World;
using ActiveActive.WorldTests.Harness;

namespace ActiveActive.WorldTests.Worlds;

/// <summary>
/// A site is lost while clients write in both, and nothing is taken over until an operator says so. It returns, gets no traffic until it
/// has caught up, then gets its callers and strong state back. No acknowledged write is lost.
/// </summary>
[Collection(EmbeddedWorldTests.Name)]
public sealed class FailoverTests(EmbeddedWorld world) : WorldTests(world)
{
    private const int WritesBetween = 10;

    private readonly string _run = $"failover-{Guid.NewGuid():N}";
    private readonly ConcurrentDictionary<string, bool> _acknowledged = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, (long Acknowledged, long Tried)> _registers = new(StringComparer.Ordinal);

    [Fact]
    public async Task Site_IsLostAndComesBack_GivesAndGetsItsCallersAsDecided()
    {
        using var admin = new AdminClient(
            [.. World.Access.Addresses.Admins.OrderBy(a => a.Key, StringComparer.Ordinal).Select(a => new Uri(a.Value))], World.Access.Key,
            TimeSpan.FromSeconds(60));
        using var enough = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        var writers = Task.WhenAll(WriteAsync("a", enough.Token), WriteAsync("b", enough.Token));
        try
        {
            await SetAsync(admin, "assisted");
            await MoveOnAsync();
            await World.Access.Clients.InjectAsync(
                new FaultRequest { Kind = FaultKinds.Kill, Target = "site:b", DurationSeconds = 600 },
                TestContext.Current.CancellationToken);

            await PhaseAsync(admin, "loss-proposed");
            var groups = (await World.Access.Admin.GetOwnershipAsync(TestContext.Current.CancellationToken)).Groups;
            Assert.Contains(groups, g => g is { Owner: "b", IsLive: false });
            await ActAsync(admin, "approve", "lost");
            await OwnedAsync("site a to own every group", g => g.Owner == "a");
            await MoveOnAsync();

            await World.Access.HealAsync("site:b");
            await PhaseAsync(admin, "return-proposed");
            await ServedAsync("b", ("a", "failover"));
            await SetAsync(admin, "automatic");
            await PhaseAsync(admin, "serving");
            await OwnedAsync("the groups of site b to be there again", g => g.Owner == g.PreferredSite || g.PreferredSite != "b");
            await ServedAsync("b", ("b", "home"));
            await MoveOnAsync();
        }
        finally
        {
            await World.Access.HealAsync();
            await SetAsync(admin, "off");
            await enough.CancelAsync();
            await writers;
        }

        await WholeAsync();
        await RequireAllWritesAsync();
    }

    private Task SetAsync(AdminClient admin, string mode) => EventuallyAsync($"fail-over to be {mode}", async () =>
    {
        // A slow machine is no reason to fail over again here.
        var settings = new JsonObject
        {
            ["mode"] = mode, ["lostAfterSeconds"] = 1, ["backAfterSeconds"] = 1, ["share"] = new JsonArray(50, 100), ["everySeconds"] = 1,
            ["maxMilliseconds"] = 60_000, ["maxLagSeconds"] = 600, ["maxFailedPercent"] = 100,
        };
        await admin.SetFailoverAsync(settings.ToJsonString(), CancellationToken.None);
        return null;
    });

    private Task ActAsync(AdminClient admin, string act, string phase) => EventuallyAsync($"site b to be {phase}", async () =>
    {
        if (PhaseOf(await admin.GetFailoverAsync(TestContext.Current.CancellationToken)) == phase) return null;
        await admin.ActOnFailoverAsync(act, null, TestContext.Current.CancellationToken);
        return "it was only said";
    });

    private Task PhaseAsync(AdminClient admin, string phase) => EventuallyAsync($"site b to be {phase}", async () =>
    {
        var told = await admin.GetFailoverAsync(TestContext.Current.CancellationToken);
        return PhaseOf(told) == phase ? null : told.GetProperty("sites").ToString();
    });

    private static string? PhaseOf(JsonElement told) =>
        told.GetProperty("sites").EnumerateArray().Single(s => s.GetProperty("site").GetString() == "b").GetProperty("phase").GetString();

    private Task OwnedAsync(string what, Func<OwnershipEntry, bool> wanted) => EventuallyAsync(what, async () =>
        (await World.Access.Admin.GetOwnershipAsync(TestContext.Current.CancellationToken)).Groups
            .FirstOrDefault(g => !g.IsLive || !wanted(g))?.ToString());

    /// <summary>A gateway hears of a decision within a second.</summary>
    private Task ServedAsync(string gateway, (string Site, string Reason) by) =>
        EventuallyAsync($"callers of gateway-{gateway} to be served by {by}", async () =>
        {
            using var answer = await World.Access.SendAsync(
                HttpMethod.Get, $"{World.Access.Addresses.Gateways[gateway]}/shop/carts/{_run}");
            if (!answer.IsSuccessStatusCode) return $"{answer.StatusCode}";
            var now = (answer.Headers.GetValues("Site").Single(), answer.Headers.GetValues("Site-Reason").Single());
            return now == by ? null : $"{now}";
        });

    /// <summary>Waits until callers of both sites have written some more.</summary>
    private async Task MoveOnAsync()
    {
        foreach (var site in new[] { "a", "b" })
        {
            var before = Count();
            await EventuallyAsync($"callers of site {site} to write", () =>
                Task.FromResult(Count() >= before + WritesBetween ? null : $"{Count() - before} writes"));

            int Count() => _acknowledged.Keys.Count(item => item[0] == site[0]);
        }
    }

    /// <summary>Somebody who writes one thing after the other: an element of a replicated set, then a strong register.</summary>
    private async Task WriteAsync(string site, CancellationToken enough)
    {
        for (var number = 1; !enough.IsCancellationRequested; number++)
        {
            try
            {
                var item = $"{site}-{number}";
                var added = await World.Access.CallAsync(site, GatewayCall.Write(
                    HttpMethod.Post, $"/test/replicated/set/{_run}", new JsonObject { ["add"] = item }, $"{_run}-{item}"), enough);
                if (added.IsSuccess) _acknowledged[item] = true;
                var key = $"{_run}-{site}-{number % 5}";
                _registers[key] = (_registers.GetValueOrDefault(key).Acknowledged, number);
                var set = await World.Access.CallAsync(site, GatewayCall.Write(
                    HttpMethod.Put, $"/test/strong/{key}", new JsonObject { ["value"] = number }, $"{_run}-strong-{item}"), enough);
                if (set.IsSuccess) _registers[key] = (number, number);
            }
            catch (OperationCanceledException) when (enough.IsCancellationRequested)
            {
            }
        }
    }

    private async Task RequireAllWritesAsync()
    {
        foreach (var site in new[] { "a", "b" })
            await EventuallyAsync($"site {site} to have every acknowledged element", async () =>
            {
                var answer = await World.Access.CallAtAsync(site, GatewayCall.Get($"/test/replicated/set/{_run}"));
                var held = answer.Body?["items"]?.AsArray().Select(i => (string?)i).ToHashSet() ?? [];
                var lost = _acknowledged.Keys.Where(item => !held.Contains(item)).ToArray();
                return lost.Length == 0 ? null : $"{lost.Length} of {_acknowledged.Count} are missing: {string.Join(", ", lost.Take(5))}";
            });
        foreach (var (key, (acknowledged, tried)) in _registers)
        {
            var answer = await World.Access.CallAsync("a", GatewayCall.Get($"/test/strong/{key}"), TestContext.Current.CancellationToken);
            Assert.True((long?)answer.Body?["value"] >= acknowledged && (long?)answer.Body?["value"] <= tried,
                $"{key} holds {answer.Body}, and {acknowledged} was acknowledged last, {tried} tried");
        }
    }
}
