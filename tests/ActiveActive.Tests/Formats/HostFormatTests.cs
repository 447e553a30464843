using System.Text;
using System.Text.Json;
using ActiveActive.Drills.Histories;
using ActiveActive.Drills.Runs;
using ActiveActive.Gateway.Admin.Traffic;
using ActiveActive.Gateway.Requests;
using ActiveActive.LocalBroker.Log;
using ActiveActive.Tests.LocalBroker;
using ActiveActive.Traffic;
using ActiveActive.World;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace ActiveActive.Tests.Formats;

/// <summary>What the programs keep or hand out: tokens, policies, histories, the local broker's log, <c>world.json</c>.</summary>
public sealed class HostFormatTests
{
    private readonly string _folder = TestFolder.Create();

    /// <summary>Callers keep it, and bring it to gateways of any version.</summary>
    [Fact]
    public void SessionToken()
    {
        var token = ActiveActive.Gateway.Requests.SessionToken.ReadOrIssue("1.AAECAwQFBgcICQoLDA0ODw")
            .With(new WritePin(7, SiteId.Parse("a"))).With(new WritePin(8, SiteId.Parse("b")));

        Capture.Holds("session-token", 1, Encoding.ASCII.GetBytes(token.ToString()), bytes =>
        {
            var read = ActiveActive.Gateway.Requests.SessionToken.ReadOrIssue(Encoding.ASCII.GetString(bytes));
            return $"{read.SiteOf(7)} {read.SiteOf(8)} {read.SiteOf(9)}";
        }, $"a b {default(SiteId)}");
    }

    /// <summary>Kept by each gateway, and exchanged between them.</summary>
    [Fact]
    public void TrafficPolicy()
    {
        var policy = new PolicyDocument
        {
            Version = new PolicyVersion(4, "gateway-a"), Weights = { ["a"] = 30, ["b"] = 70 },
            Drained = ["b"]
        };

        Capture.Holds("traffic-policy", 1, JsonSerializer.SerializeToUtf8Bytes(policy, TrafficJson.Default.PolicyDocument), bytes =>
        {
            var read = JsonSerializer.Deserialize(bytes, TrafficJson.Default.PolicyDocument)!;
            return $"{read.Version} {string.Join(' ', read.Weights)} {string.Join(' ', read.Drained)}";
        }, $"{policy.Version} [a, 30] [b, 70] b");
    }

    /// <summary>What a policy has besides when somebody uses it: rules, and the last shift.</summary>
    [Fact]
    public void TrafficRules()
    {
        var shift = new TrafficShift
        {
            Id = "s1", To = SiteId.Parse("b"), Match = new() { Tenant = "acme" }, Steps = [10, 100], Every = TimeSpan.FromSeconds(30),
            Step = 1, Since = DateTimeOffset.UnixEpoch.AddDays(20_000), MovesGroups = true, Why = "x",
        };
        var policy = shift.In(new TrafficPolicy
        {
            Rules =
            [
                new() { Name = "freeze", Match = new() { Grain = "shop.cart", KeyFrom = "a", KeyTo = "b" }, ForbidsWrites = true },
                new() { Name = "office", Match = new() { Networks = [System.Net.IPNetwork.Parse("10.0.0.0/8")] }, Site = shift.To,
                    Only = true },
            ],
        });

        Capture.Holds("traffic-rules", 1,
            JsonSerializer.SerializeToUtf8Bytes(PolicyDocument.From(policy), TrafficJson.Default.PolicyDocument),
            bytes => Describe(JsonSerializer.Deserialize(bytes, TrafficJson.Default.PolicyDocument)!.ToPolicy()!), Describe(policy));

        static string Describe(TrafficPolicy policy) => string.Join('\n', policy.Rules.Select(
            r => $"{r.Name} {r.Site} {r.Only} {r.ForbidsWrites} {r.Match.Grain} {r.Match.KeyFrom} {r.Match.KeyTo} {r.Match.Tenant} "
                + $"{r.Match.PercentTo} {string.Join(' ', r.Match.Networks)}"))
            + $"\n{policy.Shift!.RuleName} {policy.Shift.Share} {policy.Shift.Phase} {policy.Shift.Every} "
            + $"{policy.Shift.MovesGroups} {policy.Shift.Limits}";
    }

    [Fact]
    public void WorldDocument()
    {
        var world = new WorldDocument
        {
            ServiceId = "shop", Profile = "embedded", Ready = true, At = DateTimeOffset.UnixEpoch.AddDays(20_000),
            Sites = [new WorldSite { Site = "a", ClusterId = "c1", Status = WorldStatus.Up }],
            Silos = [new WorldProcess { Site = "a", Name = "a-1", Kind = "silo", Pid = 12, Endpoint = "127.0.0.1:1",
                OperationsUrl = "http://127.0.0.1:2", Status = WorldStatus.Up, Restarts = 1 }],
        };

        Capture.Holds("world", world.Version, JsonSerializer.SerializeToUtf8Bytes(world, WorldJson.Default.WorldDocument), bytes =>
        {
            var read = JsonSerializer.Deserialize(bytes, WorldJson.Default.WorldDocument)!;
            return $"{read.ServiceId} {read.Profile} {read.Ready} {read.At:O} {read.Sites.Single()} {read.Silos.Single()}";
        }, $"shop embedded True {world.At:O} {world.Sites[0]} {world.Silos[0]}");
    }

    [Fact]
    public async Task ChaosHistory()
    {
        var run = new RecordedRun(
            new RunHeader
            {
                Seed = 7, Seconds = 60, Profile = "embedded", Sites = ["a"], BeganAt = 1, StoppedAt = 9, UnitsPerSecond = 1000,
                WholeAfterSeconds = 2.5, ConvergedAfterSeconds = 0.5, EventsRepeated = 3
            },
            [new RecordedOperation { Client = "a-s0", Key = "r0", Kind = OperationKind.CompareAndSwap, Argument = 2, Expected = 1,
                Succeeded = false, Outcome = RecordedOutcome.Applied, InvokedAt = 2, ReturnedAt = 3 }],
            [new ReplicatedOperation { Client = "a-r0", Site = "a", Key = "s0", Action = ReplicatedAction.ReadSet, Items = ["x"],
                Outcome = RecordedOutcome.Applied, InvokedAt = 2, ReturnedAt = 3 }],
            [new SiteState("a", new Dictionary<string, IReadOnlySet<string>> { ["s0"] = new HashSet<string> { "x" } },
                new Dictionary<string, long> { ["c0"] = 4 }, new Dictionary<string, string> { ["set/s0 set"] = "AB" })],
            [new RecordedFault { Number = 1, Kind = "kill", Target = "a-1", BeganAt = 4, EndsAt = 5 }]);
        await RunFolder.WriteAsync(_folder, run, TestContext.Current.CancellationToken);
        var written = string.Concat(
            Directory.GetFiles(_folder).Order(StringComparer.Ordinal).SelectMany(
                file => File.ReadAllLines(file).Select(line => $"{Path.GetFileName(file)}: {line}\n")));

        await Capture.HoldsAsync("chaos-history", 1, written, ReadAsync, await ReadAsync(written));

        async Task<string> ReadAsync(string text)
        {
            foreach (var file in text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(l => l.Split(": ", 2))
                .GroupBy(l => l[0], l => l[1]))
                await File.WriteAllLinesAsync(Path.Combine(_folder, file.Key), file);
            var read = await RunFolder.ReadAsync(_folder, TestContext.Current.CancellationToken);
            var state = read.States.Single();
            return $"{read.Header.Seed} {read.Header.EventsRepeated} {read.Strong.Single()} {read.Replicated.Single().Items!.Single()} "
                + $"{state.Sets["s0"].Single()} {state.Counters["c0"]} {state.Stored.Single()} {read.Faults.Single()}";
        }
    }

    [Fact]
    public void LocalBrokerLog()
    {
        var path = Path.Combine(_folder, Segment.FileName(0));
        using (var log = Open())
            foreach (var sequence in new[] { 0, 2 })
            {
                var batch = TestBatch.Of(records: 2, bodyBytes: 5, producer: 9, epoch: 0, sequence: sequence);
                log.Append(TestBatch.Header(batch), batch);
            }

        Capture.Holds("local-broker-log", 1, File.ReadAllBytes(path), bytes =>
        {
            File.WriteAllBytes(path, bytes);
            using var log = Open();
            return $"{log.StartOffset} to {log.HighWatermark}, {log.Read(0, 1000).Bytes} bytes, {log.Find(0)}";
        }, "0 to 4, 132 bytes, (0, 1000)");

        PartitionLog Open() => new(_folder, new TopicSettings(), FsyncPolicy.Never, 10, new FakeTimeProvider(), NullLogger.Instance);
    }
}
