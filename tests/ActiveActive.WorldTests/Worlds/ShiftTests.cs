using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActiveActive.Client.Admin;
using ActiveActive.LocalWorld.Services;
using ActiveActive.World;
using ActiveActive.WorldTests.Harness;

namespace ActiveActive.WorldTests.Worlds;

/// <summary>T2: traffic shifts between sites in steps, under load, and no call fails, even if the gateway that started it dies.</summary>
public abstract class ShiftTests(WorldFixture world) : WorldTests(world)
{
    private const int Callers = 8;

    /// <summary>A whole site's traffic and strong state move to the other one, and back.</summary>
    protected async Task GoThereAndBackAsync()
    {
        await using var load = Load.Begin(World.Access, "a", withStrongState: true);
        using var admin = Admin();

        await RunAsync(admin, [10, 50, 100], withGroups: true);
        await load.ServedAsync(this, "every new call to be served by site b", "b");
        await EventuallyAsync("site b to own every group", async () =>
            (await admin.GetOwnershipAsync(TestContext.Current.CancellationToken)).Groups.FirstOrDefault(g => g.Owner != "b")?.ToString());
        await RunAsync(admin, [50, 0], withGroups: true);
        await load.ServedAsync(this, "every new call to be served by site a", "a");

        TestContext.Current.TestOutputHelper?.WriteLine(await load.EndAsync());
        Assert.DoesNotContain(
            (await admin.GetTrafficAsync(TestContext.Current.CancellationToken)).GetProperty("policy").EnumerateObject(),
            m => m.Name == "rules");
    }

    /// <summary>
    /// The gateway that was asked, and carries the shift on, is killed at its first step; so are a silo, and a member of the arbiter.
    /// </summary>
    protected async Task LoseAsync(string target)
    {
        // A write in flight at a killed silo has an unknown outcome and may be retried (docs/guarantees.md). No other failure is allowed.
        await using var load = Load.Begin(World.Access, "b", withStrongState: false, repeats: target == "b-2");
        using var admin = Admin();
        var shift = await BeginAsync(admin, "a", [50, 100, 50, 0], withGroups: false);

        await World.Access.Clients.InjectAsync(
            new FaultRequest { Kind = FaultKinds.Kill, Target = target }, TestContext.Current.CancellationToken);

        await EndedAsync(admin, shift);
        TestContext.Current.TestOutputHelper?.WriteLine(await load.EndAsync());
        await WholeAsync();
    }

    private AdminClient Admin() => new(
        [.. World.Access.Addresses.Admins.Values.Select(a => new Uri(a))], World.Access.Key, TimeSpan.FromSeconds(60));

    private async Task RunAsync(AdminClient admin, int[] shares, bool withGroups) =>
        await EndedAsync(admin, await BeginAsync(admin, "b", shares, withGroups));

    /// <returns>The shift's id.</returns>
    private async Task<string> BeginAsync(AdminClient admin, string to, int[] shares, bool withGroups)
    {
        var shift = new JsonObject
        {
            ["to"] = to, ["share"] = JsonSerializer.SerializeToNode(shares), ["everySeconds"] = 1, ["groups"] = withGroups,
            // A slow machine is no reason to roll back here.
            ["force"] = true, ["maxMilliseconds"] = 60_000, ["maxLagSeconds"] = 600, ["maxFailedPercent"] = 100,
        };
        var id = "";
        await EventuallyAsync("the shift to begin", async () =>
        {
            var begun = await admin.BeginShiftAsync(shift.ToJsonString(), TestContext.Current.CancellationToken);
            id = begun.GetProperty("policy").GetProperty("shift").GetProperty("id").GetString()!;
            return null;
        });
        return id;
    }

    private Task EndedAsync(AdminClient admin, string id) => EventuallyAsync("the shift to be done", async () =>
    {
        var policy = (await admin.GetTrafficAsync(TestContext.Current.CancellationToken)).GetProperty("policy");
        // Whoever answers now may not have heard of it yet: another gateway, or one that has just come back.
        if (!policy.TryGetProperty("shift", out var shift) || shift.GetProperty("id").GetString() != id)
            return "the gateway does not know it";
        Assert.NotEqual("went-back", shift.GetProperty("phase").GetString());
        return shift.GetProperty("phase").GetString() == "done" ? null : shift.ToString();
    });

    /// <summary>Clients of one gateway.</summary>
    /// <param name="repeats">Whether a silo is killed, so that they retry calls of unknown outcome. Otherwise each is sent once.</param>
    private sealed class Load(bool repeats) : IAsyncDisposable
    {
        private readonly CancellationTokenSource _enough = new();
        private readonly ConcurrentQueue<(string Site, double Milliseconds)> _served = new();
        private readonly ConcurrentQueue<string> _failed = new();
        private readonly string _run = $"{Guid.NewGuid():N}";
        private Task _callers = Task.CompletedTask;
        private int _repeated;

        public static Load Begin(WorldAccess access, string gateway, bool withStrongState, bool repeats = false)
        {
            var load = new Load(repeats);
            load._callers = Task.WhenAll(Enumerable.Range(0, Callers).Select(
                caller => load.CallAsync(access, access.Addresses.Gateways[gateway], caller, withStrongState)));
            return load;
        }

        /// <summary>Waits until calls that begin now are served by a site.</summary>
        public Task ServedAsync(ShiftTests test, string what, string site) => test.EventuallyAsync(what, async () =>
        {
            var before = _served.Count;
            while (_served.Count < before + (4 * Callers)) await Task.Delay(20, TestContext.Current.CancellationToken);
            var last = _served.Skip(before + Callers).Select(s => s.Site).ToArray();
            return last.All(s => s == site) ? null : $"{last.Count(s => s != site)} of {last.Length} are not";
        });

        /// <summary>Ends the calls; none may have failed.</summary>
        public async Task<string> EndAsync()
        {
            await _enough.CancelAsync();
            await _callers;
            Assert.True(_failed.IsEmpty, $"{_failed.Count} of {_served.Count + _failed.Count} calls failed: {_failed.FirstOrDefault()}");
            double[] times = [.. _served.Select(s => s.Milliseconds).Order()];
            return $"{times.Length} calls, 0 failed, {_repeated} repeated, "
                + $"p50 {times[times.Length / 2]:0.0} ms, p99 {times[times.Length * 99 / 100]:0.0} ms; by "
                + string.Join(", ", _served.GroupBy(s => s.Site).Select(s => $"{s.Key} {s.Count()}"));
        }

        public async ValueTask DisposeAsync()
        {
            await _enough.CancelAsync();
            await _callers;
            _enough.Dispose();
        }

        private async Task CallAsync(WorldAccess access, string gateway, int caller, bool withStrongState)
        {
            for (var number = 0; !_enough.IsCancellationRequested; number++)
            {
                var (method, path, body) = (number % 3) switch
                {
                    0 => (HttpMethod.Get, $"/shop/carts/shift-{_run}-{caller}", null),
                    1 when withStrongState =>
                        (HttpMethod.Put, $"/test/strong/shift-{_run}-{caller}", new JsonObject { ["value"] = number }),
                    _ => (HttpMethod.Post, $"/test/replicated/counter/shift-{_run}-{caller}-{number % 50}",
                        new JsonObject { ["delta"] = 1 }),
                };
                var begun = Stopwatch.GetTimestamp();
                try
                {
                    var answer = await SendAsync(access, method, gateway + path, body, $"{_run}-{caller}-{number}", session: null);
                    while (repeats && answer.StatusCode == HttpStatusCode.GatewayTimeout)
                    {
                        Interlocked.Increment(ref _repeated);
                        answer = await SendAsync(
                            access, method, gateway + path, body, $"{_run}-{caller}-{number}",
                            answer.Headers.GetValues("Session").Single());
                    }

                    if (!answer.IsSuccessStatusCode)
                        _failed.Enqueue($"{method} {path}: {answer.StatusCode} {await answer.Content.ReadAsStringAsync()}");
                    else if (!path.Contains("strong", StringComparison.Ordinal))
                        _served.Enqueue((answer.Headers.GetValues("Site").Single(), Stopwatch.GetElapsedTime(begun).TotalMilliseconds));
                }
                catch (Exception error) when (error is HttpRequestException or SocketException)
                {
                    _failed.Enqueue($"{method} {path}: {error.Message}");
                }
            }
        }

        private static async Task<HttpResponseMessage> SendAsync(
            WorldAccess access, HttpMethod method, string address, JsonObject? body, string key, string? session)
        {
            using var request = new HttpRequestMessage(method, address);
            if (session is not null) request.Headers.Add("Session", session);
            if (body is null) return await access.Http.SendAsync(request);
            request.Content = new StringContent(body.ToJsonString(), System.Text.Encoding.UTF8, "application/json");
            request.Headers.Add("Idempotency-Key", key);
            return await access.Http.SendAsync(request);
        }
    }
}

[Collection(EmbeddedWorldTests.Name)]
public sealed class EmbeddedShiftTests(EmbeddedWorld world) : ShiftTests(world)
{
    [Theory]
    [InlineData("gateway-a")]
    [InlineData("b-2")]
    public Task Shift_SomebodyDiesInTheMiddle_GoesOnAndLosesNoCall(string target) => LoseAsync(target);
}

[Collection(ServicesWorldTests.Name)]
public sealed class ServicesShiftTests(ServicesWorld world) : ShiftTests(world)
{
    [Fact]
    public Task Shift_ThereAndBackUnderLoad_FailsNoCall() => GoThereAndBackAsync();

    [Fact]
    public Task Shift_AMemberOfTheArbiterDiesInTheMiddle_GoesOnAndLosesNoCall() => LoseAsync("arbiter-a");

    /// <summary>The site's name server leads people away from it as soon as it is drained.</summary>
    [Fact]
    public async Task Drain_OfASite_ChangesWhereItsNameLeads()
    {
        if (InstalledProgram.Find("pdns_server") is null || InstalledProgram.Find("dig") is null)
            Assert.Skip("needs a name server: apt-get install pdns-server pdns-backend-remote dnsutils.");
        var port = File.ReadLines(Path.Combine(World.Launcher.Data, "sites", "a", "names", "pdns.conf"))
            .Single(l => l.StartsWith("local-port=", StringComparison.Ordinal))["local-port=".Length..];

        await LeadsToAsync("127.0.0.1");
        await World.Access.Admin.DrainAsync("a", drain: true, TestContext.Current.CancellationToken);
        await LeadsToAsync("127.0.0.2");
        await World.Access.Admin.DrainAsync("a", drain: false, TestContext.Current.CancellationToken);
        await LeadsToAsync("127.0.0.1");

        Task LeadsToAsync(string address) => EventuallyAsync($"the name to lead to {address}", async () =>
        {
            using var dig = Process.Start(
                new ProcessStartInfo("dig", ["@127.0.0.1", "-p", port, "+short", "shop.test"]) { RedirectStandardOutput = true })!;
            var answer = (await dig.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken)).Trim();
            return answer == address ? null : $"'{answer}'";
        });
    }
}
