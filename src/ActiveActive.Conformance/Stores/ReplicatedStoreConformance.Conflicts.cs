using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;

namespace ActiveActive.Conformance;

/// <summary>G6: the conflict ledger is part of the merge's own write, listed newest first, and bounded.</summary>
public abstract partial class ReplicatedStoreConformance
{
    [Fact]
    public async Task Conflicts_OfAMerge_AreReadBackWithItAndListedNewestFirst()
    {
        await using var store = await ConnectAsync();
        var (grain, partition) = Grain("cart/conflicts");
        await store.WriteAsync(partition, Write(store, grain, 0, "s1", 0, null) with { Conflicts = Entries(2, (0, 100), (1, 100)) });
        // A local write may bring along what was merged just before it, and another grain of the same commit has none.
        await Task.WhenAll(
            store.WriteAsync(
                partition, Write(
                    store, grain, 1, "s2", 1, new PendingDelta(Bytes("d"), 0, 1, 0)) with
                { Conflicts = Entries(2, (0, 200)) }),
            store.WriteAsync(
                Grain("cart/calm").Partition, Write(store, Grain("cart/calm").Key, 0, "calm", 1, new PendingDelta(Bytes("d"), 0, 1, 0))));

        var record = await store.ReadAsync(grain);
        Assert.Equal(("s2", 2L), (Text(record.State), record.ConflictCount));
        Assert.Equal(["0 at 200", "1 at 100"], record.Conflicts.OrderBy(c => c.Slot).Select(c => Text(c.Content)));
        var (marks, isAll) = await store.Conflicts.ListAsync(partition, null, null, null, 10);
        Assert.Equal([(200L, ConflictMarks.NameOf(0, grain)), (100L, ConflictMarks.NameOf(1, grain))], marks.Select(m => (m.At, m.Name)));
        Assert.True(isAll);
        Assert.Empty((await store.ReadAsync(Grain("cart/calm").Key)).Conflicts);
    }

    [Fact]
    public async Task Conflicts_MoreThanThePartitionLists_LeaveTheNewest()
    {
        await using var store = await ConnectAsync(o => o.MaxConflicts = 3);
        var grains = Enumerable.Range(0, 4000).Select(i => Grain($"many/{i}")).Where(g => g.Partition == 11).Take(5).Select(g => g.Key)
            .ToArray();
        for (var i = 0; i < grains.Length; i++)
            await store.WriteAsync(11, Write(store, grains[i], 0, "s", 0, null) with { Conflicts = Entries(1, (0, 10 + i)) });

        Assert.Equal([14L, 13L, 12L], (await store.Conflicts.ListAsync(11, null, null, null, 10)).Marks.Select(m => m.At));
        Assert.Equal([13L],
            (await store.Conflicts.ListAsync(
                11, null, DateTimeOffset.FromUnixTimeMilliseconds(13), DateTimeOffset.FromUnixTimeMilliseconds(13), 10)).Marks.Select(
                    m => m.At));
    }

    [Fact]
    public async Task Conflicts_ManyOfOneMoment_AreListedPageByPageEachOnce()
    {
        await using var store = await ConnectAsync();
        var (grain, partition) = Grain("cart/paged");
        await store.WriteAsync(
            partition, Write(store, grain, 0, "s", 0, null) with
            { Conflicts = Entries(30, [.. Enumerable.Range(0, 30).Select(slot => (slot, 7))]) });

        var listed = new List<string>();
        ConflictMark? after = null;
        while (true)
        {
            var (marks, isAll) = await store.Conflicts.ListAsync(partition, after, null, null, 4);
            listed.AddRange(marks.Select(m => m.Name));
            if (isAll) break;
            after = marks[^1];
        }

        Assert.Equal(Enumerable.Range(0, 30).Select(slot => ConflictMarks.NameOf(slot, grain)).OrderDescending(StringComparer.Ordinal),
            listed);
    }

    [Fact]
    public async Task Conflicts_AsManyAsGrainsKeep_AreWrittenAtOnceAndAllRead()
    {
        const int Most = ConflictRules.MostPerGrain;
        await using var store = await ConnectAsync();
        var grains = Enumerable.Range(0, 4000).Select(i => Grain($"full/{i}")).Where(g => g.Partition == 11).Take(4).Select(g => g.Key)
            .ToArray();
        var full = Entries(Most, [.. Enumerable.Range(0, Most).Select(slot => (slot, slot))]);

        await Task.WhenAll(grains.Select(grain => store.WriteAsync(11, Write(store, grain, 0, "s", 0, null) with { Conflicts = full })));

        Assert.Equal(Enumerable.Range(0, Most), (await store.ReadAsync(grains[0])).Conflicts.Select(c => c.Slot).Order());
        Assert.Equal(Most, (await store.Data.Notes.ReadConflictsAsync(grains[1], 0, Most)).Count);
        Assert.Equal(4 * Most, (await store.Conflicts.ListAsync(11, null, null, null, 5 * Most)).Marks.Count);
    }

    private static ConflictEntries Entries(long count, params (int Slot, int At)[] slots) =>
        new([.. slots.Select(s => new ConflictSlot(s.Slot, s.At, Bytes($"{s.Slot} at {s.At}")))], count, 0, []);
}
