using System.Collections.Concurrent;
using ActiveActive.Arbitration;
using ActiveActive.Operator;
using ActiveActive.Operator.Ownership;
using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;
using ActiveActive.WorldTests.Stores;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.WorldTests.Ownership;

/// <summary>An operator's access to the logs of real stores: one site on redis-server, one on Garnet.</summary>
public sealed class OperatorStoreTests : IAsyncLifetime
{
    private const string Service = "shop";
    private static readonly GroupId Group = new(7);
    private static readonly SiteId A = SiteId.Parse("a");
    private static readonly SiteId B = SiteId.Parse("b");
    private readonly StoreProcess _a = new RedisProcess();
    private readonly StoreProcess _b = new GarnetProcess();
    private readonly VolatileArbiter _arbiter = new();

    public async ValueTask InitializeAsync()
    {
        if (_a.Missing is not null) return;
        await Task.WhenAll(_a.StartAsync(), _b.StartAsync());
    }

    public async ValueTask DisposeAsync()
    {
        await _a.DisposeAsync();
        await _b.DisposeAsync();
    }

    [Fact]
    public async Task Read_GroupTheStoreHasNoLogOf_SaysSoAndMakesNone()
    {
        if (_a.Missing is not null) Assert.Skip(_a.Missing);
        foreach (var process in new[] { _a, _b })
        {
            await using var logs = await ConnectAsync(A, process);
            Assert.Equal(("", default), await logs.ReadAsync(Group, TestContext.Current.CancellationToken));
            var reply = await logs.FenceAsync(Group, "a0", new Epoch(9), "operator", TestContext.Current.CancellationToken);
            Assert.Equal(LogStatus.OtherIncarnation, reply.Status);
            Assert.Equal(("", default), await logs.ReadAsync(Group, TestContext.Current.CancellationToken));
        }
    }

    [Fact]
    public async Task Repair_OneStoreWentOnAlone_OpensForThatOneAndFencesBoth()
    {
        if (_a.Missing is not null) Assert.Skip(_a.Missing);
        await WriteAsync(_a, "a0", new Epoch(4), "one", "two");
        await WriteAsync(_b, "b0", new Epoch(5), "one", "two", "three");
        var stop = TestContext.Current.CancellationToken;
        await _arbiter.CommitAsync(OwnershipOperations.Create([Group], [new(A, "a0"), new(B, "b0")], _ => A), stop);
        await using var a = await ConnectAsync(A, _a);
        await using var b = await ConnectAsync(B, _b);
        var register = new OwnershipRegister(_arbiter);

        var repaired = Assert.Single(
            await new PowerLossRepair(register, a, b, TimeSpan.FromMilliseconds(1), "repair", TimeProvider.System).RunAsync(
                "kim", "power loss", _ => { }, stop));

        Assert.Equal((LogDifference.SecondHasMore, 1005), (repaired.Difference, repaired.Epoch.Value));
        Assert.Equal([new InSyncMember(B, "b0")], Assert.Single(await register.GroupsAsync(stop)).Record.InSync);
        Assert.Equal(("a0", new Epoch(1005)), await a.ReadAsync(Group, stop));
        Assert.Equal(("b0", new Epoch(1005)), await b.ReadAsync(Group, stop));
    }

    [Fact]
    public async Task Create_ArbiterLosesItsLeaderWhileAStoreIsAdmitted_WaitsForTheNext()
    {
        if (_a.Missing is not null) Assert.Skip(_a.Missing);
        var stop = TestContext.Current.CancellationToken;
        var refused = new ConcurrentDictionary<string, bool>();
        await using var member = ActiveActive.Tests.StubServer.Create();
        member.MapPost("/arbiter/{call}", async (EmbeddedArbiterCommand command) =>
            command.Keys is [var key] && key == OwnershipKeys.Store(A) && refused.TryAdd(key, true)
                ? Results.StatusCode(StatusCodes.Status421MisdirectedRequest)
                : Results.Bytes(EmbeddedArbiterProtocol.Encode(await AnswerAsync(command, stop))));
        await member.StartAsync(stop);
        var keyFile = Path.Combine(TestFolder.Create(), "key");
        await File.WriteAllTextAsync(keyFile, new string('k', 32), stop);
        using var told = new StringWriter();

        var code = await OperatorProgram.RunAsync(
            [
                "create", "--groups", "2", "--arbiter-kind", "embedded", "--arbiter", member.Urls.Single(), "--key-file", keyFile,
                "--store", $"a={_a.ConnectionString}", "--store", $"b={_b.ConnectionString}", "--timeout", "5m", "--wait", "5m",
            ],
            told, told, _ => null, stop);

        Assert.True(code == 0, told.ToString());
        Assert.Single(refused);
        Assert.Equal(2, (await new OwnershipRegister(_arbiter).GroupsAsync(stop)).Count);
    }

    private async Task<EmbeddedArbiterAnswer> AnswerAsync(EmbeddedArbiterCommand command, CancellationToken stop)
    {
        if (command.Writes is not null)
        {
            var commit = await _arbiter.CommitAsync(command.ToTransaction(), stop);
            return new(
                commit.Status == ArbiterCommitStatus.Committed, commit.Revision.Value, [.. commit.Current.Select(EmbeddedArbiterEntry.Of)]);
        }

        var read = await (command.Keys is { } keys ? _arbiter.ReadAsync(keys, stop) : _arbiter.ListAsync(command.Prefix!, stop));
        return new(true, read.Revision.Value, [.. read.Entries.Select(EmbeddedArbiterEntry.Of)]);
    }

    private static Task<StoredGroupLogs> ConnectAsync(SiteId site, StoreProcess store) =>
        StoredGroupLogs.ConnectAsync(site, store.ConnectionString, Service, TestContext.Current.CancellationToken);

    /// <summary>Makes the group's log, empty, and writes to it as a holder does.</summary>
    private static async Task WriteAsync(StoreProcess process, string incarnation, Epoch epoch, params string[] operations)
    {
        await using var store = await ScriptedStore.ConnectAsync(
            new ScriptedStoreOptions { ConnectionString = process.ConnectionString, CallTimeout = StoreProcess.Patience },
            [GroupLogStore.Script], new AdmitAny(), NullLogger.Instance, TestContext.Current.CancellationToken);
        var logs = new GroupLogStore(store, new StrongKeys(Service));
        StoreRequest Request(StoreRequestKind kind) =>
            new(1, kind, epoch, $"n{epoch.Value}") { StoreIncarnation = incarnation, Attempt = 1 };
        LogEntry[] entries = [.. operations.Select((o, i) => new LogEntry(epoch, i + 1, OperationId.Parse(o), default))];
        foreach (var request in new[]
        {
            Request(StoreRequestKind.BeginJoin), Request(StoreRequestKind.Install), Request(StoreRequestKind.Fence),
            Request(StoreRequestKind.Append) with { Entries = entries },
        })
            Assert.Equal(LogStatus.Accepted,
                (await logs.ExecuteAsync(Group, request, incarnation, TestContext.Current.CancellationToken)).Status);
    }

    private sealed class AdmitAny : IStoreAdmission
    {
        public ValueTask<string?> AdmitAsync(StoreServerFacts facts, IStoreEvaluator store, CancellationToken cancellationToken) =>
            new((string?)null);
    }
}
