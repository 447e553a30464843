using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Tests.Ownership;

/// <summary>S2: recovery when the arbiter may have lost data.</summary>
public sealed class OwnershipRepairTests
{
    private static readonly SiteId A = SiteId.Parse("a");
    private static readonly SiteId B = SiteId.Parse("b");
    private static readonly GroupId Group = new(7);
    private static readonly InSyncMember StoreA = new(A, "a0");
    private static readonly InSyncMember StoreB = new(B, "b0");
    private readonly ArbiterRegister _register = new();

    public OwnershipRepairTests() => _register.Apply(OwnershipOperations.Create([Group], [StoreA, StoreB], _ => A));

    private ArbiterEntry Entry => _register.Read(OwnershipKeys.Group(Group));

    private GroupRecord Record => OwnershipRecords.DecodeGroup(Entry.Value.Span);

    [Fact]
    public void Close_StoreFencedAboveTheRecord_RaisesTheEpochAboveBothAndLeavesNobodyInTheSet()
    {
        var before = Record;

        Assert.Equal(ArbiterCommitStatus.Committed,
            _register.Apply(OwnershipRepair.Close(Group, Entry, new Epoch(41), "kim", "power loss", DateTimeOffset.UnixEpoch)).Status);

        Assert.Equal((1041, null), (Record.Epoch.Value, Record.Holder));
        Assert.True(OwnershipRepair.IsClosed(Record));
        Assert.False(Record.Has(StoreA) || Record.Has(StoreB));
        Assert.Equal([A, B], Record.InSync.Select(m => m.Site));
        var note = OwnershipRecords.DecodeNote(_register.Read(OwnershipKeys.Audit(Group, new Epoch(1041))).Value.Span)!;
        Assert.Equal(("kim", "power loss", before.ToString()), (note.Operator, note.Reason, note.Before.ToString()));
    }

    [Fact]
    public void Open_ClosedAtThatEpoch_KeepsTheEpochAndRecordsTheStores()
    {
        _register.Apply(OwnershipRepair.Close(Group, Entry, default, "kim", "power loss", DateTimeOffset.UnixEpoch));

        _register.Apply(OwnershipRepair.Open(Entry, new Epoch(1000), [StoreB]));

        Assert.Equal(1000, Record.Epoch.Value);
        Assert.Equal([StoreB], Record.InSync);
        Assert.False(OwnershipRepair.IsClosed(Record));
    }

    [Fact]
    public void Open_NotClosedOrClosedAgain_IsRefused()
    {
        Assert.Throws<InvalidOperationException>(() => OwnershipRepair.Open(Entry, default, [StoreB]));
        _register.Apply(OwnershipRepair.Close(Group, Entry, default, "kim", "power loss", DateTimeOffset.UnixEpoch));
        _register.Apply(OwnershipRepair.Close(Group, Entry, default, "lee", "power loss", DateTimeOffset.UnixEpoch));

        Assert.Throws<InvalidOperationException>(() => OwnershipRepair.Open(Entry, new Epoch(1000), [StoreB]));
    }

    [Fact]
    public void End_Session_IsATombstoneAndOnlyOnce()
    {
        var key = OwnershipKeys.Session(A, "a-1");
        _register.Apply(ArbiterTransaction.Empty.Put(key, default, OwnershipRecords.Encode(new SessionRecord("n1", 4, false))));

        _register.Apply(OwnershipRepair.End(_register.Read(key))!);

        Assert.Equal(new SessionRecord("n1", 4, true), OwnershipRecords.DecodeSession(_register.Read(key).Value.Span));
        Assert.Null(OwnershipRepair.End(_register.Read(key)));
    }

    /// <summary>Logs as text: <c>base@epoch:entries</c>, an entry being epoch and operation, e.g. <c>2@1:1c 3d</c>.</summary>
    [Theory]
    [InlineData("0@0:", "0@0:", LogDifference.None)]
    [InlineData("0@0:1a 1b", "0@0:1a 1b", LogDifference.None)]
    [InlineData("0@0:1a 2b", "0@0:1a 1b", LogDifference.None)] // sent anew by a later holder
    [InlineData("0@0:1a 1b", "0@0:1a", LogDifference.FirstHasMore)]
    [InlineData("0@0:", "0@0:1a", LogDifference.SecondHasMore)]
    [InlineData("0@0:1a 1b", "0@0:1a 2c", LogDifference.Diverged)]
    [InlineData("0@0:1a 1b 1c", "0@0:1a 2x", LogDifference.Diverged)] // the longer one is not the newer one
    [InlineData("2@1:1c 1d", "0@0:1a 1b 1c", LogDifference.FirstHasMore)]
    [InlineData("2@1:1c", "1@1:1b 1c 1d", LogDifference.SecondHasMore)]
    [InlineData("2@1:", "0@0:1a 1b", LogDifference.None)]
    [InlineData("2@1:", "0@0:1a 2x", LogDifference.Unclear)] // trimmed where it matters
    [InlineData("2@1:2c", "0@0:1a 2b 2c", LogDifference.None)] // agree at place 3, and so before it
    [InlineData("5@1:1f", "0@0:1a 1b", LogDifference.Unclear)] // nothing in common
    public void Compare_TwoLogs_SaysWhichHasEverything(string first, string second, LogDifference expected)
    {
        Assert.Equal(expected, LogComparison.Compare(Log(first), Log(second)));
        var mirrored = expected switch
        {
            LogDifference.FirstHasMore => LogDifference.SecondHasMore,
            LogDifference.SecondHasMore =>
            LogDifference.FirstHasMore,
            _ => expected
        };
        Assert.Equal(mirrored, LogComparison.Compare(Log(second), Log(first)));
    }

    [Theory]
    [InlineData(LogDifference.None, "a/a0 b/b0")]
    [InlineData(LogDifference.FirstHasMore, "a/a0")]
    [InlineData(LogDifference.SecondHasMore, "b/b0")]
    [InlineData(LogDifference.Diverged, "")]
    [InlineData(LogDifference.Unclear, "")]
    public void StoresWithEverything_ByDifference_NeverGuesses(LogDifference difference, string expected) =>
        Assert.Equal(expected, string.Join(' ', OwnershipRepair.StoresWithEverything(difference, StoreA, StoreB)));

    internal static LogCopy Log(string text)
    {
        var (head, tail) = (text.Split(':')[0].Split('@'), text.Split(':')[1].Split(' ', StringSplitOptions.RemoveEmptyEntries));
        var from = long.Parse(head[0], System.Globalization.CultureInfo.InvariantCulture);
        return new LogCopy(
            from, new Epoch(head[1][0] - '0'),
            [.. tail.Select((t, i) => new LogEntry(new Epoch(t[0] - '0'), from + i + 1, OperationId.Parse(t[1..]), default))], from);
    }
}
