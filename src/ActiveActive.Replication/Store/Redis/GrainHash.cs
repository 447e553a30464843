using System.Globalization;
using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;
using ActiveActive.Store;
using StackExchange.Redis;

namespace ActiveActive.Replication;

/// <summary>
/// The fields of a grain's hash; as few as possible, since each slows every write. <c>v</c>: version, last write name, schema and digest.
/// <c>s</c>: state. <c>p</c>: what is pending (empty if nothing), as last dot, dot before the first, since when, and <c>=</c> for the
/// current state or <c>+</c> for the delta in <c>d</c>. <c>l</c> and <c>h</c>: the life and its highest dot in the hub, written when it
/// begins and when it is recorded. <c>on</c>: operations ever remembered; <c>o0</c>, <c>o1</c>, …: the operations. <c>kn</c>: conflicts
/// ever recorded; <c>k0</c>, <c>k1</c>, …: their records. <c>oa</c>: the <see cref="ArchiveMark"/>. <c>sn</c>, <c>s1</c>, <c>s2</c>, …:
/// see <see cref="PatchFields"/>. <c>ol</c>: the <see cref="LostOperations"/>.
/// </summary>
internal static class GrainHash
{
    /// <summary>Arguments of the commit script per write, without further fields.</summary>
    private const int ArgumentsPerWrite = 7;

    /// <summary>The write name in a <c>v</c> that replaced an unreadable one: the state's digest is unknown.</summary>
    public const string Unread = "unread";

    /// <summary>The digest of a state whose <c>v</c> is unreadable; matches no other site's.</summary>
    public const long Unreadable = long.MinValue;

    private const char IsState = '=';
    private const char IsDelta = '+';

    public static readonly RedisValue[] PendingFields = ["v", "p", "d", "l", "h", PatchFields.Head, "on"];
    public static readonly RedisValue[] StateFields = ["v", "s"];

    /// <summary>The fields of a grain that has no life here: nothing is pending, and nothing was shipped.</summary>
    private static readonly RedisValue[] LifeFields = ["p", "", "d", "", "l", "", "h", 0];
    private static readonly RedisValue[] SlotNames =
        [.. Enumerable.Range(0, OperationMemory.Capacity).Select(slot => (RedisValue)$"o{slot}")];

    private static readonly RedisValue[] ConflictNames =
        [.. Enumerable.Range(0, ConflictRules.MostPerGrain).Select(slot => (RedisValue)$"k{slot}")];

    /// <summary>The field that holds the operation of a slot.</summary>
    public static RedisValue OperationField(int slot) => SlotNames[slot];

    /// <summary>The field that holds the conflict of a slot.</summary>
    public static RedisValue ConflictField(int slot) => ConflictNames[slot];

    /// <summary>Arguments of the commit script that a write takes.</summary>
    public static int ArgumentsOf(GrainWrite write) => ArgumentsPerWrite + FurtherOf(write);

    public static void Append(RedisValue[] arguments, ref int at, GrainWrite write)
    {
        arguments[at++] = string.Create(CultureInfo.InvariantCulture, $"{write.ExpectedVersion} ");
        arguments[at++] = VersionOf(write.Version, write.Name, write.Patch is null ? write.Schema : PatchFields.Schema, write.Digest);
        arguments[at++] = write.Patch?.Bytes ?? write.State;
        arguments[at++] = write.Pending is { } pending
            ? string.Create(
                CultureInfo.InvariantCulture, $"{pending.To} {pending.From} {pending.Since} {(write.ShipsState ? IsState : IsDelta)}")
            : RedisValue.EmptyString;
        arguments[at++] = write.Digest - write.DigestBefore;
        arguments[at++] = write.Retired is null && !write.IsTombstone
            ? RedisValue.EmptyString : string.Create(CultureInfo.InvariantCulture, $"{(write.IsTombstone ? "t" : "")}{write.Retired}");
        arguments[at++] = !TouchesPatches(write) ? FurtherOf(write)
            : string.Create(CultureInfo.InvariantCulture, $"{FurtherOf(write)} s{write.Patch?.Number} {write.ReplacedPatches}");
        if (TouchesPatches(write)) (arguments[at++], arguments[at++]) = (PatchFields.Head, PatchFields.HeadOf(write));
        if (write.Eviction is { Mark: var mark }) (arguments[at++], arguments[at++]) = ("oa", TextOf(mark));
        if (write.Lost is { } lost) (arguments[at++], arguments[at++]) = ("ol", lost.Encode());
        if (write.Pending is not null && !write.ShipsState) (arguments[at++], arguments[at++]) = ("d", write.Pending.Delta);
        // Dots restart in a new life: none of it is in the hub.
        if (write.BeginsLife) (arguments[at++], arguments[at++], arguments[at++], arguments[at++]) = ("l", write.Life, "h", 0);
        if (write.Conflicts is { Slots.Count: > 0 } conflicts)
        {
            (arguments[at++], arguments[at++]) = ("kn", conflicts.Count);
            foreach (var conflict in conflicts.Slots) (arguments[at++], arguments[at++]) = (ConflictNames[conflict.Slot], conflict.Content);
        }

        if (write.EndsLife)
        {
            LifeFields.CopyTo(arguments, at);
            at += LifeFields.Length;
        }

        if (write.Operations.Count == 0) return;
        (arguments[at++], arguments[at++]) = ("on", write.OperationCount);
        foreach (var operation in write.Operations) (arguments[at++], arguments[at++]) = (SlotNames[operation.Slot], operation.Encode());
    }

    public static string VersionOf(long version, string name, int schema, long digest) =>
        string.Create(CultureInfo.InvariantCulture, $"{version} {name} {schema} {digest}");

    /// <summary>A backup of any kind of store has these fields, without patches, life and what is pending.</summary>
    public static BackupField[] ToBackup(GrainRecord grain)
    {
        List<HashEntry> fields = [new("v", VersionOf(grain.Version, grain.WriteName, grain.Schema, grain.Digest)), new("s", grain.State)];
        if (grain.Archived != default) fields.Add(new("oa", TextOf(grain.Archived)));
        if (grain.Lost is { } lost) fields.Add(new("ol", lost.Encode()));
        if (grain.ConflictCount > 0) fields.Add(new("kn", grain.ConflictCount));
        fields.AddRange(grain.Conflicts.Select(conflict => new HashEntry(ConflictNames[conflict.Slot], conflict.Content)));
        if (grain.OperationCount > 0) fields.Add(new("on", grain.OperationCount));
        fields.AddRange(grain.Operations.Select(operation => new HashEntry(SlotNames[operation.Slot], operation.Encode())));
        return [.. fields.Select(field => new BackupField(field.Name.ToString(), Bytes(field.Value)))];
    }

    public static GrainRecord FromBackup(BackupRecord record) => Read([.. record.Fields.Select(f => new HashEntry(f.Name, f.Value))]);

    public static GrainRecord Read(HashEntry[] fields)
    {
        var record = GrainRecord.None;
        RedisValue pending = default, delta = default, shipped = default, archived = default, head = default;
        Dictionary<int, ReadOnlyMemory<byte>>? patches = null;
        List<OperationSlot>? operations = null;
        List<ConflictSlot>? conflicts = null;
        foreach (var field in fields)
        {
            var value = field.Value;
            switch ((string?)field.Name)
            {
                case "v": record = WithVersion(record, value); break;
                case "s": record = record with { State = Bytes(value) }; break;
                case PatchFields.Head: head = value; break;
                case ['s', ..] name when PatchFields.TryNumber(name, out var number): (patches ??= [])[number] = Bytes(value); break;
                case "oa": archived = value; break;
                case "ol": record = record with { Lost = LostOperations.Decode(value.ToString()) }; break;
                case "p": pending = value; break;
                case "d": delta = value; break;
                case "l": record = record with { Life = value.ToString() }; break;
                case "h": shipped = value; break;
                case "on": record = record with { OperationCount = Count(value) }; break;
                case ['o', .. var slot] when int.TryParse(slot, out var at) && at is >= 0 and < OperationMemory.Capacity
                                             && OperationSlot.Decode(at, Bytes(value).Span) is { } operation:
                    (operations ??= []).Add(operation);
                    break;
                case "kn": record = record with { ConflictCount = Count(value) }; break;
                case ['k', .. var slot] when int.TryParse(slot, out var at) && at is >= 0 and < ConflictRules.MostPerGrain:
                    (conflicts ??= []).Add(new ConflictSlot(at, 0, Bytes(value)));
                    break;
                default: break; // a field of newer code
            }
        }

        if (record.Version == 0 && fields.Length > 0) throw Damaged("v", RedisValue.Null);
        if (record.Life.Length > 0 && !GrainLife.TryParse(record.Life, out _)) throw Damaged("l", record.Life);
        record = WithPending(PatchFields.Apply(record, head, patches), pending, delta, shipped);
        if (!archived.IsNull) record = record with { Archived = MarkIn(archived, operations) };
        if (conflicts is not null)
            record = record with { Conflicts = conflicts, ConflictCount = Math.Max(record.ConflictCount, conflicts.Count) };
        return operations is null
            ? record : record with { Operations = operations, OperationCount = Math.Max(record.OperationCount, operations.Count) };
    }

    /// <summary>Reads <see cref="PendingFields"/>; null if they do not say it all, as when the pending delta is the state.</summary>
    public static GrainRecord? ReadPending(RedisValue[] fields) =>
        fields[0].IsNull ? Array.TrueForAll(fields, f => f.IsNull) ? GrainRecord.None : throw Damaged("v", RedisValue.Null)
        : ShipsState(fields[1]) || PatchFields.WithSchema(WithVersion(GrainRecord.None, fields[0]), fields[5]) is not { } record ? null
        : WithPending(record with { Life = (string?)fields[3] ?? "", OperationCount = Count(fields[6]) }, fields[1], fields[2], fields[4]);

    /// <summary>Reads <see cref="StateFields"/>, which are not enough if <see cref="PatchFields.MayBeIn"/> the result.</summary>
    public static GrainRecord ReadState(RedisValue[] fields) =>
        !fields[0].IsNull
        ? WithVersion(GrainRecord.None, fields[0]) with { State = Bytes(fields[1]) }
        : fields[1].IsNull ? GrainRecord.None : throw Damaged("v", RedisValue.Null);

    /// <summary>As <see cref="ReadState"/>, from the whole hash. Damage to the other fields does not matter.</summary>
    public static GrainRecord ReadPatchedState(HashEntry[] fields) =>
        Read(Array.FindAll(fields, field => (string?)field.Name is "v" or ['s', ..]));

    /// <summary>Parses a grain's <c>v</c>; null if it is damaged.</summary>
    public static GrainRecord? ReadVersion(RedisValue version) =>
        version.IsNull ? GrainRecord.None : TryReadVersion(GrainRecord.None, version, out var record) ? record : null;

    /// <summary>The state's digest, from its <c>v</c>.</summary>
    public static long DigestIn(RedisValue version) =>
        version.IsNull ? GrainDigest.Absent : TryReadVersion(GrainRecord.None, version, out var record) ? record.Digest : Unreadable;

    /// <summary>Whether the state is intact; for an empty one, whether it looks like a state at all.</summary>
    /// <param name="key">The grain's hash.</param>
    /// <param name="record">What was read of it.</param>
    public static bool IsSound(string key, GrainRecord record)
    {
        if (record.Version == 0) return true;
        if (record.Digest != GrainDigest.Absent)
            return record.WriteName != Unread && GrainDigest.Of(GrainDigest.KeyOf(key), record.State.Span) == record.Digest;
        try
        {
            _ = CausalContext.Peek(record.State);
            return true;
        }
        catch (CrdtFormatException)
        {
            return false;
        }
    }

    /// <summary>The <c>v</c> of a grain whose metadata is reset: a new version, so that anyone holding the old one rereads.</summary>
    /// <param name="version">Its current <c>v</c>.</param>
    /// <param name="now">In ms of Unix time: above any grain's write count, so a version never used before.</param>
    public static string Renewed(RedisValue version, long now) =>
        !version.IsNull && TryReadVersion(GrainRecord.None, version, out var record)
        ? string.Create(CultureInfo.InvariantCulture, $"{record.Version + 1} renewed {record.Schema} {record.Digest}")
        : string.Create(CultureInfo.InvariantCulture, $"{now} {Unread} 1 1");

    public static long Number(RedisValue value) => value.IsNull ? 0 : (long)value;

    private static string TextOf(ArchiveMark mark) => string.Create(CultureInfo.InvariantCulture, $"{mark.Count} {mark.Newest}");

    private static bool TouchesPatches(GrainWrite write) => write.Patch is not null || write.ReplacedPatches > 0;

    /// <summary>If the mark is damaged, the whole ring is copied again, and the archive may have anything that is older.</summary>
    private static ArchiveMark MarkIn(RedisValue value, List<OperationSlot>? ring) =>
        value.ToString().Split(' ') is [var first, var second] && TryNumber(first, out var count) && count >= 0
        && TryNumber(second, out var newest) ? new ArchiveMark(count, newest) : new ArchiveMark(0, ring?.Max(slot => slot.At) ?? 0);

    private static int FurtherOf(GrainWrite write) =>
        (write.Pending is null || write.ShipsState ? 0 : 2) + (write.BeginsLife ? 4 : 0) + (write.EndsLife ? LifeFields.Length : 0)
        + (write.Operations.Count == 0 ? 0 : 2 + 2 * write.Operations.Count)
        + (TouchesPatches(write) ? 2 : 0) + (write.Eviction is null ? 0 : 2) + (write.Lost is null ? 0 : 2)
        + (write.Conflicts is { Slots.Count: > 0 } conflicts ? 2 + 2 * conflicts.Slots.Count : 0);

    private static GrainRecord WithVersion(GrainRecord record, RedisValue value) =>
        TryReadVersion(record, value, out var read) ? read : throw Damaged("v", value);

    private static bool TryReadVersion(GrainRecord record, RedisValue value, out GrainRecord read)
    {
        read = record;
        if (value.ToString().Split(' ') is not [var version, var name, var schema, var digest] || !TryNumber(version, out var number)
            || number < 1
            || !TryNumber(schema, out var form) || form is < 0 or > int.MaxValue || !TryNumber(digest, out var counted))
            return false;
        read = record with { Version = number, WriteName = name, Schema = (int)form, Digest = counted };
        return true;
    }

    private static GrainRecord WithPending(GrainRecord record, RedisValue value, RedisValue delta, RedisValue shipped)
    {
        long dot = 0;
        if (!shipped.IsNull && !shipped.TryParse(out dot)) throw Damaged("h", shipped);
        if (value.IsNullOrEmpty) return record with { From = dot, To = dot, Shipped = dot };
        if (value.ToString().Split(' ') is not [var last, var first, var time, [IsState or IsDelta]] || !TryNumber(last, out var to)
            || !TryNumber(first, out var from) || !TryNumber(time, out var since))
            throw Damaged("p", value);
        // A write leaves out what its writer knows to be in the hub, recorded or not.
        return record with
        {
            To = to,
            From = from,
            Since = since,
            Shipped = Math.Max(dot, from),
            Delta = ShipsState(value) ? record.State : Bytes(delta)
        };
    }

    private static bool ShipsState(RedisValue pending) => !pending.IsNullOrEmpty && pending.ToString()[^1] == IsState;

    private static bool TryNumber(string text, out long number) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out number);

    /// <summary>The total ever. If it is damaged, the number kept is used, and the ring resumes at an arbitrary slot.</summary>
    private static long Count(RedisValue value) => value.TryParse(out long count) && count > 0 ? count : 0;

    /// <summary>Names the unreadable field. <see cref="DigestStore.RenewAsync(int, string, CancellationToken)"/> repairs it.</summary>
    private static StoreException Damaged(string field, RedisValue value)
    {
        var text = value.ToString();
        return new StoreException(
            CallOutcome.NotApplied, $"field '{field}' of the grain's hash is damaged: '{text[..Math.Min(text.Length, 80)]}'.",
            new FormatException());
    }

    private static ReadOnlyMemory<byte> Bytes(RedisValue value) => value.IsNull ? default : (ReadOnlyMemory<byte>)value;
}
