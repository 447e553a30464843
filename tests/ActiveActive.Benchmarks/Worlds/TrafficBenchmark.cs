using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActiveActive.Benchmarks.Method;
using ActiveActive.Client.Admin;
using ActiveActive.World;

namespace ActiveActive.Benchmarks.Worlds;

/// <summary>
/// Traffic that moves between the sites of a whole world, as callers of one gateway see it: a planned shift there and back, the same while
/// the gateway that carries it on is killed, and the death of the site that has all of it.
/// </summary>
internal static class TrafficBenchmark
{
    private const int Callers = 16;
    private const int Changes = 20;
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    public static async Task<IReadOnlyList<Comparison>> RunAsync(BenchmarkOptions options, Action<string> progress)
    {
        using var world = await BenchmarkWorld.StartAsync("services", options.SiloSettings);
        progress("names");
        var names = await NamesAsync(world);
        var lines = new List<string>();
        await using var load = new Load(world.Gateways[1]);
        await load.PhaseAsync(Quiet); // compiles what is called
        foreach (var kill in new[] { "", "gateway-a" })
        {
            progress($"a shift there and back{(kill.Length > 0 ? $", {kill} is killed" : "")}");
            var before = await load.PhaseAsync(Quiet);
            load.Begin();
            await ShiftAsync(world, kill);
            var during = load.End();
            var after = await load.PhaseAsync(Quiet);
            lines.Add($"| a shift, 0 → 10 → 50 → 100 → 50 → 0 %{(kill.Length > 0 ? ", the gateway that carries it on is killed" : "")} | "
                + $"{before} | {during} | {after} |");
            await WholeAsync(world);
        }

        progress("how soon gateways follow");
        var (takes, follows) = (new List<double>(), new List<double>());
        for (var i = 0; i < Changes; i++)
        {
            var (taken, followed) = await FollowedAsync(world, i);
            takes.Add(taken);
            follows.Add(followed);
        }

        progress("the site that has all traffic dies");
        await FollowedAsync(world, 0);
        var calm = await load.PhaseAsync(Quiet);
        load.Begin();
        var seen = await DeathAsync(world);
        await Task.Delay(Quiet);
        var death = load.End();
        lines.Add($"| its site dies | {calm} | {death} | {await load.PhaseAsync(Quiet)} |");

        var text = string.Create(CultureInfo.InvariantCulture, $"""
            | {Callers} callers: p50, p99, calls, failed | before | during | after |
            |---|---|---|---|
            {string.Join('\n', lines)}

            A change of the policy takes: median {Median(takes):0} ms, longest {takes.Max():0} ms.
            Until the last gateway follows it then: median {Median(follows):0} ms, longest {follows.Max():0} ms.
            Until no call goes to a site that died: {seen.TotalMilliseconds:0} ms.
            DNS answers a second: {names}.
            """);
        Console.WriteLine(text);
        Directory.CreateDirectory(options.Folder);
        await File.WriteAllTextAsync(Path.Combine(options.Folder, "traffic-phases.md"), text + "\n");
        return [];
    }

    private static async Task ShiftAsync(BenchmarkWorld world, string kill)
    {
        var shift = new JsonObject
        {
            ["to"] = "a", ["share"] = new JsonArray(10, 50, 100, 50, 0), ["everySeconds"] = 3, ["force"] = true,
            ["maxMilliseconds"] = 60_000, ["maxLagSeconds"] = 600,
        };
        var id = (await world.Admin.BeginShiftAsync(shift.ToJsonString(), default))
            .GetProperty("policy").GetProperty("shift").GetProperty("id").GetString();
        if (kill.Length > 0) await KillAsync(world, kill);
        await UntilAsync("the shift to be done", async () =>
            (await world.Admin.GetTrafficAsync(default)).GetProperty("policy").GetProperty("shift") is var now
            && now.GetProperty("id").GetString() == id && now.GetProperty("phase").GetString() == "done");
    }

    /// <summary>
    /// Sends everything to one site, and then to the other, and waits until both gateways do: how long the change took until it was
    /// answered, and how long after that the last gateway went by it, in ms.
    /// </summary>
    private static async Task<(double Taken, double Followed)> FollowedAsync(BenchmarkWorld world, int number)
    {
        var (to, other) = number % 2 == 0 ? ("a", "b") : ("b", "a");
        using var http = new HttpClient();
        var policy = JsonNode.Parse((await world.Admin.GetTrafficAsync(default)).GetProperty("policy").GetRawText())!.AsObject();
        policy["weights"] = new JsonObject { [to] = 1, [other] = 0 };
        var begun = Stopwatch.GetTimestamp();
        await world.Admin.PutTrafficAsync(policy.ToJsonString(), default);
        var answered = Stopwatch.GetTimestamp();
        foreach (var gateway in world.Gateways)
            await UntilAsync("a gateway to follow", async () =>
            {
                using var answer = await http.GetAsync(new Uri(gateway, $"/shop/carts/follow-{number}"));
                return answer.Headers.GetValues("Site").Single() == to;
            }, pause: 2);
        return (Stopwatch.GetElapsedTime(begun, answered).TotalMilliseconds, Stopwatch.GetElapsedTime(answered).TotalMilliseconds);
    }

    private static async Task<TimeSpan> DeathAsync(BenchmarkWorld world)
    {
        var silos = (await world.Admin.GetWorldAsync(default)).Silos.Where(s => s.Site == "a").Select(s => s.Pid!.Value).ToArray();
        await KillAsync(world, "site:a");
        await UntilAsync("its silos to be gone", () => Task.FromResult(!silos.Any(IsThere)), pause: 1);
        var begun = Stopwatch.GetTimestamp();
        await UntilAsync("the other gateway to know", async () =>
            (await world.Admin.GetTrafficAsync(default)).GetProperty("sites").EnumerateArray()
            .Any(s => s.GetProperty("site").GetString() == "a" && s.GetProperty("health").GetString() == "down"), pause: 5);
        return Stopwatch.GetElapsedTime(begun);
    }

    private static async Task KillAsync(BenchmarkWorld world, string target)
    {
        try
        {
            await world.Admin.StartFaultAsync(
                new FaultRequest { Kind = FaultKinds.Kill, Target = target, DurationSeconds = target == "site:a" ? 30 : null }, default);
        }
        catch (AdminException)
        {
            // The gateway that was asked is among the dead.
        }
    }

    private static bool IsThere(int pid) => Directory.Exists($"/proc/{pid}")
        && !File.ReadAllText($"/proc/{pid}/stat").Split(' ')[2].StartsWith('Z');

    private static async Task WholeAsync(BenchmarkWorld world) => await UntilAsync("every process to be back", async () =>
        (await world.Admin.GetWorldAsync(default)).Gateways.All(g => g.Status == WorldStatus.Up));

    /// <summary>Asks a site's name server over and over.</summary>
    private static async Task<string> NamesAsync(BenchmarkWorld world)
    {
        var settings = Path.Combine(world.Data, "sites", "a", "names", "pdns.conf");
        if (!File.Exists(settings)) return "not measured, needs pdns-server";
        const string Port = "local-port=";
        var port = int.Parse(
            File.ReadLines(settings).Single(l => l.StartsWith(Port, StringComparison.Ordinal))[Port.Length..],
            CultureInfo.InvariantCulture);
        byte[] question = [0, 1, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, 4, .. "shop"u8, 4, .. "test"u8, 0, 0, 1, 0, 1];
        var (answers, begun, span) = (0, Stopwatch.GetTimestamp(), TimeSpan.FromSeconds(5));
        await Task.WhenAll(Enumerable.Range(0, Callers).Select(async _ =>
        {
            using var client = new UdpClient();
            client.Connect(IPAddress.Loopback, port);
            while (Stopwatch.GetElapsedTime(begun) < span)
            {
                await client.SendAsync(question);
                using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(1));
                if ((await client.ReceiveAsync(limit.Token)).Buffer is [_, _, _, _, _, _, _, > 0, ..]) Interlocked.Increment(ref answers);
            }
        }));
        return string.Create(CultureInfo.InvariantCulture, $"{answers / span.TotalSeconds:0}");
    }

    private static async Task UntilAsync(string what, Func<Task<bool>> holds, int pause = 100)
    {
        var begun = Stopwatch.GetTimestamp();
        while (!await TryAsync(holds))
        {
            if (Stopwatch.GetElapsedTime(begun) > Patience) throw new InvalidOperationException($"waited for {what} in vain");
            await Task.Delay(pause);
        }
    }

    private static async Task<bool> TryAsync(Func<Task<bool>> holds)
    {
        try
        {
            return await holds();
        }
        catch (Exception error) when (error is HttpRequestException or SocketException or AdminException or JsonException or IOException)
        {
            return false;
        }
    }

    private static double Median(List<double> values) => values.Order().ElementAt(values.Count / 2);

    /// <summary>Callers that each make a call every 20 ms, reads and writes in turn, and repeat nothing.</summary>
    private sealed class Load : IAsyncDisposable
    {
        private static readonly TimeSpan Every = TimeSpan.FromMilliseconds(20);

        private readonly CancellationTokenSource _over = new();
        private readonly HttpClient _http;
        private readonly Task _callers;
        private readonly Lock _gate = new();
        private List<double> _times = [];
        private int _failed;

        public Load(Uri gateway)
        {
            _http = new HttpClient(new SocketsHttpHandler { UseProxy = false, UseCookies = false }) { BaseAddress = gateway };
            _callers = Task.WhenAll(Enumerable.Range(0, Callers).Select(CallAsync));
        }

        public async Task<string> PhaseAsync(TimeSpan span)
        {
            Begin();
            await Task.Delay(span);
            return End();
        }

        public void Begin()
        {
            lock (_gate) (_times, _failed) = ([], 0);
        }

        public string End()
        {
            lock (_gate)
            {
                _times.Sort();
                return string.Create(
                    CultureInfo.InvariantCulture,
                    $"{_times[_times.Count / 2]:0.0} ms, {_times[_times.Count * 99 / 100]:0.0} ms, {_times.Count}, **{_failed}**");
            }
        }

        public async ValueTask DisposeAsync()
        {
            await _over.CancelAsync();
            await _callers;
            _http.Dispose();
            _over.Dispose();
        }

        private async Task CallAsync(int caller)
        {
            using var timer = new PeriodicTimer(Every);
            for (var number = 0; !_over.IsCancellationRequested; number++)
            {
                await timer.WaitForNextTickAsync();
                var begun = Stopwatch.GetTimestamp();
                var isWell = false;
                try
                {
                    using var request = new HttpRequestMessage(
                        number % 2 == 0 ? HttpMethod.Get : HttpMethod.Post, $"/test/replicated/counter/traffic-{caller}-{number / 2 % 40}");
                    if (request.Method == HttpMethod.Post)
                    {
                        request.Content = new StringContent("""{"delta":1}""", Encoding.UTF8, "application/json");
                        request.Headers.Add("Idempotency-Key", $"{caller}-{number}");
                    }

                    using var answer = await _http.SendAsync(request);
                    isWell = answer.IsSuccessStatusCode;
                }
                catch (Exception error) when (error is HttpRequestException or SocketException)
                {
                    // A failed call.
                }

                lock (_gate)
                {
                    if (isWell) _times.Add(Stopwatch.GetElapsedTime(begun).TotalMilliseconds);
                    else _failed++;
                }
            }
        }
    }
}
