using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using ActiveActive.Store;

namespace ActiveActive.Conformance;

/// <summary>G1, G5: what replicated state requires of a store, on every supported server.</summary>
public abstract partial class ReplicatedStoreConformance : ReplicatedStoreTests
{
    protected ReplicatedStoreConformance(TestStore server) : base(server)
    {
    }

    [Fact]
    public async Task Write_Accepted_IsReadBackWholeAndDirty()
    {
        await using var store = await ConnectAsync();
        var (grain, partition) = Grain("cart/1");

        var commit = await store.WriteAsync(partition, Write(store, grain, 0, "state-1", 1, new PendingDelta(Bytes("delta-1"), 0, 1, 0)));

        Assert.Equal(new GrainCommit(GrainCommitStatus.Committed, 1, 0), commit);
        var record = await store.ReadAsync(grain);
        Assert.Equal(("state-1", "delta-1", 1L, "a/i/1", 0L, 1L),
            (Text(record.State), Text(record.Delta), record.Version, record.Life, record.From, record.To));
        Assert.Equal([grain], (await store.ReadDirtyAsync(partition, 10)).Select(d => d.Grain));
    }

    [Fact]
    public async Task Store_WithTheMostPartitions_KeepsTheirNumberAndTheLastOne()
    {
        await using var store = await ConnectAsync(options => options.Partitions = ReplicatedKeys.MostPartitions);
        var last = store.Keys.Count - 1;
        var name = Enumerable.Range(0, 100_000).Select(n => $"cart/{n}").First(each => store.Keys.PartitionFor(each) == last);
        var grain = store.Keys.Grain(name, "state").ToString();

        await LayoutNotes.NotePartitionsAsync(store.Data, store.Keys.Count);
        await store.WriteAsync(last, Write(store, grain, 0, "state", 1, new PendingDelta(Bytes("delta"), 0, 1, 0)));

        Assert.Equal(store.Keys.Count, await LayoutNotes.NotePartitionsAsync(store.Data, ReplicatedKeys.Partitions));
        Assert.Empty(await store.ReadClassNotesAsync(default));
        Assert.Equal([grain], await store.ListGrainsAsync(last, "", 10));
        Assert.Equal("state", Text((await store.ReadAsync(grain)).State));
    }

    [Fact]
    public async Task Read_NeverWritten_IsNone()
    {
        await using var store = await ConnectAsync();

        Assert.Equal(GrainRecord.None, await store.ReadAsync(Grain("nobody").Key));
    }

    [Fact]
    public async Task Write_FromAnOldVersion_IsRefusedAndChangesNothing()
    {
        await using var store = await ConnectAsync();
        var (grain, partition) = Grain("cart/2");
        await store.WriteAsync(partition, Write(store, grain, 0, "first", 1, new PendingDelta(Bytes("d1"), 0, 1, 0)));

        var second = await store.WriteAsync(
            partition, Write(store, grain, 0, "duplicate activation", 1, new PendingDelta(Bytes("d1'"), 0, 1, 0)));

        Assert.Equal(new GrainCommit(GrainCommitStatus.Conflict, 1, 0), second);
        Assert.Equal("first", Text((await store.ReadAsync(grain)).State));
    }

    [Fact]
    public async Task Shipped_NothingWrittenMeanwhile_IsClean()
    {
        await using var store = await ConnectAsync();
        var (grain, partition) = Grain("cart/3");
        await store.WriteAsync(partition, Write(store, grain, 0, "s", 1, new PendingDelta(Bytes("d"), 0, 1, 0)));

        Assert.Equal([true], await MarkShippedAsync(store, partition, grain, 1));

        Assert.Empty(await store.ReadDirtyAsync(partition, 10));
        Assert.Equal(("", 1L), (Text((await store.ReadAsync(grain)).Delta), (await store.ReadAsync(grain)).Shipped));
    }

    [Fact]
    public async Task Shipped_WrittenMeanwhile_StaysDirtyAndTheNextWriteLearnsIt()
    {
        await using var store = await ConnectAsync();
        var (grain, partition) = Grain("cart/4");
        await store.WriteAsync(partition, Write(store, grain, 0, "s1", 1, new PendingDelta(Bytes("d1"), 0, 1, 0)));
        await store.WriteAsync(partition, Write(store, grain, 1, "s2", 2, new PendingDelta(Bytes("d1+d2"), 0, 2, 0)));

        Assert.Equal([false], await MarkShippedAsync(store, partition, grain, 1));

        Assert.Single(await store.ReadDirtyAsync(partition, 10));
        var third = await store.WriteAsync(partition, Write(store, grain, 2, "s3", 3, new PendingDelta(Bytes("d2+d3"), 1, 3, 0)));
        Assert.Equal(1, third.Shipped);
        Assert.Equal([true], await MarkShippedAsync(store, partition, grain, 3));
    }

    [Fact]
    public async Task Merge_OfTheOtherSite_ShipsNothing()
    {
        await using var store = await ConnectAsync();
        var (grain, partition) = Grain("cart/5");

        await store.WriteAsync(partition, Write(store, grain, 0, "theirs", 0, null));

        Assert.Empty(await store.ReadDirtyAsync(partition, 10));
        Assert.Equal("theirs", Text((await store.ReadAsync(grain)).State));
    }

    [Fact]
    public async Task Shipped_OfAnEarlierLife_LeavesTheDeltaOfTheNewOne()
    {
        await using var store = await ConnectAsync();
        var (grain, partition) = Grain("cart/lives");
        await store.WriteAsync(partition, Write(store, grain, 0, "s1", 7, new PendingDelta(Bytes("d1..d7"), 0, 7, 0)));
        var commit = await store.WriteAsync(
            partition, Write(
                store, grain, 1, "s2", 1, new PendingDelta(Bytes("d1..d7+new"), 0, 1, 0)) with
            { Life = "a/i/2", BeginsLife = true });

        Assert.Equal(new GrainCommit(GrainCommitStatus.Committed, 2, 0), commit);
        Assert.Equal([false], await MarkShippedAsync(store, partition, grain, 7));

        Assert.Equal(("d1..d7+new", "a/i/2", 0L),
            (Text((await store.ReadAsync(grain)).Delta), (await store.ReadAsync(grain)).Life, (await store.ReadAsync(grain)).Shipped));
        Assert.Single(await store.ReadDirtyAsync(partition, 10));
    }

    [Fact]
    public async Task Merge_AfterOwnWrites_LeavesWhatIsPending()
    {
        await using var store = await ConnectAsync();
        var (grain, partition) = Grain("cart/merged");
        await store.WriteAsync(partition, Write(store, grain, 0, "s1", 3, new PendingDelta(Bytes("d"), 0, 3, 5)));

        await store.WriteAsync(partition, Write(store, grain, 1, "s1+theirs", 0, null) with { Life = "" });

        var record = await store.ReadAsync(grain);
        Assert.Equal(("s1+theirs", "d", "a/i/1", 3L, 5L), (Text(record.State), Text(record.Delta), record.Life, record.To, record.Since));
    }

    [Fact]
    public async Task Write_MoreDirtyGrainsThanMay_IsRefusedAndDirtyOnesGoOn()
    {
        await using var store = await ConnectAsync(o => o.MaxDirtyGrains = 1);
        var grains = Enumerable.Range(0, 4000).Select(i => Grain($"full/{i}")).Where(g => g.Partition == 7).Take(2).ToArray();
        await store.WriteAsync(7, Write(store, grains[0].Key, 0, "s1", 1, new PendingDelta(Bytes("d"), 0, 1, 0)));

        var refused = await store.WriteAsync(7, Write(store, grains[1].Key, 0, "s1", 1, new PendingDelta(Bytes("d"), 0, 1, 0)));
        var dirty = await store.WriteAsync(7, Write(store, grains[0].Key, 1, "s2", 2, new PendingDelta(Bytes("d2"), 0, 2, 0)));
        var merge = await store.WriteAsync(7, Write(store, grains[1].Key, 0, "theirs", 0, null) with { Life = "" });

        Assert.Equal(
            (GrainCommitStatus.OutboxFull, GrainCommitStatus.Committed, GrainCommitStatus.Committed),
            (refused.Status, dirty.Status, merge.Status));
        Assert.Equal([grains[0].Key], (await store.ReadDirtyAsync(7, 10)).Select(d => d.Grain));
    }

    [Fact]
    public async Task Operations_WrittenWithTheState_AreReadBack()
    {
        await using var store = await ConnectAsync();
        var (grain, partition) = Grain("cart/operations");
        OperationSlot[] operations = [new(0, UInt128.MaxValue, 5, 77), new(999, 12, 6, 78)];

        await store.WriteAsync(
            partition, Write(
                store, grain, 0, "s", 1, new PendingDelta(Bytes("d"), 0, 1, 0)) with
            { Operations = operations, OperationCount = 1000 });

        var record = await store.ReadAsync(grain);
        Assert.Equal(1000, record.OperationCount);
        Assert.Equal(operations, record.Operations.OrderBy(o => o.Slot));
    }

    [Fact]
    public async Task Grains_Listed_PageByPageWithoutHoles()
    {
        await using var store = await ConnectAsync();
        var grains = Enumerable.Range(0, 4000).Select(i => Grain($"paged/{i}")).Where(g => g.Partition == 9).Take(25).Select(g => g.Key)
            .ToArray();
        foreach (var grain in grains) await store.WriteAsync(9, Write(store, grain, 0, "s", 1, new PendingDelta(Bytes("d"), 0, 1, 0)));

        var listed = new List<string>();
        for (var page = await store.ListGrainsAsync(9, "", 10); page.Count > 0; page = await store.ListGrainsAsync(9, page[^1], 10))
            listed.AddRange(page);

        Assert.Equal(grains.Order(StringComparer.Ordinal), listed);
    }

    [Fact]
    public async Task Write_ShipsItsState_WhatIsPendingIsTheStateAsItIsThen()
    {
        await using var store = await ConnectAsync();
        var (grain, partition) = Grain("cart/whole");
        var first = Bytes("first");

        await store.WriteAsync(partition, Write(store, grain, 0, "", 1, new PendingDelta(first, 0, 1, 7)) with { State = first });
        Assert.Equal("first", Text((await store.ReadAsync(grain)).Delta));
        await store.WriteAsync(partition, Write(store, grain, 1, "merged", 1, null));
        var pending = await store.ReadPendingAsync(grain);
        Assert.Equal(("merged", "merged", 0L, 1L, 7L),
            (Text(pending.Delta), Text((await store.ReadAsync(grain)).Delta), pending.From, pending.To, pending.Since));

        Assert.Equal([true], await MarkShippedAsync(store, partition, grain, 1));
        Assert.True((await store.ReadPendingAsync(grain)).Delta.IsEmpty, "shipped, and still pending");
    }

    [Fact]
    public async Task Writes_OfManyPartitionsAtOnce_EachHasItsOwnOutcome()
    {
        await using var store = await ConnectAsync(o => o.MaxDirtyGrains = 1);
        var grains = Enumerable.Range(0, 400).Select(i => Grain($"spread/{i}")).DistinctBy(g => g.Partition).ToArray();
        Assert.Equal(ReplicatedKeys.Partitions, grains.Length);
        var second = Enumerable.Range(400, 4000).Select(i => Grain($"spread/{i}")).First(g => g.Partition == 11);
        await store.WriteAsync(grains[0].Partition, Write(store, grains[0].Key, 0, "before", 1, new PendingDelta(Bytes("d"), 0, 1, 0)));
        await store.WriteAsync(
            11, Write(store, Array.Find(grains, g => g.Partition == 11).Key, 0, "before", 1, new PendingDelta(Bytes("d"), 0, 1, 0)));

        var commits = await Task.WhenAll(
            grains.Append(second).Select(
                g => store.WriteAsync(g.Partition, Write(store, g.Key, 0, g.Key, 1, new PendingDelta(Bytes("d"), 0, 1, 0)))));

        for (var i = 0; i < grains.Length; i++)
        {
            var isConflict = i == 0 || grains[i].Partition == 11;
            Assert.Equal(new GrainCommit(isConflict ? GrainCommitStatus.Conflict : GrainCommitStatus.Committed, 1, 0), commits[i]);
            Assert.Equal(isConflict ? "before" : grains[i].Key, Text((await store.ReadAsync(grains[i].Key)).State));
            Assert.Equal([grains[i].Key], (await store.ReadDirtyAsync(grains[i].Partition, 10)).Select(d => d.Grain));
        }

        Assert.Equal(GrainCommitStatus.OutboxFull, commits[^1].Status);
        var clean = await Task.WhenAll(grains.Select(g => MarkShippedAsync(store, g.Partition, g.Key, g.Partition == 7 ? 0 : 1)));
        for (var i = 0; i < grains.Length; i++) Assert.Equal([grains[i].Partition != 7], clean[i]);
    }

    [Fact]
    public async Task Writes_ConcurrentOfOnePartition_AllCommitAndNoneTwice()
    {
        await using var store = await ConnectAsync();
        var grains = Enumerable.Range(0, 4000).Select(i => Grain($"g{i}")).Where(g => g.Partition == 5).Take(40).ToArray();

        await Task.WhenAll(grains.Select(async grain =>
        {
            for (var i = 1; i <= 25; i++)
            {
                var commit = await store.WriteAsync(
                    5, Write(store, grain.Key, i - 1, $"s{i}", i, new PendingDelta(Bytes($"d{i}"), 0, i, 0)));
                Assert.Equal(new GrainCommit(GrainCommitStatus.Committed, i, 0), commit);
            }
        }));

        foreach (var grain in grains)
            Assert.Equal(("s25", 25L), (Text((await store.ReadAsync(grain.Key)).State), (await store.ReadAsync(grain.Key)).Version));
        Assert.Equal(40, (await store.ReadDirtyAsync(5, 100)).Count);
    }

    [Fact]
    public async Task Writers_RacingOnOneGrain_LoseNoUpdate()
    {
        await using var one = await ConnectAsync();
        await using var two = await ConnectAsync();
        var (grain, partition) = Grain("raced");

        var accepted = await Task.WhenAll(new[] { one, two }.SelectMany(store => Enumerable.Range(0, 4).Select(async _ =>
        {
            var count = 0;
            for (var i = 0; i < 100; i++)
            {
                var version = (await store.ReadAsync(grain)).Version;
                var commit = await store.WriteAsync(
                    partition, Write(
                        store, grain, version, $"{version + 1}", version + 1, new PendingDelta(Bytes("d"), 0, version + 1, 0)));
                if (commit.Status == GrainCommitStatus.Committed) count++;
            }

            return count;
        })));

        Assert.Equal(accepted.Sum(), (await one.ReadAsync(grain)).Version);
    }

    [Fact]
    public async Task Lives_ReservedByTwo_NeverOverlap()
    {
        await using var one = await ConnectAsync();
        await using var two = await ConnectAsync();

        var blocks = await Task.WhenAll(Enumerable.Range(0, 50).Select(i => (i % 2 == 0 ? one : two).ReserveLivesAsync(3, 10)));

        var numbers = blocks.SelectMany(b => Enumerable.Range((int)b!.Value.First, 10)).ToArray();
        Assert.Equal(500, numbers.Distinct().Count());
        Assert.All(blocks, b => Assert.Equal(9, b!.Value.Last - b.Value.First));
    }

    [Fact]
    public async Task Server_KilledAndBack_KeepsEveryAcknowledgedWriteAndItsIncarnation()
    {
        await using var store = await ConnectAsync();
        var before = store.Incarnation.Value;
        var acknowledged = new long[8];
        var writing = Enumerable.Range(0, 8).Select(async i =>
        {
            var (grain, partition) = Grain($"kept/{i}");
            try
            {
                for (var v = 1L; ; v++)
                {
                    await store.WriteAsync(partition, Write(store, grain, v - 1, $"{v}", v, new PendingDelta(Bytes("d"), 0, v, 0)));
                    Volatile.Write(ref acknowledged[i], v);
                }
            }
            catch (StoreException)
            {
            }
        }).ToArray();
        while (acknowledged.Any(a => Volatile.Read(ref a) < 20)) await Task.Yield();

        await Server.KillAsync();
        await Task.WhenAll(writing);
        await Server.StartAsync();
        await using var again = await ConnectAsync();

        Assert.Equal(new StoreIncarnation(before, StoreIncarnationReason.Kept), again.Incarnation);
        for (var i = 0; i < 8; i++)
        {
            var record = await again.ReadAsync(Grain($"kept/{i}").Key);
            Assert.InRange(record.Version, acknowledged[i], acknowledged[i] + 1);
            // One hash, one commit: never a state without its delta, or a version without its state.
            Assert.Equal(($"{record.Version}", record.Version), (Text(record.State), record.To));
        }
    }

    [Fact]
    public async Task Server_LosesItsData_WritersOfTheOldIncarnationAreRefused()
    {
        await using var store = await ConnectAsync();
        var (grain, partition) = Grain("lost");
        await store.WriteAsync(partition, Write(store, grain, 0, "s", 1, new PendingDelta(Bytes("d"), 0, 1, 0)));
        var before = store.Incarnation.Value;

        await Server.KillAsync();
        Server.LoseData();
        await Server.StartAsync();
        await using var other = await ConnectAsync();
        Assert.Equal(StoreIncarnationReason.Empty, other.Incarnation.Reason);
        Assert.NotEqual(before, other.Incarnation.Value);

        // The old writer's client reconnects by itself; its write still carries the old incarnation, or is told that its scripts are gone.
        var write = Write(store, grain, 1, "s2", 2, new PendingDelta(Bytes("d"), 0, 2, 0)) with { Incarnation = before };
        var commit = await UntilConnectedAsync(() => store.WriteAsync(partition, write));

        Assert.Equal(GrainCommitStatus.NewIncarnation, commit.Status);
        Assert.Equal(GrainRecord.None, await other.ReadAsync(grain));
        Assert.Equal(other.Incarnation.Value, store.Incarnation.Value);
        // Other requests for the old incarnation are refused without checking the server again.
        var looks = Minted;
        for (var i = 0; i < 3; i++) Assert.Equal(GrainCommitStatus.NewIncarnation, (await store.WriteAsync(partition, write)).Status);
        Assert.Equal(looks, Minted);
    }

    /// <summary>Retries while the client library is reconnecting, when nothing can have been sent.</summary>
    private static async Task<T> UntilConnectedAsync<T>(Func<Task<T>> call)
    {
        var deadline = DateTime.UtcNow + LastResort.Limit;
        while (true)
        {
            try
            {
                return await call();
            }
            catch (StoreException) when (DateTime.UtcNow < deadline)
            {
                await Task.Yield();
            }
        }
    }

    private static GrainWrite Write(ReplicatedStore store, string grain, long version, string state, long dot, PendingDelta? pending) =>
        new()
        {
            Key = grain, Name = $"{version}", Incarnation = store.Incarnation.Value, ExpectedVersion = version, State = Bytes(state),
            Life = "a/i/1", BeginsLife = version == 0 && pending is not null,
            LastDot = dot, Pending = pending
        };

    private static Task<IReadOnlyList<bool>?> MarkShippedAsync(ReplicatedStore store, int partition, string grain, long dot) =>
        store.MarkShippedAsync(partition, store.Incarnation.Value, 0, [(grain, "a/i/1", dot)]);
}
