using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Sockets;
using ActiveActive.Gateway.Admin.Audit;
using ActiveActive.Gateway.Admin.History;
using ActiveActive.Gateway.Load;
using ActiveActive.Operations;
using ActiveActive.Testing;
using ActiveActive.Tests.Gateway;

namespace ActiveActive.Tests.Doctor;

/// <summary>O1: a limit that is met is a finding that names it, even if no caller of a gateway has noticed.</summary>
[Collection<OnShopGateway>]
public sealed class DoctorLimitTests(ShopGateway shop)
{
    private const int Large = 10_000;

    [Fact]
    public async Task Grains_AtEachLimit_AreNamedWithTheSetting()
    {
        await using var world = await Examined.StartAsync(
            "Strong:MaxStateBytes=4096", "Strong:MaxResultBytes=1024", "Strong:MaxResultsPerState=100", "Strong:MaxRemindersPerGroup=1",
            "Strong:MaxTransactionStates=2", "Replication:MaxStateBytes=4096", "Store:MaxStateBytes=4096");
        var grains = world.Sites.A.Grains;
        ILimitedStrong Strong(string key) => grains.GetGrain<ILimitedStrong>(key);

        await MeetAsync("StateTooLarge", "Strong:MaxStateBytes", () => Strong("large").Write(Large));
        await MeetAsync("StateTooLarge", "Strong:MaxResultBytes", () => Strong("result").Answer(Large, OperationId.Parse("1")));
        await MeetAsync("StateTooLarge", "Replication:MaxStateBytes", () => grains.GetGrain<ILimitedReplicated>("large").Write(Large));
        await MeetAsync("StateNotKept", "Store:MaxStateBytes", () => grains.GetGrain<ILimitedPlain>("large").Write(Large));
        await MeetAsync("TransactionLimit", "Strong:MaxTransactionStates", () => grains.GetGrain<ILimitedPlain>("many").WriteAll(3));
        await Strong("reminded").Remind("first");
        await MeetAsync("GrainOverloaded", "Strong:MaxRemindersPerGroup", () => Strong("reminded").Remind("second"));
        await Task.WhenAll(Enumerable.Range(1, 100).Select(id => Strong("busy").Write(1, OperationId.Parse($"{id}"))));
        await MeetAsync("GrainOverloaded", "Strong:MaxResultsPerState", () => Strong("busy").Write(2, OperationId.Parse("101")));
        await Strong("silent").WriteLater(Large);
        await SaysAsync("StateTooLarge", "doctor.strong/silent");

        async Task MeetAsync(string kind, string setting, Func<Task> call)
        {
            Assert.NotNull(await Record.ExceptionAsync(call));
            await SaysAsync(kind, setting);
        }

        // On a busy machine a finding may have become a note before it is asked for.
        Task SaysAsync(string kind, string text) => Until.HoldsAsync($"{kind} with '{text}'", async () =>
        {
            var found = await world.AskAsync();
            var said = string.Join("; ", found.Findings.Concat(found.Notes).Where(f => f.Kinds.Contains(kind))
                .SelectMany(f => f.Follows.Prepend(f.What)));
            return said.Contains(text, StringComparison.Ordinal) ? null : $"'{said}'";
        });
    }

    [Fact]
    public async Task Grains_NearEachLimit_AreNamedWithTheSettingAndCounted_AndGoOnAfterARefusal()
    {
        await using var world = await Examined.StartAsync(
            "Strong:MaxStateBytes=10000", "Strong:MaxResultBytes=10000", "Strong:MaxResultsPerState=100", "Strong:MaxRemindersPerGroup=5",
            "Strong:MaxTransactionStates=5", "Replication:MaxStateBytes=10000", "Store:MaxStateBytes=10000");
        var (grains, ids) = (world.Sites.A.Grains, 0);
        ILimitedStrong Strong(string key) => grains.GetGrain<ILimitedStrong>(key);
        OperationId Next() => OperationId.Parse($"{Interlocked.Increment(ref ids)}");

        await NearAsync("Strong:MaxStateBytes", "doctor.strong/large", percent => Strong("large").Write(100 * percent));
        await NearAsync("Strong:MaxResultBytes", "doctor.strong/result", percent => Strong("result").Answer(100 * percent, Next()));
        await NearAsync(
            "Replication:MaxStateBytes", "doctor.replicated/r", percent => grains.GetGrain<ILimitedReplicated>("r").Write(100 * percent));
        await NearAsync("Store:MaxStateBytes", "doctor.plain/p", percent => grains.GetGrain<ILimitedPlain>("p").Write(100 * percent));
        await NearAsync(
            "Strong:MaxTransactionStates", "doctor.strong/joined-", percent => grains.GetGrain<ILimitedPlain>("t").WriteAll(percent / 20));
        await NearAsync("Strong:MaxRemindersPerGroup", "doctor.strong/reminded", async percent =>
        {
            for (var i = 0; i < percent / 20; i++) await Strong("reminded").Remind($"{i}");
        });
        await NearAsync("Strong:MaxResultsPerState", "doctor.strong/busy", percent =>
            Task.WhenAll(Enumerable.Range(0, percent).Select(id => Strong("busy").Write(1, OperationId.Parse($"{id}")))));

        // Once they have expired, the results that filled it neither refuse nor warn.
        var warnings = Counted(world, "Strong:MaxResultsPerState");
        world.Sites.A.Clock.Skew = world.Sites.B.Clock.Skew = TimeSpan.FromDays(2);
        await Strong("busy").Write(2, OperationId.Parse("later"));
        Assert.Equal(warnings, Counted(world, "Strong:MaxResultsPerState"));

        async Task NearAsync(string setting, string grain, Func<int, Task> use)
        {
            await use(70);
            Assert.Equal((setting, 0, ""), (setting, Counted(world, setting), await SaidAsync(setting)));

            await use(90);
            Assert.True(Counted(world, setting) > 0, $"{setting} at 90 % was not counted.");
            await Until.AnswerAsync($"{setting} with {grain}", () => SaidAsync(setting), s => s.Contains(grain, StringComparison.Ordinal));

            var before = Counted(world, setting);
            Assert.Contains(setting, $"{await Record.ExceptionAsync(() => use(120))}", StringComparison.Ordinal);
            Assert.True(Counted(world, setting) > before, $"the refusal at {setting} was not counted.");
            await use(70);
        }

        async Task<string> SaidAsync(string setting) => await world.AskAsync() is var found
            ? string.Concat(found.Findings.Concat(found.Notes).Where(f => f.Kinds.Contains("NearLimit")).Select(f => f.What)
                .Where(what => what.Contains(setting, StringComparison.Ordinal)))
            : "";
    }

    [Fact]
    public async Task Warning_NearALimit_SaysHowNear_AndEndsByItself()
    {
        await using var sites = await TwoSites.StartAsync(null, new() { Settings = { ["Store:MaxStateBytes"] = "10000" } });
        IEnumerable<Concern> Near() => sites.A.Services.GetRequiredService<Checkup>().Read().Where(c => c.Kind == "NearLimit");

        await sites.A.Grains.GetGrain<ILimitedPlain>("p").Write(8_500);

        Assert.Matches(@"^came near the limit of Store:MaxStateBytes 1 time .*: 85 %, 8,5\d\d of 10,000 bytes, by doctor.plain/p$",
            Assert.Single(Near()).What);
        sites.Advance(TimeSpan.FromMinutes(2));
        Assert.False(Assert.Single(Near()).IsCurrent);
        sites.Advance(TimeSpan.FromMinutes(15));
        Assert.Empty(Near());
    }

    [Fact]
    public void AuditLog_ThatHasTakenMostOfItsRoom_SaysSo()
    {
        var (path, heard, free) = (Path.Combine(TestFolder.Create(), "audit.jsonl"), new HeardLimits(), 2_600L);
        File.WriteAllText($"{path}.1", new string(' ', 10_000));
        using var log = new AuditLog(path) { Limits = heard, FreeBytes = _ => free };
        var entry = new AuditEntry { At = DateTimeOffset.UnixEpoch, Gateway = "g", Actor = "a", Action = "site.drain" };

        log.Append(entry);
        Assert.Empty(heard);
        free = 2_400;
        log.Append(entry);

        Assert.Equal(["Gateway:DataFolder audit.jsonl"], heard);
        using var real = new AuditLog($"{path}-real");
        Assert.InRange(real.FreeBytes(Path.GetDirectoryName(path)!), 1, long.MaxValue);
    }

    [Fact]
    public void Use_BelowFourFifths_IsNotReportedAndAllocatesNothing()
    {
        var (heard, grain) = (new HeardLimits(), GrainId.Create("type", "key"));
        DataLimit.StrongState.Report(heard, 1, 100, grain);

        var before = GC.GetAllocatedBytesForCurrentThread();
        DataLimit.StrongState.Report(heard, 79, 100, grain);
        DataLimit.Result.Report(heard, 0, 0, grain);
        DataLimit.Results.Report(heard, int.MaxValue, long.MaxValue, grain);
        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
        DataLimit.StrongState.Report(heard, 80, 100, grain);

        Assert.Equal(["Strong:MaxStateBytes type/key"], heard);
    }

    [Fact]
    public async Task Grain_ThatRefusesEveryWrite_IsAFinding()
    {
        await using var world = await Examined.StartAsync("Strong:MaxStateBytes=4096");
        var grain = world.Sites.A.Grains.GetGrain<ILimitedStrong>("full");

        var finding = await world.FindingWhileAsync(() => Record.ExceptionAsync(() => grain.Write(Large)).AsTask(), "StateTooLarge");

        Assert.Matches(@"^a-1 refused \d+ operations? of doctor\.strong grains as too large in the last minute: .*/full", finding.What);
    }

    [Fact]
    public async Task Calls_ThatFailAtTheGateway_AreAFindingWithTheirReason()
    {
        await using var world = await Examined.StartAsync("Strong:MaxResultsPerState=100");
        var next = 0;
        Task WriteAsync() =>
            Answer.SendAsync(world.Gateway.Public, "PUT", "/test/strong/x", """{"value":1}""", $"Idempotency-Key: {++next}");
        while (next < 100) await WriteAsync();

        var finding = await world.FindingWhileAsync(WriteAsync, FailedCalls.Kind);

        Assert.Contains(finding.Follows.Prepend(finding.What), said => said.StartsWith("gateway-a answered", StringComparison.Ordinal)
            && said.Contains("status 429 in the last minute: /test/strong/{key}", StringComparison.Ordinal)
            && said.Contains("Strong:MaxResultsPerState", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Requests_ThatTheGatewaySheds_AreAFindingAndInTheChartOfFailedCalls()
    {
        await using var small = await RunningGateway.StartAsync(
            shop.Sites, null, "Gateway:MaxConcurrentRequests=1", "Gateway:MaxQueuedRequests=0");
        await small.WaitForSitesAsync();
        var sku = shop.NewKey("held");
        var write = shop.Sites[0].Storage.Hold("stock", sku);
        var held = Answer.SendAsync(small.Public, "PUT", $"/shop/stock/{sku}", """{"onHand":1}""");
        await write.Begun.WaitAsync(LastResort.Limit, TestContext.Current.CancellationToken);

        await Until.HoldsAsync("the chart and the doctor to show shed calls", async () =>
        {
            Assert.Equal(429, (await Answer.SendAsync(small.Public, "GET", "/shop/carts/c")).Status);
            var seen = (await Answer.SendAsync(small.Admin, "GET", "/admin/traffic")).Body.GetProperty("sites")[0].GetProperty("calls");
            var doctor = await small.Admin.GetStringAsync("/admin/doctor", TestContext.Current.CancellationToken);
            var chart = small.Host.Public.Services.GetRequiredService<HistoryRecorder>().Read(TimeSpan.FromMinutes(1));
            Assert.Equal(0, seen.GetProperty("failuresPerSecond").GetDouble()); // which shifts and failover go by
            return seen.GetProperty("rejectionsPerSecond").GetDouble() == 0 ? "no rejections"
                : !doctor.Contains("as too many at once in the last minute", StringComparison.Ordinal) ? doctor
                : chart.Sites.Any(site => site.Failures.Any(failed => failed > 0)) ? null : "the chart is at 0";
        });

        write.Release();
        await held;
    }

    [Fact]
    public async Task Requests_BeyondAQuota_AreOnlyANote()
    {
        await using var world = await Examined.StartAsync("Callers:Quota:PerAddress=1", "Callers:Quota:Period=1h");

        for (var i = 0; i < 8; i++) await Answer.SendAsync(world.Gateway.Public, "GET", "/test/strong/x");

        Assert.Equal(
            "gateway-a rejected 7 requests beyond the quota of one address in the last 15 min", (await world.NoteAsync("OverQuota")).What);
        Assert.DoesNotContain((await world.AskAsync()).Findings, finding => finding.Kinds.Contains(FailedCalls.Kind));
    }

    [Fact]
    public async Task Connections_BeyondTheLimit_AreAFinding()
    {
        await using var world = await Examined.StartAsync("Gateway:MaxConnections=16");
        var open = new List<TcpClient>();

        await world.FindingWhileAsync(async () =>
        {
            open.Add(new TcpClient());
            await open[^1].ConnectAsync(IPAddress.Loopback, world.Gateway.Public.BaseAddress!.Port);
        }, "ConnectionsFull");

        Assert.InRange(open.Count, 17, int.MaxValue);
        open.ForEach(connection => connection.Dispose());
    }

    /// <summary>The metric of a limit in site a, whose series must exist even at 0.</summary>
    private static long Counted(Examined world, string setting)
    {
        var (meters, counted) = (world.Sites.A.Services.GetRequiredService<IMeterFactory>(), new List<long>());
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Scope == meters && instrument.Name == "activeactive.limits.near")
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((_, value, tags, _) =>
        {
            if (setting.Equals(tags[0].Value)) counted.Add(value);
        });
        listener.Start();
        listener.RecordObservableInstruments();
        return Assert.Single(counted);
    }

    private sealed class HeardLimits : List<string>, ILimitLog
    {
        public void Add(DataLimit limit, long used, long most, string user) => Add($"{limit.Setting} {user}");
    }
}
