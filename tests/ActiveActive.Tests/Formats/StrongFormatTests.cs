using System.Buffers;
using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Transactions;
using Shop.Contracts;
using Shop.Grains;

namespace ActiveActive.Tests.Formats;

/// <summary>What strong state sends to the other site's store, writes into the logs, and records at the arbiter (S2, S3, F21).</summary>
public sealed class StrongFormatTests
{
    private static readonly Guid Attempt = Guid.Parse("01940000-0000-7000-8000-000000000001");
    private static readonly LogEntry[] Entries =
        [new(new(7), 41, OperationId.Parse("op-ä"), "body"u8.ToArray()), new(new(7), 42, default, ReadOnlyMemory<byte>.Empty)];

    private static readonly GroupRecord Group = new(
        new Epoch(7), new SiloIncarnation(SiteId.Parse("a"), "a-1", "n1"), [new(SiteId.Parse("a"), "a0"), new(SiteId.Parse("b"), "b0")], 3,
        SiteId.Parse("b"));

    [Fact]
    public void StoreRequest() => Holds(
        "store-request",
        StoreCodec.EncodeExecute(new(3), new(9, StoreRequestKind.Install, new(7), "nonce")
        {
            StoreIncarnation = "b0", SourceIncarnation = "a0", After = 40, Trim = 12, Committed = 39, Attempt = 3, Entries = Entries,
            Copy = new(40, new(6), Entries, 41),
        }),
        bytes =>
        {
            var (group, r) = StoreCodec.DecodeExecute(bytes);
            return $"{group} {r.Id} {r.Kind} {r.Epoch} {r.Nonce} {r.StoreIncarnation} {r.SourceIncarnation} {r.After} {r.Trim} "
                + $"{r.Committed} {r.Attempt} {Show(r.Entries)} {Show(r.Copy)}";
        });

    [Fact]
    public void StoreReply()
    {
        var writer = new ArrayBufferWriter<byte>();
        StoreCodec.EncodeReply(writer, new(LogStatus.Accepted, "b0", 42, new(7), 41, new LogCopy(40, new(6), Entries, 41)));
        Holds("store-reply", writer.WrittenSpan, bytes =>
        {
            var r = StoreCodec.DecodeReply(bytes);
            return $"{r.Status} {r.StoreIncarnation} {r.Confirmed} {r.ConfirmedEpoch} {r.Committed} {Show(r.Log!)}";
        });
    }

    [Fact]
    public void CellsOfACopy() => Holds(
        "store-cells", StoreCodec.EncodeReceive(
            new(1), new("b0", new(2), "n"), 5, [new("x", 3, "state"u8.ToArray(), [new(OperationId.Parse("o"), "result"u8.ToArray())])]),
        bytes =>
        {
            var (group, holder, attempt, cells) = StoreCodec.DecodeReceive(bytes);
            return $"{group} {holder} {attempt} "
                + $"{string.Join(' ', cells.Select(c =>
                    $"{c.Name} {c.Place} {Text(c.State)} {string.Join(' ', c.Results.Select(r => $"{r.Key}={Text(r.Value)}"))}"))}";
        });

    [Fact]
    public void NewGroups() =>
        Holds("store-prepare", StoreCodec.EncodePrepare([new(1), new(63)]), bytes => string.Join(' ', StoreCodec.DecodePrepare(bytes)));

    /// <summary>Read by the store's script too.</summary>
    [Fact]
    public void LogEntryBody() => Holds(
        "log-entry-body",
        new CommitBody("stock/x", [StoredResult.Create(OperationId.Parse("o1"), DateTimeOffset.UnixEpoch.AddDays(20_000), "result"u8)],
            [OperationId.Parse("o0")], "state"u8.ToArray()).Encode(),
        bytes =>
        {
            var b = CommitBody.Decode(bytes);
            return $"{b.Cell} {string.Join(' ', b.Results.Select(r => $"{r.Operation}={Text(r.Result)} at {r.At}"))} "
                + $"{string.Join(' ', b.Forgotten)} {Text(b.State)}";
        });

    [Fact]
    public void StockState() =>
        HoldsState("state-stock", new StockState().Set(9).Reserve("r1", 2).Reserve("r2", 3).Release("r1").State.Settle("r2"),
            s => $"{s.OnHand} {s.Reserved} {s.Version} {s.Reservations.Count}");

    [Fact]
    public void OrderState() => HoldsState(
        "state-order", new OrderState
        {
            Cart = "c1", Status = OrderStatus.Pending, CartVersion = 4, Observation = "AQI",
            Lines = [new("x", 2, 350)], Reason = "none left"
        },
        s => $"{s.Cart} {s.Status} {s.CartVersion} {s.Observation} {string.Join(' ', s.Lines)} {s.Reason}");

    [Fact]
    public void Reminders() => HoldsState(
        "state-reminders",
        new ReminderTable
        {
            Reminders = ImmutableDictionary<string, StrongReminder>.Empty.Add(
            "order/1\u001fresume", new StrongReminder(1_700_000_000_000, 60_000, 2_000))
        },
        t => string.Join(' ', t.Reminders.Select(r => $"{r.Key} {r.Value.DueAt} {r.Value.Period}")), version: 2); // the first had no DueIn

    /// <summary>Fields unknown to the first release: the first due time, a schedule, and the grain's site.</summary>
    [Fact]
    public void RemindersInFull() => HoldsState(
        "state-reminders-full",
        new ReminderTable
        {
            Reminders = ImmutableDictionary<string, StrongReminder>.Empty.Add(
                "invoice/1\u001fmonthly",
                new StrongReminder(1_700_000_000_000, 31_622_400_000, null, 1_690_000_000_000, "0 6 1 * *", "Europe/Berlin", "a"))
        },
        t => string.Join(' ', t.Reminders));

    /// <summary>Format 5: the version that a reminder's handle must have.</summary>
    [Fact]
    public void RemindersWithVersions() => HoldsState(
        "state-reminders-versioned",
        new ReminderTable
        {
            Reminders = ImmutableDictionary<string, StrongReminder>.Empty.Add(
                "order/1\u001fresume", new StrongReminder(1_700_000_000_000, 60_000) { Version = 7 })
        },
        t => string.Join(' ', t.Reminders));

    [Fact]
    public void ReminderIndex() => HoldsState(
        "state-reminder-index", new ReminderIndex { Last = 12, CrowdedSince = 1_700_000_000_000 }, i => $"{i.Last} {i.CrowdedSince}");

    [Fact]
    public void Prepared() => Holds(
        "prepared-state", new PreparedState(Attempt, 513, "before"u8.ToArray(), "after"u8.ToArray()).Encode(),
        bytes => PreparedState.TryDecode(bytes) is { } p
            ? $"{p.Attempt} {p.Coordinator} {Text(p.Before)} {Text(p.After)}" : throw new FormatException());

    [Fact]
    public void TransactionLedger() => HoldsState(
        "state-transactions", new TransactionLedger { Unfinished = [new(Attempt, [new("shop.credit", "ann", "credit")])] }.Fence("t1"),
        l => $"{l.Round} {l.Fences.Single()} {l.Unfinished.Single().Attempt} {l.Unfinished.Single().States.Single()}");

    /// <summary>With the coordinator of an id, which has to stay the same as well.</summary>
    [Fact]
    public void CommitRecord()
    {
        var transfer = new CreditTransfer("t1", "ann", "bob", 7, new(3, 2), new(7, 1));
        var codec = new JsonStrongStateCodec();
        HoldsState(
            "transaction-commit", new CommitRecord(Attempt, (ulong)Coordinators.NumberOf(OperationId.Parse("t1")), codec.Encode(transfer)),
            c => $"{c.Attempt} {c.Digest} {codec.DecodeResult<CreditTransfer>(c.Result)}");
    }

    [Fact]
    public void CreditState() => HoldsState("state-credit", new CreditState { Cents = 70, Version = 2 }, c => $"{c.Shown()}");

    [Fact]
    public void GroupRecord() =>
        Holds("arbiter-group", OwnershipRecords.Encode(Group),
            bytes => $"{OwnershipRecords.DecodeGroup(bytes)} prefers {OwnershipRecords.DecodeGroup(bytes).PreferredSite}");

    [Fact]
    public void SessionRecord() =>
        Holds("arbiter-session", OwnershipRecords.Encode(new SessionRecord("n1", 12, true)),
            bytes => $"{OwnershipRecords.DecodeSession(bytes)}");

    [Fact]
    public void StoreRecord() => Holds(
        "arbiter-store", OwnershipRecords.Encode(new StoreIdentityRecord("a0", "run", true, ReplicationId: "history")), bytes =>
        {
            var store = OwnershipRecords.DecodeStore(bytes);
            return $"{store.Incarnation} {store.RunId} {store.IsSettled} {store.FlushesFirst}";
        }, version: 3); // the first two had no ReplicationId

    [Fact]
    public void ForcedTakeOverNote() => Holds(
        "arbiter-note", OwnershipRecords.Encode(new ForcedTakeOverNote("ann", "site b burnt", Group, DateTimeOffset.UnixEpoch)), bytes =>
        {
            var note = OwnershipRecords.DecodeNote(bytes)!;
            return $"{note.Operator} {note.Reason} {note.Before}";
        }, version: 2); // the first had no At

    [Fact]
    public void ArbiterKeys()
    {
        string[] keys = [OwnershipKeys.Group(new(7)), OwnershipKeys.Session(SiteId.Parse("a"), "a-1"),
            OwnershipKeys.Store(SiteId.Parse("a")), OwnershipKeys.Audit(new(7), new(3))];

        Holds("arbiter-keys", Encoding.ASCII.GetBytes(string.Join('\n', keys)), bytes => Encoding.ASCII.GetString(bytes));
    }

    [Fact]
    public void EmbeddedArbiterCommand()
    {
        var command = ActiveActive.Arbitration.EmbeddedArbiterCommand.Of(
            ArbiterTransaction.Empty.Expect("a", new(3)).Put("b", new(0), "value"u8.ToArray()).Delete("c", new(4)));

        Holds("embedded-arbiter-command", JsonSerializer.SerializeToUtf8Bytes(command, EmbeddedArbiterJson.Default.EmbeddedArbiterCommand),
            bytes => string.Join(' ',
            JsonSerializer.Deserialize(bytes, EmbeddedArbiterJson.Default.EmbeddedArbiterCommand)!.ToTransaction().Writes.Select(
                w => $"{w.Kind} {w.Key} {w.Expected} {Text(w.Value)}")));
    }

    [Fact]
    public void EmbeddedArbiterSnapshot() => Holds(
        "embedded-arbiter-snapshot",
        JsonSerializer.SerializeToUtf8Bytes(
            new EmbeddedArbiterSnapshot(9, [new("a", 3, "value"u8.ToArray())]), EmbeddedArbiterJson.Default.EmbeddedArbiterSnapshot),
        bytes =>
        {
            var snapshot = JsonSerializer.Deserialize(bytes, EmbeddedArbiterJson.Default.EmbeddedArbiterSnapshot)!;
            return $"{snapshot.Revision} {string.Join(' ', snapshot.Entries.Select(e => $"{e.Key} {e.Revision} {Text(e.Value)}"))}";
        });

    private static void HoldsState<T>(string format, T state, Func<T, string> meaning, int version = 1)
    {
        var codec = new JsonStrongStateCodec();
        Holds(format, codec.Encode(state), bytes => meaning(codec.Decode<T>(bytes)), version);
    }

    /// <summary>What is written today means the same as what was captured.</summary>
    private static void Holds(string format, ReadOnlySpan<byte> written, Func<byte[], string> meaning, int version = 1) =>
        Capture.Holds(format, version, written, meaning, meaning(written.ToArray()));

    private static string Show(LogCopy copy) => $"{copy.Base} {copy.BaseEpoch} {copy.Committed} {Show(copy.Entries)}";

    private static string Show(IEnumerable<LogEntry> entries) =>
        string.Join(' ', entries.Select(e => $"{e.Epoch}:{e.Sequence}:{e.Operation}:{Text(e.Body)}"));

    private static string Text(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);
}
