using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;
using Name = ActiveActive.Crdts.LastWriterWinsRegister<string, ActiveActive.Crdts.TextCodec>;
using Names = ActiveActive.Crdts.ObservedRemoveMap<
    string, ActiveActive.Crdts.LastWriterWinsRegister<string, ActiveActive.Crdts.TextCodec>, ActiveActive.Crdts.TextCodec>;

namespace ActiveActive.Tests.Replicated;

/// <summary>G6: which slot a grain keeps each conflict in, and which conflicts are evicted.</summary>
public sealed class ConflictMemoryTests
{
    private static readonly GrainLife[] Lives = [new(SiteId.Parse("a"), "i", 1), new(SiteId.Parse("b"), "i", 1)];
    private static readonly DateTimeOffset Now = DateTimeOffset.FromUnixTimeMilliseconds(1000);

    [Fact]
    public void Place_MoreThanTheGrainKeeps_OverwritesTheOldestAndCountsIt()
    {
        var (memory, rules) = (new ConflictMemory("grain", [], 0), new ConflictRules { PerGrain = 3 });
        var found = Conflicts(5);

        var first = Keep(memory, found.Take(2), rules);
        var second = Keep(memory, found.Skip(2), rules);

        Assert.Equal(("0 1", 2L, 0), (Slots(first), first.Count, first.Lost));
        Assert.Equal(("0 1 2", 5L, 2), (Slots(second), second.Count, second.Lost));
        Assert.Equal(["k3", "k4", "k2"], second.Slots.Select(s => ConflictRecord.Decode(s.Content.Span)!.Path));
    }

    [Theory, InlineData(30, "2 3"), InlineData(31, "0 1")]
    public void Place_BesideEarlierRecords_TakesTheirSlotsOnlyAfterTheRetention(int days, string slots)
    {
        var found = Conflicts(4);
        var earlier = Keep(new ConflictMemory("grain", [], 0), found.Take(2), ConflictRules.Default);
        var memory = new ConflictMemory("grain", [.. earlier.Slots.Select(slot => slot with { At = 0 })], earlier.Count);

        var later = memory.Place([.. found.Skip(2)], 1, true, ConflictRules.Default, Now.AddDays(days));

        Assert.Equal((slots, 4L, 0), (Slots(later), later.Count, later.Lost));
        Assert.Equal(days == 30, memory.HasRecent(ConflictRules.Default, Now.AddDays(days)));
    }

    [Fact]
    public void Place_BeyondTheBytesOfAGrain_RecordsWithoutTheValueAndCountsIt()
    {
        var large = Conflicts(100).Select(conflict => conflict with { Value = new byte[60_000] });

        var entries = Keep(new ConflictMemory("grain", [], 0), large, ConflictRules.Default);

        Assert.Equal(100, entries.Slots.Count);
        Assert.Equal(entries.Slots.Count(slot => ConflictRecord.Decode(slot.Content.Span)!.Replay is null), entries.Lost);
        Assert.InRange(entries.Size, ConflictMemory.MostBytes, ConflictMemory.MostBytes + 100_000);
    }

    [Fact]
    public void Place_ConflictMetAgain_KeepsItsSlotAlsoAfterAReload()
    {
        var found = Conflicts(2);
        var entries = Keep(new ConflictMemory("grain", [], 0), found, ConflictRules.Default);

        var again = new ConflictMemory("grain", entries.Slots, entries.Count).Place([found[1]], 1, true, ConflictRules.Default, Now);

        Assert.Equal(("1", 2L, 0), (Slots(again), again.Count, again.Lost));
    }

    [Fact]
    public void Record_StoredAndRead_IsWhatItWas_AndNamesTheField()
    {
        var record = ConflictRecord.Of(
            Conflicts(1)[0], Conflicts(1)[0].IdIn("grain"), 3, false, new ConflictRules { FieldNames = ["title"] }, Now);

        var read = ConflictRecord.Decode(record.Encode())!;

        Assert.Equal((record.Id, "title[k0]", "latest-wins", 3, Now), (read.Id, read.Path, read.Rule, read.Schema, read.At));
        Assert.Equal(("b", "b0", "a", "a0"), (read.Kept.Site, read.Kept.Value, read.Discarded.Site, read.Discarded.Value));
        Assert.Equal(record.Replay, read.Replay);
        Assert.Null(ConflictRecord.Decode([1, 2, 3]));
    }

    [Fact]
    public void Record_OfAValueTooLongToBeKept_TellsItsBeginningAndIsCountedAsLost()
    {
        var entries = Keep(new ConflictMemory("grain", [], 0), Conflicts(1), new ConflictRules { MaxValueBytes = 3 });

        Assert.Equal(1, entries.Lost);
        Assert.Equal((null, "a0"),
            (ConflictRecord.Decode(entries.Slots[0].Content.Span)!.Replay,
                ConflictRecord.Decode(entries.Slots[0].Content.Span)!.Discarded.Value));
    }

    private static string Slots(ConflictEntries entries) => string.Join(' ', entries.Slots.Select(s => s.Slot));

    private static ConflictEntries Keep(ConflictMemory memory, IEnumerable<MergeConflict> found, ConflictRules rules)
    {
        var entries = memory.Place([.. found], 1, true, rules, Now);
        memory.Keep(entries);
        return entries;
    }

    /// <summary>Both sites write this many keys concurrently.</summary>
    private static IReadOnlyList<MergeConflict> Conflicts(int count)
    {
        var (a, b) = (Write(Lives[0], count, 1), Write(Lives[1], count, 2));
        var findings = new MergeFindings();
        a.Merge(b).Compare(a, b, findings);
        return findings.Conflicts;
    }

    private static Causal<Names> Write(GrainLife life, int count, uint stamp)
    {
        var state = Causal<Names>.Empty;
        for (var i = 0; i < count; i++)
        {
            var number = i;
            state = state.Mutate(
                life, (names, m) => names.Update(
                    m, $"k{number}", (
                        Name name, MutationContext n) => name.Assign(n, new HlcTimestamp(5, stamp), $"{life.Site}{number}"))).State;
        }

        return state;
    }
}
