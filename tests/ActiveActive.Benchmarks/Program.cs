using System.CommandLine;
using ActiveActive.Benchmarks;
using ActiveActive.Benchmarks.Application;
using ActiveActive.Benchmarks.EventHubs;
using ActiveActive.Benchmarks.Events;
using ActiveActive.Benchmarks.Hosting;
using ActiveActive.Benchmarks.Method;
using ActiveActive.Benchmarks.Peer;
using ActiveActive.Benchmarks.Replicated;
using ActiveActive.Benchmarks.Routing;
using ActiveActive.Benchmarks.SiteLink;
using ActiveActive.Benchmarks.Strong;
using ActiveActive.Benchmarks.Worlds;

var pairs = new Option<int>(
    "--pairs")
{
    Description = "rounds of paired slices; 30 or more for a figure to quote", DefaultValueFactory = _ => 30,
    Recursive = true
};
var slice = new Option<double>(
    "--slice")
{ Description = "length of a slice in seconds", DefaultValueFactory = _ => 1.0, Recursive = true };
var callers = new Option<int>("--callers") { Description = "concurrent callers", DefaultValueFactory = _ => 32, Recursive = true };
var seed = new Option<int>(
    "--seed")
{ Description = "seed of the order of slices", DefaultValueFactory = _ => 1, Recursive = true };
var folder = new Option<string>(
    "--out")
{ Description = "folder for JSON, table and plot", DefaultValueFactory = _ => "artifacts/benchmarks", Recursive = true };
var quick = new Option<bool>(
    "--quick")
{ Description = "6 rounds of half a second: shows that everything works, and orders of magnitude", Recursive = true };
var inFlight = new Option<int?>("--in-flight") { Description = "b1: only this number of writes in flight, e.g. 64", Recursive = true };
var overAmqp = new Option<bool>("--amqp") { Description = "b8: replicate over AMQP, and not over Kafka's protocol", Recursive = true };
var hubKind = new Option<string>("--hub") { Description = "measure this hub against the local broker" }.AcceptOnlyFromAmong("redis");
var rate = new Option<int?>("--rate") { Description = "b8: writes a second; half of what both take by default", Recursive = true };
var minutes = new Option<int?>("--minutes")
{ Description = "idle, postgres-churn, growth: how long; 5, 8 and 30 by default", Recursive = true };
var ids = new Option<int?>("--ids")
{
    Description = "strong-ids, replicated-ids, transaction-ids, verify: how many; a million by default, for transactions 120,000",
    Recursive = true
};
ids.Validators.Add(r => { if (r.GetValueOrDefault<int?>() is < 10_000 or > 1_000_000_000) r.AddError("--ids is 10000 to 1000000000"); });
var siloSettings = new Option<string[]>("--silo-setting")
{
    Description = "b16, peer: a setting of the world's silos, KEY=VALUE, e.g. Replication:ShipInterval=00:00:00.1; may be given again",
    Recursive = true
};
inFlight.Validators.Add(r => { if (r.GetValueOrDefault<int?>() is < 1 or > 4096) r.AddError("--in-flight is 1 to 4096"); });
minutes.Validators.Add(r => { if (r.GetValueOrDefault<int?>() is < 1 or > 1440) r.AddError("--minutes is 1 to 1440"); });
pairs.Validators.Add(r => { if (r.GetValueOrDefault<int>() is < 2 or > 1000) r.AddError("--pairs is 2 to 1000"); });
slice.Validators.Add(r => { if (r.GetValueOrDefault<double>() is < 0.1 or > 60) r.AddError("--slice is 0.1 to 60 seconds"); });
callers.Validators.Add(r => { if (r.GetValueOrDefault<int>() is < 1 or > 1024) r.AddError("--callers is 1 to 1024"); });

var benchmarks = new (string Name, string What, Func<BenchmarkOptions, Action<string>, Task<IReadOnlyList<Comparison>>> Run)[]
{
    ("b1", "B1 and B2: replicated write over plain [PersistentState] write, throughput and processor time",
        ReplicatedWriteBenchmark.RunAsync),
    ("b8", "replication lag over raw produce-to-consume, at half load", ReplicationLagBenchmark.RunAsync),
    ("b13", "merges with 1, 10 and 50 % conflicts over merges without; bytes kept after a million conflicting writes",
        ConflictBenchmark.RunAsync),
    ("b15", "bytes to repair 100 of a million grains over the whole state; time to fill an empty "
        + "site, and what callers notice", RepairBenchmark.RunAsync),
    ("tombstones", "tombstones collected a second against grains emptied a second", TombstoneBenchmark.RunAsync),
    ("b9", "backlog drained over written after the hub was away, and what writes cost meanwhile; `--slice 3` "
        + "makes the outage a minute", BacklogBenchmark.RunAsync),
    ("b10", "processor time of a write among up to a million grains over one among a thousand; memory of an "
        + "idle grain over a plain one", ScaleBenchmark.RunAsync),
    ("b11", "one field changed of 100 KB: bytes shipped over those of 1 KB, processor time over a plain write",
        FieldChangeBenchmark.RunAsync),
    ("replicated-ids", "processor time and memory while operation ids pile up on one replicated grain", ManyIdsBenchmark.RunAsync),
    ("replicated-bytes", "bytes sent and logged for a small change of a replicated state of 1 MB over one of 1 KB",
        (_, progress) => SmallChangeBenchmark.RunAsync(progress)),
    ("strong", "B3 to B6: strong writes and reads over plain ones, with 20 and 80 ms between the sites", StrongBenchmark.RunAsync),
    ("single-instance", "calls of a grain with one activation across the sites over plain Orleans'; a call from the other site",
        SingleInstanceBenchmark.RunAsync),
    ("outbox", "a strong write with an event over one without; time from commit to subscriber", OutboxBenchmark.RunAsync),
    ("journal", "the 100,000th event of a journaled grain over the 100th, and its activation", JournalBenchmark.RunAsync),
    ("strong-ids", "processor time and memory while operation ids pile up on one strong grain", StrongGrowthBenchmark.IdsAsync),
    ("transaction-ids", "the same while transactions pile up on one coordinator", StrongGrowthBenchmark.TransactionsAsync),
    ("strong-size", "bytes sent and logged for a small change of a strong state of 1 MB over one of 1 KB", StrongGrowthBenchmark.SizeAsync),
    ("rejoin", "time until a store is in sync again, with ten times the states; a full copy", RejoinBenchmark.RunAsync),
    ("verify", "time and memory to compare the copies of a million strong states; what the scrub costs", VerifyBenchmark.RunAsync),
    ("b14", "pause of strong writes when the owner's site is killed, and when it hands over as planned", FailOverBenchmark.RunAsync),
    ("b16", "replicated and strong writes over plain [PersistentState] writes through the gateway of a "
        + "whole world, on both profiles", WorldWriteBenchmark.RunAsync),
    ("writes", "the first part of b16 alone, on the services profile", WorldWriteBenchmark.OnServicesAsync),
    ("peer", "replicated writes over those of Akka.NET Distributed Data, through the gateway and from the silo", PeerBenchmark.RunAsync),
    ("b17", "a transfer in one transaction over two strong writes in a whole world, beside Orleans' own transactions",
        TransactionBenchmark.RunAsync),
    ("idle", "processor and memory of a whole world that nobody calls, minute by minute", WorldLifeBenchmark.IdleAsync),
    ("cold", "replicated writes in a world's first 10 s and first minute, over those in its third", WorldLifeBenchmark.ColdAsync),
    ("growth", "processor, lag and memory while a world grows to a million grains", WorldLifeBenchmark.GrowthAsync),
    ("stores", "writes in a whole world on PostgreSQL over one on Redis", StoresBenchmark.RunAsync),
    ("far", "latency of strong writes, and the writing site's processor time, with a far site over two sites", ThirdSiteBenchmark.FarAsync),
    ("third", "the same with a third site in the city", ThirdSiteBenchmark.NearAsync),
    ("spread", "time to move half of a site's data between its stores, and what callers notice", SpreadBenchmark.RunAsync),
    ("views", "writes of a state with a SQL view against one without, and how stale the view is", ViewBenchmark.RunAsync),
    ("postgres-churn", "the size of PostgreSQL's tables while the same grains are written", PostgresSizeBenchmark.ChurnAsync),
    ("traffic", "what callers notice of a shift between the sites and of a site's death; how soon gateways follow, and answer DNS",
        TrafficBenchmark.RunAsync),
    ("router", "in-process router over direct Orleans client", RouterBenchmark.RunAsync),
    ("gateway-http", "gateway over direct client and over YARP", GatewayBenchmark.RunAsync),
    ("protocols", "streams over AMQP over streams over Kafka's protocol, one partition", HubProtocolBenchmark.RunAsync),
    ("sitelink", "call over the site link over plain unary gRPC", SiteLinkBenchmark.RunAsync),
};

var root = new RootCommand(
    "Benchmarks: ratios against a baseline measured in the same run.")
{
    pairs, slice, quick, callers, inFlight, overAmqp, rate, siloSettings, seed, folder, minutes, ids
};
var workloads = new Option<string[]>("--workload") { Description = "only this one; may be given again" }
    .AcceptOnlyFromAmong([.. Workload.All.Select(workload => workload.Name)]);
var beside = new Option<DirectoryInfo[]>("--beside")
{
    Description = "compare with an earlier copy of artifacts/bin/UnchangedApplication/release, not with plain Orleans; may be given again",
}.AcceptExistingOnly();
var application = new Command("application", "unchanged grains in two sites over plain Orleans on one and two silos") { workloads, beside };
application.SetAction((parsed, _) => ApplicationAsync(parsed, parsed.GetValue(workloads) ?? [], parsed.GetValue(beside) ?? []));
root.Add(application);

foreach (var benchmark in benchmarks)
{
    var command = new Command(benchmark.Name, benchmark.What);
    if (benchmark.Name == "b8") command.Add(hubKind);
    command.SetAction((parsed, _) => parsed.GetValue(hubKind) is null
        ? RunAsync(parsed, benchmark.Name, benchmark.Run) : RunAsync(parsed, "b8-redis", RedisHubBenchmark.RunAsync));
    root.Add(command);
}

var all = new Command("all", "every benchmark in turn, but for growth");
all.SetAction(async (parsed, _) =>
{
    var worst = await ApplicationAsync(parsed, [], []);
    foreach (var benchmark in benchmarks.Where(b => b.Name is not ("writes" or "growth")))
        worst = Math.Max(worst, await RunAsync(parsed, benchmark.Name, benchmark.Run));
    return worst;
});
root.Add(all);

var siloPort = new Option<int>("--silo-port") { Required = true };
var gatewayPort = new Option<int>("--gateway-port") { Required = true };
var cluster = new Option<string>("--cluster") { Required = true };
var silo = new Command("silo", "the silo role of a benchmark") { siloPort, gatewayPort, cluster };
silo.Hidden = true;
silo.SetAction((
    parsed, stop) => BenchmarkSilo.ServeAsync(parsed.GetValue(siloPort), parsed.GetValue(gatewayPort), parsed.GetValue(cluster)!, stop));
root.Add(silo);

var site = new Option<string[]>("--site") { Required = true };
var gateway = new Command("gateway", "the gateway role of a benchmark") { site };
gateway.Hidden = true;
gateway.SetAction((parsed, stop) => BenchmarkGateway.ServeAsync(parsed.GetValue(site)!, stop));
root.Add(gateway);

var target = new Option<string>("--target") { Required = true };
var proxy = new Command("proxy", "the proxy role of a benchmark") { target };
proxy.Hidden = true;
proxy.SetAction((parsed, stop) => BenchmarkProxy.ServeAsync(parsed.GetValue(target)!, stop));
root.Add(proxy);

var redis = new Option<string>("--redis") { Required = true };
var hub = new Option<string>("--hub") { Required = true };
var otherHub = new Option<string>("--other-hub") { Required = true };
var replica = new Command("replica", "the far site of a benchmark") { redis, hub, otherHub };
replica.Hidden = true;
replica.SetAction(
    (parsed, stop) => ReplicatedSilo.ServeAsync(parsed.GetValue(redis)!, parsed.GetValue(hub)!, parsed.GetValue(otherHub)!, stop));
root.Add(replica);

var bank = new Command("orleans-bank", "Orleans' own transactions in a benchmark") { redis };
bank.Hidden = true;
bank.SetAction((parsed, stop) => OrleansBank.ServeAsync(parsed.GetValue(redis)!, stop));
root.Add(bank);

var file = new Option<string>("--file") { Required = true };
var counterSilo = new Command("counter-silo", "a silo that answers HTTP in a benchmark") { file };
counterSilo.Hidden = true;
counterSilo.SetAction((parsed, stop) => CounterSilo.ServeAsync(parsed.GetValue(file)!, stop));
root.Add(counterSilo);

var port = new Option<int>("--port") { Required = true };
var seedPort = new Option<int>("--seed-port") { Required = true };
var akka = new Command("akka-site", "a site of the peer in a benchmark") { port, seedPort, file };
akka.Hidden = true;
akka.SetAction((parsed, stop) => AkkaSite.ServeAsync(parsed.GetValue(port), parsed.GetValue(seedPort), parsed.GetValue(file)!, stop));
root.Add(akka);

var strongSite = new Option<string>("--site") { Required = true };
var link = new Option<string>("--link") { Required = true };
var otherLink = new Option<string>("--other-link") { Required = true };
var certificates = new Option<string>("--folder") { Required = true };
var arbiter = new Option<string>("--arbiter") { Required = true };
var owner = new Command(
    "strong-site", "a site of a benchmark with strong state") { strongSite, redis, siloPort, gatewayPort, link, otherLink, certificates,
    arbiter };
owner.Hidden = true;
owner.SetAction((parsed, stop) => FailOverBenchmark.ServeAsync(
    new StrongPlace(
        parsed.GetValue(strongSite)!, parsed.GetValue(redis)!, parsed.GetValue(siloPort), parsed.GetValue(gatewayPort),
        parsed.GetValue(link)!, parsed.GetValue(otherLink)!, parsed.GetValue(certificates)!),
    parsed.GetValue(arbiter)!, stop));
root.Add(owner);

return await root.Parse(args).InvokeAsync();

BenchmarkOptions OptionsOf(ParseResult parsed)
{
    var isQuick = parsed.GetValue(quick);
    return new(
        isQuick ? 6 : parsed.GetValue(pairs), TimeSpan.FromSeconds(isQuick ? 0.5 : parsed.GetValue(slice)), parsed.GetValue(callers),
        parsed.GetValue(seed), parsed.GetValue(folder)!,
        parsed.GetValue(inFlight), parsed.GetValue(siloSettings) ?? [], parsed.GetValue(overAmqp), parsed.GetValue(rate),
        parsed.GetValue(minutes) ?? (isQuick ? 1 : null), parsed.GetValue(ids));
}

async Task<int> ApplicationAsync(ParseResult parsed, string[] names, DirectoryInfo[] builds)
{
    using var benchmark = new ApplicationBenchmark(OptionsOf(parsed), line => Console.Error.WriteLine($"application: {line}"));
    var chosen = Workload.All.Where(workload => names is [] || names.Contains(workload.Name));
    return await benchmark.RunAsync(chosen, [.. builds.Select(build => build.FullName)]) ? 0 : 1;
}

async Task<int> RunAsync(ParseResult parsed, string name, Func<BenchmarkOptions, Action<string>, Task<IReadOnlyList<Comparison>>> run)
{
    var options = OptionsOf(parsed);
    var comparisons = await run(options, line => Console.Error.WriteLine($"{name}: {line}"));
    if (comparisons.Count == 0) return 0; // it has said what it found
    await Report.WriteAsync(options.Folder, name, comparisons);
    Console.WriteLine(Report.Table(comparisons));
    Console.WriteLine($"written to {options.Folder}/{name}.json, .md, .svg");
    return comparisons.All(c => c.Verdict is "pass" or "world-class") ? 0 : 1;
}
