using System.Text;
using ActiveActive.Arbitration;
using ActiveActive.Operator.Regrouping;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Silo.Streams;
using ActiveActive.Store;

namespace ActiveActive.Tests.Locality;

/// <summary>S32: the moments that a backup of running silos catches only by chance. The new rule moves every grain of Ann's.</summary>
public sealed class RegroupedBackupTests
{
    private const int Groups = 64;

    private static readonly AffinityRule Rule = AffinityRule.Parse("key");
    private static readonly GrainId Cart = GrainId.Parse("cart/ann"), Order = GrainId.Parse("order/ann"), Mail = GrainId.Parse("mail/ann");
    private static readonly byte[] State = "{}"u8.ToArray();

    private readonly List<BackupRecord> _records = [.. Enumerable.Range(0, Groups).Select(group => StrongRecords.Beginning(group, 10))];

    [Fact]
    public async Task States_ChangedWhileTheyWereRead_AreAsAtTheEnd()
    {
        Add(Mail, State);
        _records.Add(StrongRecords.Beginning(Former(Mail), 10));
        Add(Cart, State);
        Add(Order, State);
        AddEntry(Cart, 11, "[1]"u8.ToArray());
        AddEntry(Order, 11, []);

        var cell = Assert.Single((await RegroupAsync()).Cells.Values);

        Assert.Equal(("cart/ann|s", "[1]", 12), (cell.Name, Encoding.UTF8.GetString(cell.State.Span), cell.Place));
    }

    [Fact]
    public async Task States_InFormatOne_KeepTheirLastValueAndAllResults()
    {
        _records.Clear();
        foreach (var place in (byte[])[1, 2])
            _records.Add(StrongRecords.Cell(
                Former(Cart), new("cart/ann|s", place, new[] { place }, [new(OperationId.Parse($"{place}"), new byte[8])])));

        var cell = (await RegroupAsync()).Cells["cart/ann|s"];

        Assert.Equal((2, 2), (cell.State.Span[0], cell.Results.Count));
    }

    [Fact]
    public async Task Events_SomeSettledAndSomeApplied_LeaveOnlyTheOthersWithTheirIds()
    {
        Add(Cart, Publishing(Cart, 1, 2, 3));
        Add(Order, Publishing(Order, 1, 2));
        Add(Former(Order), "aa.outbox/group|head", new OutboxHead(0, new(5, 1), new HashSet<string>()).Encode());
        Add(Mail, Having(Cart, 1));

        var group = await RegroupAsync();

        var queue = LogHead.Decode(group.StateOf($"aa.outbox/{OutboxHead.KeyOf(Mail)}|queue")).Tail.Entries.Select(OutboxEvent.Decode);
        Assert.Equal(
            [$"{Former(Cart)}.5.2", $"{Former(Cart)}.5.3", $"{Former(Order)}.5.2"],
            queue.OrderBy(one => one.Publisher == Order).Select(one => one.Stamp.IdIn(0)));
        Assert.Equal(State, group.StateOf("cart/ann|s"));
        Assert.False(Envelope.Open(group.StateOf("mail/ann|s")).Envelope.Has(new(Former(Cart), new(1, 1))));
    }

    [Fact]
    public async Task Event_OfAPreparedTransaction_StaysWhereTheNewGroupLooksForIt()
    {
        var after = new Envelope([new(default, Mail, Cart, 0, State)], []).Around(State);
        var prepared = new PreparedState(Guid.AllBitsSet, 0, State, after).Encode();
        Add(Cart, prepared);

        var group = await RegroupAsync();

        Assert.Equal(prepared, group.StateOf("cart/ann|s"));
        Assert.Equal(0, OutboxHead.Decode(group.StateOf("aa.outbox/group|head")).After);
    }

    [Fact]
    public async Task BusyStream_IsListedInItsNewGroup()
    {
        Add(Former(GrainId.Parse("aa.stream/news/x/ann")), "aa.streams/3|busy", BusyStreams.Encode(["news/x/ann"]));

        Assert.Equal(["news/x/ann"], BusyStreams.Decode((await RegroupAsync()).StateOf("aa.streams/3|busy")));
    }

    [Fact]
    public async Task Event_WhoseHandlerIsInDoubt_IsRefused()
    {
        Add(Cart, Publishing(Cart, 1));
        Add(Mail, new PreparedState(Guid.AllBitsSet, 0, State, Having(Cart, 1)).Encode());

        await AssertRefusedAsync("mail/ann was handling the event");
    }

    [Fact]
    public async Task Reminders_HalfImported_AreRefused()
    {
        Add(3, ReminderIndex.Cell, new JsonStrongStateCodec().Encode(new ReminderIndex { Imported = ["a/cart"] }));

        await AssertRefusedAsync("only some groups had imported their reminders");
    }

    [Fact]
    public async Task Cell_OfAnUnknownKind_IsRefused()
    {
        Add(3, "aa.later", State);

        await AssertRefusedAsync("'aa.later' belongs to no grain of group 3");
    }

    [Fact]
    public async Task Results_TooManyToCopy_AreRefused()
    {
        _records.Add(StrongRecords.Batch(3, 1, Enumerable.Range(0, 200).Select(key => (StoredRecord.Encode((UInt128)key), new byte[8]))));

        await AssertRefusedAsync("Shorten Strong:ResultRetention");
    }

    [Fact]
    public async Task Log_WithAGap_IsRefused()
    {
        AddEntry(Cart, 12, State);

        await AssertRefusedAsync("lacks the entry after 10");
    }

    private static int Former(GrainId grain) => StrongGroups.Of(grain, Groups).Value;

    private static ReadOnlyMemory<byte> Publishing(GrainId publisher, params int[] numbers) =>
        new Envelope([.. numbers.Select(number => new OutboxEvent(new(5, number), Mail, publisher, 0, State))], []).Around(State);

    private static ReadOnlyMemory<byte> Having(GrainId publisher, int number) =>
        new Envelope([], [new(Former(publisher), new(5, number))]).Around(State);

    private void Add(GrainId grain, ReadOnlyMemory<byte> state) => Add(Former(grain), $"{grain}|s", state);

    private void Add(int group, string cell, ReadOnlyMemory<byte> state) =>
        _records.Add(StrongRecords.Cell(group, new(cell, 1, state, [])));

    private void AddEntry(GrainId grain, long place, byte[] state) => _records.Add(
        StrongRecords.Entry(Former(grain), new(new(5), place, default, new CommitBody($"{grain}|s", [], [], state).Encode())));

    private RegroupedBackup Open() => new(
        new() { Id = "1", ServiceId = "shop", Site = "a", BeganAt = default, Groups = Groups }, _ => _records.ToAsyncEnumerable(), Rule)
    {
        BytesAtOnce = 2_000, MostResultBytes = 1 << 20,
    };

    private async Task AssertRefusedAsync(string reason) => Assert.Contains(
        reason, (await Assert.ThrowsAsync<BackupException>(() => Open().PlanAsync(default))).Message, StringComparison.Ordinal);

    /// <returns>Ann's new group, which has to be the only one with cells.</returns>
    private async Task<CellSet> RegroupAsync()
    {
        var backup = Open();
        await backup.PlanAsync(default);
        var groups = await BackedUpGroups.MeasureAsync(Groups, backup.ReadAsync, long.MaxValue, default);
        var (group, content) = Assert.Single(await groups.ReadAsync(default).ToArrayAsync(), one => one.Content.Cells.Count > 0);
        Assert.Equal(Rule.GroupOf(Cart, Groups).Value, group);
        return content;
    }
}
