using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.Conformance;

/// <summary>
/// S3: on every supported server, the script matches <see cref="GroupLog"/> request by request, and a kill undoes nothing.
/// </summary>
public abstract class GroupLogConformance : StoreServerTests
{
    private protected const string Life = "a0";

    private readonly VolatileArbiter _arbiter = new();

    protected GroupLogConformance(TestStore server) : base(server)
    {
    }

    private protected static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>Random requests, valid or not, late and repeated: every reply and the whole content must match the model.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Execute_ArbitraryRequests_AnswersLikeTheModel(int seed)
    {
        await using var store = await ConnectAsync();
        var (difference, seen) = await CompareAsync(store, seed, rounds: 40);

        Assert.Null(difference);
        // The walk reached every status: one that never occurs was never compared.
        Assert.Equal(Enum.GetValues<LogStatus>().Order(), seen.Order());
    }

    /// <summary>Batched appends behave as each would alone.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Execute_ArbitraryRequestsToManyGroupsAtOnce_AnswersLikeTheirModels(int seed)
    {
        await using var store = await ConnectAsync(batches: true);
        Assert.Null(await CompareTogetherAsync(store, seed));
    }

    /// <summary>Walks in many groups at once, whose appends meet in scripts.</summary>
    private protected static async Task<string?> CompareTogetherAsync(TestLogs store, int seed)
    {
        const int Walks = 48;
        const int Begin = 100_000; // behind the groups of other tests of this server
        var differences = await Task.WhenAll(Enumerable.Range(0, Walks).Select(async walk =>
        {
            var (group, model) = (new GroupId(Begin + (seed * Walks) + walk), new GroupLog(Life));
            await CreateAsync(store, group, model);
            return await WalkAsync(
                request => store.ExecuteAsync(group, request, Life, Cancellation), model,
                new ArbitraryRequests(new Random((seed * Walks) + walk), Life), []);
        }));
        return differences.FirstOrDefault(d => d is not null);
    }

    private protected static async Task<(string? Difference, HashSet<LogStatus> Seen)> CompareAsync(
        TestLogs store, int seed, int rounds)
    {
        var seen = new HashSet<LogStatus>();
        var requests = new ArbitraryRequests(new Random(seed), Life);
        for (var round = 0; round < rounds; round++)
        {
            var group = new GroupId((seed * 1000) + round);
            var model = new GroupLog(Life);
            await CreateAsync(store, group, model);
            if (await WalkAsync(request => store.ExecuteAsync(group, request, Life, Cancellation), model, requests, seen) is { } difference)
                return ($"seed {seed}, round {round}: {difference}", seen);
        }

        return (null, seen);
    }

    /// <summary>Sends requests to a group and to its model.</summary>
    /// <returns>Where they differ; null when they do not.</returns>
    private static async Task<string?> WalkAsync(
        Func<StoreRequest, Task<LogReply>> execute, GroupLog model, ArbitraryRequests requests, HashSet<LogStatus> seen)
    {
        var transcript = new List<string>();
        for (var step = 0; step < 60; step++)
        {
            var request = requests.Next(model);
            var expected = request.ApplyTo(model);
            var actual = await TryAsync(execute, request);
            seen.Add(expected.Status);
            transcript.Add($"{Show(request)} => {Show(expected)}");
            if (Show(expected) != actual) return $"expected {Show(expected)}, actual {actual}\n{string.Join('\n', transcript)}";
        }

        var fence = new StoreRequest(0, StoreRequestKind.Fence, model.FenceEpoch.Next, "end") { StoreIncarnation = Life };
        var (whole, found) = (Show(fence.ApplyTo(model)), await TryAsync(execute, fence));
        return whole == found ? null : $"expected {whole}, actual {found}\n{string.Join('\n', transcript)}";
    }

    /// <summary>The answer, or the failure of a script that is wrong.</summary>
    private static async Task<string> TryAsync(Func<StoreRequest, Task<LogReply>> execute, StoreRequest request)
    {
        try
        {
            return Show(await execute(request));
        }
        catch (Exception error)
            when (error is StoreException or ArgumentOutOfRangeException or IndexOutOfRangeException or FormatException
                or NullReferenceException)
        {
            return error.ToString();
        }
    }

    [Fact]
    public async Task Execute_GroupThatWasNeverCreated_IsRefused()
    {
        await using var store = await ConnectAsync();

        var reply = await store.ExecuteAsync(
            new GroupId(1), new StoreRequest(1, StoreRequestKind.Fence, new Epoch(1), "x") { StoreIncarnation = Life }, Life, Cancellation);

        Assert.Equal(LogStatus.OtherIncarnation, reply.Status);
    }

    /// <summary>
    /// F12: requests in flight while a store starts a new incarnation, with or without its data, name the old one and are refused.
    /// </summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Execute_StoreHasBegunAnotherLife_WhoMeansTheEarlierOneIsRefused(bool hasData)
    {
        await using var store = await ConnectAsync();
        var group = new GroupId(1);
        if (hasData)
        {
            await CreateAsync(store, group, new GroupLog(Life));
            await store.ExecuteAsync(group, Append(1, 0, "ab"), Life, Cancellation);
        }

        await store.AdoptAsync(group, "a1");
        var join = new StoreRequest(2, StoreRequestKind.BeginJoin, new Epoch(1), "x") { Attempt = 2 };

        Assert.Equal((LogStatus.OtherIncarnation, "a1"), Told(await store.ExecuteAsync(group, join, Life, Cancellation)));
        Assert.Equal((LogStatus.Accepted, "a1"), Told(await store.ExecuteAsync(group, join, "a1", Cancellation)));
        Assert.Equal((LogStatus.OtherIncarnation, "a1"), Told(await store.ExecuteAsync(group, join, Life, Cancellation)));
        Assert.Equal((LogStatus.OtherIncarnation, "a1"), Told(await store.ExecuteAsync(group, Append(1, 2, "c"), "a1", Cancellation)));

        static (LogStatus Status, string Life) Told(LogReply reply) => (reply.Status, reply.StoreIncarnation);
    }

    /// <summary>A store that restarted empty has no log until a join, whoever asks.</summary>
    [Fact]
    public async Task Execute_LogWasOnlyToldItsLife_TakesNothingBeforeAJoin()
    {
        await using var store = await ConnectAsync();
        await store.AdoptAsync(new(1), Life);

        Assert.Equal(LogStatus.OtherIncarnation,
            (await store.ExecuteAsync(new(1), Fence(1), Life, Cancellation)).Status);
    }

    [Fact]
    public async Task Execute_ReceivedForAnEarlierAttempt_IsNotTakenForThisOne()
    {
        await using var store = await ConnectAsync();
        var group = new GroupId(1);
        await CreateAsync(store, group, new GroupLog(Life));
        await ExecuteAsync(new StoreRequest(1, StoreRequestKind.BeginJoin, new Epoch(1), "x") { Attempt = 1 });
        await ExecuteAsync(Append(1, 0, "a"));
        await ExecuteAsync(Append(1, 3, "z")); // what lay between was lost with the attempt

        await ExecuteAsync(new StoreRequest(2, StoreRequestKind.BeginJoin, new Epoch(2), "x") { Attempt = 1 });
        await ExecuteAsync(Append(2, 1, "bc"));
        var copy = new LogCopy(0, default, [new LogEntry(new Epoch(1), 1, OperationId.Parse("a"), new byte[] { 1 })], 1);
        var reply = await ExecuteAsync(
            new StoreRequest(
                3, StoreRequestKind.Install, new Epoch(2), "x")
            { StoreIncarnation = Life, Attempt = 1, After = 1, Copy = copy });

        Assert.Equal((LogStatus.Accepted, 3), (reply.Status, reply.Confirmed));

        Task<LogReply> ExecuteAsync(StoreRequest request) => store.ExecuteAsync(group, request, Life, Cancellation);
    }

    /// <summary>F3, F12: entries of hundreds of bytes, several at a time, and the server killed between and during them.</summary>
    [Fact]
    public async Task Execute_ServerKilledUnderWrites_KeepsEveryConfirmedPlaceAndNoHalfRequest()
    {
        var group = new GroupId(1);
        var model = new GroupLog(Life);
        await using (var store = await ConnectAsync()) await CreateAsync(store, group, model);
        var confirmed = 0L;
        for (var round = 0; round < 5; round++)
        {
            await using var store = await ConnectAsync();
            var start = await store.ExecuteAsync(group, Fence(round + 1), Life, Cancellation);
            Assert.True(start.Log!.Last >= confirmed, $"round {round}: {confirmed} places were confirmed, {start.Log.Last} are there");
            Assert.Equal(0, start.Log.Last % 3); // whole requests only
            Assert.All(start.Log.Entries, (entry, index) => Assert.Equal(index + 1, entry.Sequence));

            confirmed = start.Log.Last;
            var enough = new TaskCompletionSource();
            var writing = Task.Run(async () =>
            {
                try
                {
                    while (true)
                    {
                        var reply = await store.ExecuteAsync(group, Batch(round + 1, confirmed), Life, Cancellation);
                        Assert.Equal(LogStatus.Accepted, reply.Status);
                        confirmed = reply.Confirmed;
                        if (confirmed - start.Log.Last >= 60) enough.TrySetResult();
                    }
                }
                catch (StoreException)
                {
                    enough.TrySetResult();
                }
            }, Cancellation);
            await enough.Task.WaitAsync(LastResort.Limit, Cancellation);
            await Server.KillAsync();
            await writing.WaitAsync(LastResort.Limit, Cancellation);
            await Server.StartAsync();
        }

        Assert.True(confirmed >= 240, $"only {confirmed} places were confirmed over five rounds");
    }

    private static StoreRequest Fence(long epoch) =>
        new(1, StoreRequestKind.Fence, new Epoch(epoch), $"n{epoch}") { StoreIncarnation = Life };

    private static StoreRequest Append(long epoch, long after, string operations) => new(1, StoreRequestKind.Append, new Epoch(epoch), "x")
    {
        StoreIncarnation = Life,
        After = after,
        Entries = [.. operations.Select(
            (o, i) => new LogEntry(new Epoch(epoch), after + 1 + i, OperationId.Parse($"{o}"), new byte[] { 1 }))],
    };

    private static StoreRequest Batch(long epoch, long after) => new(1, StoreRequestKind.Append, new Epoch(epoch), $"n{epoch}")
    {
        StoreIncarnation = Life,
        After = after,
        Entries = [.. Enumerable.Range(1, 3).Select(
            i => new LogEntry(new Epoch(epoch), after + i, OperationId.Parse($"op-{after + i}"), new byte[300]))],
        Committed = after,
    };

    /// <summary>The first join sets the log's incarnation; an empty copy makes it writable.</summary>
    private protected static async Task CreateAsync(TestLogs store, GroupId group, GroupLog model)
    {
        foreach (var request in new[]
        {
            new StoreRequest(1, StoreRequestKind.BeginJoin, default, string.Empty) { Attempt = 1 },
            new StoreRequest(2, StoreRequestKind.Install, default, string.Empty) { StoreIncarnation = Life, Attempt = 1 },
        })
            Assert.Equal(Show(request.ApplyTo(model)), Show(await store.ExecuteAsync(group, request, Life, Cancellation)));
    }

    /// <param name="batches">Whether appends of several groups have to travel together.</param>
    /// <param name="script">In place of the script that then takes appends.</param>
    private protected async Task<TestLogs> ConnectAsync(bool batches = false, StoreScript? script = null)
    {
        if (!Server.IsRedis) return await ConnectProviderAsync();
        var store = await ScriptedStore.ConnectAsync(
            Server.Options,
            [GroupLogStore.Script, GroupAppends.Script, RedisMarks.Adopt, .. script is null ? (StoreScript[])[] : [script]], new AdmitAny(),
            NullLogger.Instance, Cancellation);
        var keys = new StrongKeys("test");
        var single = new GroupLogStore(store, keys, batches || script is null ? GroupLogStore.Script : script);
        return new(
            store, batches ? new GroupAppends(store, single, keys, groups: 200_000, script).ExecuteAsync : single.ExecuteAsync,
            (group, life) => store.RunAsync(RedisMarks.Adopt, [keys.Log(group)], [life], Cancellation));
    }

    private async Task<TestLogs> ConnectProviderAsync()
    {
        var next = Life;
        var admission = new StrongStoreAdmission(_arbiter, SiteId.Parse("a"), groups: 2, () => next);
        var data = await IStrongStoreProvider.Of(Server.Options).ConnectAsync(Server.Options, "test", admission, NullLogger.Instance);
        return new(data.Session, data.ExecuteAsync, (_, life) =>
        {
            if (life != next) admission.Condemn(next);
            next = life;
            return data.Session.ReadmitAsync(Cancellation);
        });
    }

    private static string Show(LogReply reply) =>
        $"{reply.Status} {reply.StoreIncarnation} confirmed {reply.Confirmed}@{reply.ConfirmedEpoch} "
        + $"committed {reply.Committed}" + (reply.Log is { } log
            ? $" base {log.Base}@{log.BaseEpoch} [{Show(log.Entries)}]"
            : string.Empty);

    private static string Show(StoreRequest request) =>
        $"{request.Kind} {request.StoreIncarnation} {request.Epoch}/{request.Nonce} after {request.After} [{Show(request.Entries)}] "
        + $"committed {request.Committed} trim {request.Trim} " +
        $"attempt {request.Attempt} copy {request.Copy.Base} [{Show(request.Copy.Entries)}] {request.Copy.Committed}";

    private static string Show(IEnumerable<LogEntry> entries) =>
        string.Join(' ', entries.Select(e => $"{e.Sequence}:{e.Operation}@{e.Epoch}/{Convert.ToHexString(e.Body.Span)}"));
}
