using System.Text.Json.Nodes;
using ActiveActive.Drills.Histories;
using ActiveActive.Drills.Nemesis;
using ActiveActive.Drills.Plans;
using ActiveActive.Drills.Runs;
using ActiveActive.LocalWorld.Chaos;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.World;

namespace ActiveActive.LocalWorld.CityLoss;

/// <summary>The "city is lost" drill, with the commands that an operator would type (S22 to S24, O6).</summary>
internal sealed class CityLossDrill(RunningWorld world, int seed, ChaosVoice voice, TimeProvider time) : IAsyncDisposable
{
    private const int Chains = 4;
    private const string Witness = "city-promoted";
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan SettleWithin = TimeSpan.FromMinutes(5);

    private readonly PlanRunner _runner = new(time, SettleWithin, Pause);
    private readonly string _far = world.Plan.FarSite!;
    private readonly string[] _city = [.. world.Plan.Sites.Select(site => site.Site).Where(site => site != world.Plan.FarSite)];
    private readonly WriteChain[] _chains = [.. Enumerable.Range(0, Chains).Select(number => new WriteChain($"city-{number}"))];
    private readonly string[] _accounts = [.. Enumerable.Range(0, 8).Select(number => $"city-account-{number}")];
    private int _transfers;

    /// <param name="length">How long callers write before the city is lost.</param>
    /// <param name="lostFile">Where the lost writes are to be listed.</param>
    /// <param name="abort">Ends it.</param>
    /// <exception cref="StepFailedException">A step has failed.</exception>
    public async Task<IReadOnlyList<CheckVerdict>> RunAsync(TimeSpan length, string lostFile, CancellationToken abort)
    {
        using var control = new ControlClient(world.Plan.ControlUrl, () => world.Key.Text, world.Clients.Http.Timeout);
        _runner.StartLoad(StartCallers);
        var lostAt = await LoseCityAsync(control, length, abort);
        await _runner.StopLoadAsync(abort);
        var announced = (DateTimeOffset)JsonNode.Parse(await OperatorRun.FarAsync(world.Plan, ["promote", _far], abort))!["completeUntil"]!;
        voice.Say($"announced: writes of the city's last {(lostAt - announced).TotalSeconds:0.00} s may be lost");
        var began = time.GetTimestamp();
        await OperatorRun.FarAsync(world.Plan, ["promote", _far, "--city-is-stopped", "--reason", "drill"], abort);
        await AskAsync(_far, Setting(Witness, 1), abort);
        voice.Say($"site {_far} acknowledged a strong write {time.GetElapsedTime(began).TotalSeconds:0.0} s after the command began");
        var (kept, balances) = await ReadAsync(_far, abort);
        var lost = _chains.Zip(kept, (chain, values) => Math.Max(0, chain.Acknowledged - WriteChain.Kept(values))).Sum();
        voice.Say($"{lost} of {_chains.Sum(chain => chain.Acknowledged)} acknowledged writes were lost, beside {_transfers} transfers");
        await ReturnAsync(control, lostFile, abort);
        var (again, balancesAgain) = await ReadAsync(_city[0], abort);
        var witness = (long?)(await AskAsync(_city[0], GatewayCall.Get(StrongClient.PathOf(Witness)), abort))["value"];
        return
        [
            new("EnoughSeen", "writes and transfers reached the far site: the other verdicts are meaningful",
                kept.All(values => WriteChain.Kept(values) > 0) && balances.Any(balance => balance != 0) ? [] : ["some callers' did not."]),
            new("WritesLost", "acknowledged writes were lost: the verdicts on the loss are meaningful", lost > 0 ? [] : ["none was."]),
            new("ConsistentCut", "no write is there without those that were acknowledged before it",
                [.. _chains.Zip(kept).SelectMany(chain => chain.First.FindHoles(chain.Second))]),
            new("NoTransactionSplit", "the accounts add up", balances.Sum() == 0 ? [] : [$"their sum is {balances.Sum()}."]),
            new("LossAnnounced", "every lost write was acknowledged after the time that 'activeactive far promote' had named",
                [.. _chains.Zip(kept, (chain, values) => chain.FirstLost(values)).Where(at => at < announced)
                    .Select(at => $"a write of {at:O} is lost, and the time was {announced:O}.")]),
            new("LossListed", "'activeactive far return' lists every state with a lost write, with its last value",
                [.. FindUnlisted(kept, lostFile)]),
            new("ReturnKeepsAll", "the city then serves what the far site had and wrote, and no lost write reappears",
                witness == 1 && balances.SequenceEqual(balancesAgain) && kept.Zip(again).All(pair => pair.First.SequenceEqual(pair.Second))
                    ? [] : ["it answers otherwise."]),
        ];
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _runner.DisposeAsync();

    private static GatewayCall Setting(string register, long value) =>
        GatewayCall.Write(HttpMethod.Put, StrongClient.PathOf(register), new JsonObject { ["value"] = value }, $"{register}-{value}");

    /// <returns>When the first site was killed.</returns>
    private async Task<DateTimeOffset> LoseCityAsync(ControlClient control, TimeSpan length, CancellationToken abort)
    {
        var behind = new List<long>();
        for (var began = time.GetTimestamp(); time.GetElapsedTime(began) < length; await Task.Delay(5 * Pause, time, abort))
            if ((await world.Clients.Admin.GetOwnershipAsync(abort)).Far?.BehindMs is { } age) behind.Add(age);
        behind.Sort();
        if (behind.Count > 0) voice.Say($"site {_far} was {behind[behind.Count / 2]} ms behind in the median, and {behind[^1]} ms at most");
        await LeaveFarSiteBehindAsync(control, abort);
        var refusals = await Task.WhenAll(_city.Select(site => control.InjectAsync(
            new FaultRequest { Kind = FaultKinds.Kill, Target = $"site:{site}", DurationSeconds = 600 }, abort)));
        if (refusals.OfType<string>().FirstOrDefault() is { } why) throw new StepFailedException($"the city could not be killed: {why}");
        voice.Say($"the city is lost: {string.Join(" and ", _city)}, with their members of the arbiter");
        return time.GetUtcNow();
    }

    /// <summary>Otherwise the last cut often has every write, and nothing is there to announce or to list.</summary>
    private async Task LeaveFarSiteBehindAsync(ControlClient control, CancellationToken abort)
    {
        foreach (var site in _city)
            if (await control.InjectAsync(
                new FaultRequest { Kind = FaultKinds.Cut, Target = $"link:{site}-{_far}", DurationSeconds = 600 }, abort) is { } why)
                throw new StepFailedException($"site {_far} could not be cut off: {why}");
        var before = _chains.Select(chain => chain.Acknowledged).ToArray();
        await new Polling(time, SettleWithin, Pause).UntilAsync(
            () => _chains.Zip(before).All(chain => chain.First.Acknowledged > chain.Second + 1), abort);
    }

    private async Task ReturnAsync(ControlClient control, string lostFile, CancellationToken abort)
    {
        await control.HealAsync(abort);
        await _runner.UntilAsync("the city to come back", async () => Nemesis.NotUp(await control.GetWorldAsync(abort)), abort);
        // A silo of the city must forward this, not answer it from the old history.
        if ((long?)(await AskAsync(_city[0], GatewayCall.Get(StrongClient.PathOf(Witness)), abort))["value"] != 1)
            throw new StepFailedException($"site {_city[0]} has returned, and does not show what the promoted site wrote.");
        var began = time.GetTimestamp();
        var lost = JsonNode.Parse(await OperatorRun.FarAsync(world.Plan, ["return", "--lost-writes", lostFile], abort))!["lost"]!;
        await world.WholeAsync(abort);
        voice.Say($"{lost["writes"]} writes to {lost["states"]} states are listed as lost");
        voice.Say($"the city has strong state back, and site {_far} follows, after {time.GetElapsedTime(began).TotalSeconds:0.0} s");
        // An operator who cannot tell whether it has ended runs it again, and that must succeed.
        await OperatorRun.FarAsync(world.Plan, ["return", "--lost-writes", lostFile], abort);
    }

    private IEnumerable<string> FindUnlisted(long[][] kept, string lostFile)
    {
        var listed = File.ReadLines(lostFile).Select(line => JsonNode.Parse(line)!).ToArray();
        return from lost in _chains.Zip(kept).SelectMany(chain => chain.First.Lost(chain.Second))
               let line = Array.Find(listed, state => ((string)state["grain"]!).EndsWith($"/{lost.Register}", StringComparison.Ordinal))
               where !NumbersIn(line?["value"]).Any(number => number >= lost.Value)
               select $"{lost.Register} was {lost.Value}, and the list has {line?.ToJsonString() ?? "nothing"}.";

        static IEnumerable<long> NumbersIn(JsonNode? node) => node switch
        {
            JsonObject members => members.SelectMany(member => NumbersIn(member.Value)),
            JsonValue value when value.TryGetValue(out long number) => [number],
            _ => [],
        };
    }

    private Task[] StartCallers(CancellationToken stop, CancellationToken abort) =>
    [
        .. _chains.Select((chain, number) => WriteAsync(chain, world.Clients.CallerAt(_city[number % _city.Length]), stop, abort)),
        .. _city.Select((site, number) => TransferAsync(world.Clients.CallerAt(site), new Random(seed + number), stop, abort)),
    ];

    private async Task WriteAsync(WriteChain chain, TestCaller caller, CancellationToken stop, CancellationToken abort)
    {
        while (!stop.IsCancellationRequested)
            if ((await caller.SendAsync(Setting(chain.Next.Register, chain.Next.Value), abort)).IsSuccess)
                chain.OnAcknowledged(time.GetUtcNow());
            else await Task.Delay(Pause, time, abort);
    }

    private async Task TransferAsync(TestCaller caller, Random random, CancellationToken stop, CancellationToken abort)
    {
        for (var number = 0; !stop.IsCancellationRequested; number++)
        {
            var (pair, amount) = (_accounts.OrderBy(_ => random.Next()).Take(2).ToArray(), random.Next(1, 1_000_000));
            var adds = new JsonObject { ["adds"] = new JsonObject { [pair[0]] = -amount, [pair[1]] = amount } };
            var call = GatewayCall.Write(HttpMethod.Post, TransactionClient.Path, adds, $"city-{caller.Home}-{number}");
            if ((await caller.SendAsync(call, abort)).IsSuccess) Interlocked.Increment(ref _transfers);
            else await Task.Delay(Pause, time, abort);
        }
    }

    private async Task<(long[][] Chains, long[] Balances)> ReadAsync(string site, CancellationToken abort)
    {
        return (await Task.WhenAll(_chains.Select(chain => ValuesAsync(chain.Registers))), await ValuesAsync(_accounts));

        async Task<long[]> ValuesAsync(string[] registers) =>
            await AskAsync(site, TransactionClient.Reading(registers), abort) is var read
                ? [.. registers.Select(register => (long?)read["values"]![register] ?? 0)] : [];
    }

    /// <summary>Repeats a call at one site's gateway until it succeeds.</summary>
    private async Task<JsonNode> AskAsync(string site, GatewayCall call, CancellationToken abort) =>
        (await _runner.AskAsync(world.Clients.CallerOnlyAt(site), call, abort)).Body
            ?? throw new StepFailedException($"site {site} answers {call.Method} {call.Path} without a body.");
}
