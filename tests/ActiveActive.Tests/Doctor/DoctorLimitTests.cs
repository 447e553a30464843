using System.Net;
using System.Net.Sockets;
using ActiveActive.Gateway.Admin.History;
using ActiveActive.Gateway.Load;
using ActiveActive.Tests.Gateway;

namespace ActiveActive.Tests.Doctor;

/// <summary>O1: a limit that is met is a finding that names it, even if no caller of a gateway has noticed.</summary>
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
}
