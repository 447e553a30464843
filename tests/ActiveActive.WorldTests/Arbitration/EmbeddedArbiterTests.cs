using System.Globalization;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Arbiter;
using ActiveActive.WorldTests.Harness;

namespace ActiveActive.WorldTests.Arbitration;

public sealed class EmbeddedArbiterTests(EmbeddedCluster cluster) : ArbiterClusterTests(cluster), IClassFixture<EmbeddedCluster>
{
    /// <summary>S3: whatever happens to one member at a time, none forgets acknowledged writes, and all converge.</summary>
    [Fact]
    public async Task Registers_MembersKilledAndHaltedUnderLoad_StayTheSameAndKeepWhatWasAcknowledged()
    {
        _ = cluster.Connect();
        var rounds = int.TryParse(Environment.GetEnvironmentVariable("ARBITER_ROUNDS"), CultureInfo.InvariantCulture, out var wanted)
            ? wanted : 3;
        var random = new Random(17);
        var counters = Enumerable.Range(0, 6).Select(_ => new Counter(cluster.Connect())).ToArray();
        for (var round = 0; round < rounds; round++)
        {
            var (member, halts) = (random.Next(2) == 0 ? await cluster.LeaderAsync() : random.Next(3), random.Next(2) == 0);
            var phase = $"round {round}, member {member} {(halts ? "halted" : "killed")}";
            using var stop = new CancellationTokenSource();
            var running = counters.Select(c => Task.Run(() => c.RunAsync(stop.Token))).ToArray();
            try
            {
                await CommitsAsync(random.Next(20, 300), running, $"{phase} later");
                if (halts) cluster.Pause(member, true);
                else await cluster.KillAsync(member);
                await CommitsAsync(random.Next(1, 200), running, phase);
            }
            finally
            {
                if (halts) cluster.Pause(member, false);
                await stop.CancelAsync();
            }

            await Task.WhenAll(running);
            cluster.Start(member);
            await SameRevisionAsync(phase);
        }

        Task CommitsAsync(long more, Task[] running, string phase)
        {
            var enough = counters.Sum(c => c.Committed) + more;
            return Until.HoldsAsync($"{phase}: {more} more commits", async () =>
            {
                if (running.FirstOrDefault(r => r.IsFaulted) is { } failed) await failed;
                return counters.Sum(c => c.Committed) >= enough
                    ? null : $"{enough - counters.Sum(c => c.Committed)} are missing: "
                        + $"{string.Join("; ", counters.Select(c => c.Last))}\n{cluster.Tails}";
            });
        }
    }

    /// <summary>S3. On the way the member may answer a snapshot too late.</summary>
    [Fact]
    public async Task Member_MissedSeveralSnapshots_CatchesUpAndFollows()
    {
        var arbiter = cluster.Connect();
        var absent = (await cluster.LeaderAsync() + 1) % 3;
        await cluster.KillAsync(absent);
        var prefix = $"missed/{Guid.NewGuid():N}";
        for (var i = 0; i < 300; i++) await CommitAsync(arbiter, ArbiterTransaction.Empty.Put($"{prefix}/{i}", default, default));

        cluster.Start(absent);
        await SameRevisionAsync("after the start");
        await CommitAsync(arbiter, ArbiterTransaction.Empty.Put(prefix, default, default));

        await SameRevisionAsync("after another commit");
    }

    private Task SameRevisionAsync(string phase) => cluster.WhenCaughtUpAsync($"{phase}: all members to have one revision", async () =>
        await Task.WhenAll(cluster.Addresses.Select(RevisionAsync)) is var all && all.Min() >= 0 && all.Distinct().Count() == 1
            ? null : $"{string.Join(", ", all)}\n{cluster.Tails}");

    /// <summary>What a member tells of its own register; negative when it says nothing.</summary>
    private static async Task<long> RevisionAsync(Uri member)
    {
        using var client = new EmbeddedArbiter(
            new EmbeddedArbiterOptions { Endpoints = [member], Key = EmbeddedCluster.Key }, TimeProvider.System);
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        patience.CancelAfter(TimeSpan.FromSeconds(5));
        try
        {
            await foreach (var hint in client.ObserveAsync("none/", patience.Token)) return hint.Revision.Value;
        }
        catch (OperationCanceledException) when (patience.IsCancellationRequested)
        {
            // It has ended, or just started.
        }

        return -1;
    }

    /// <summary>X1: a member does nothing for a caller without the key.</summary>
    [Fact]
    public async Task Commit_WrongKey_IsKnownNotApplied()
    {
        using var stranger = cluster.CreateClient("not-the-key-of-the-members");

        var commit = await stranger.CommitAsync(
            ArbiterTransaction.Empty.Put("stranger", default, default), TestContext.Current.CancellationToken);
        var entry = await ReadOneAsync(cluster.Connect(), "stranger");

        Assert.Equal(ArbiterCommitStatus.Unavailable, commit.Status);
        Assert.False(entry.Exists);
    }

    /// <summary>Increments its own counter sequentially, and checks the value each time.</summary>
    private sealed class Counter(IArbiter arbiter)
    {
        private readonly string _key = $"count/{Guid.NewGuid():N}";
        private long _value;
        private long _unknown;
        private long _committed;

        public string Last { get; private set; } = "";

        public long Committed => Interlocked.Read(ref _committed);

        public async Task RunAsync(CancellationToken stop)
        {
            while (!stop.IsCancellationRequested)
            {
                var read = await arbiter.ReadAsync([_key], CancellationToken.None);
                if (!read.IsAvailable)
                {
                    Last = read.Reason;
                    continue;
                }

                var value = read.Entries[0].Exists ? BitConverter.ToInt64(read.Entries[0].Value.Span) : 0;
                Assert.True(value >= _value && value <= _value + _unknown,
                    $"{_key} is {value}; {_value} was acknowledged, {_unknown} more are unknown");
                (_value, _unknown) = (value, 0);
                var commit = await arbiter.CommitAsync(
                    ArbiterTransaction.Empty.Put(_key, read.Entries[0].Revision, BitConverter.GetBytes(value + 1)), CancellationToken.None);
                if (commit.Status == ArbiterCommitStatus.Unknown) _unknown++;
                Last = $"{commit.Status} {commit.Reason}";
                if (commit.Status != ArbiterCommitStatus.Committed) continue;
                _value++;
                Interlocked.Increment(ref _committed);
            }
        }
    }
}
