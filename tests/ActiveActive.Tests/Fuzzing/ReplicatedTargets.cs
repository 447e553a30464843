using System.Buffers;
using System.Security.Cryptography;
using System.Text;
using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using ActiveActive.Store;
using ActiveActive.Tests.Merging;
using StackExchange.Redis;
using static ActiveActive.Tests.Formats.Capture;
using static ActiveActive.Tests.Fuzzing.FuzzTarget;

namespace ActiveActive.Tests.Fuzzing;

/// <summary>The decoders of replicated state: its types, its events, what is stored of it, and the messages that repair it.</summary>
internal static class ReplicatedTargets
{
    private static readonly ReplicatedKeys Keys = new("shop");
    private static readonly EnvelopeKeys Signer = new([.. Enumerable.Range(0, EnvelopeKeys.MinBytes).Select(i => (byte)i)]);
    private static readonly EnvelopeCodec Envelopes = new(Signer, maxDeltaBytes: 1024);
    private static readonly MergedClass Classes = new(new StateCodec());
    private static readonly Type Invalid = typeof(InvalidRequestException);

    public static FuzzTarget[] All => [.. States, .. Events, .. Repairs];

    private static FuzzTarget[] States =>
    [
        Crdt<GrowOnlyCounter>("crdt-grow-only-counter"),
        Crdt<TwoWayCounter>("crdt-two-way-counter"),
        Crdt<RemovableCounter>("crdt-removable-counter"),
        Crdt<AddWinsSet<string, TextCodec>>("crdt-add-wins-set"),
        Crdt<ObservedRemoveMap<string, RemovableCounter, TextCodec>>("crdt-observed-remove-map"),
        Crdt<MultiValueRegister<string, TextCodec>>("crdt-multi-value-register"),
        Crdt<LastWriterWinsRegister<string, TextCodec>>("crdt-last-writer-wins-register"),
        Crdt<LastWriterWinsRecord<long, Int64Codec, string, TextCodec>>("crdt-last-writer-wins-record"),
        Crdt<Fields<AddWinsSet<string, TextCodec>, GrowOnlyCounter>>("crdt-fields"),
        Crdt<MergedValue>("crdt-merged-value"),
        Canonical("observation", SamplesOf("observation"), b => Observation.Decode(b), seen => seen.Encode()),
        Canonical("life-set", [TombstoneMessage.Decode(SamplesOf("tombstone-request")[0]).Lives], b => LifeSet.Decode(b), l => l.Encode()),
        Canonical("merged-class-encoding", SamplesOf("merged-class"), b => Causal<MergedValue>.Decode(b), state => state.Encode()),
        new("merged-class", [FullBasket(), .. SamplesOf("merged-class")], b => Classes.Read<Basket>(Causal<MergedValue>.Decode(b).Value),
            typeof(CrdtFormatException), typeof(StateUnreadableException)),
        new("grain-hash", Utf8($"v=2 w1 1 0;s=state;p=1 0 5 +;d=delta;l=a/a0/1;h=0;on=1;o0={new string('o', 32)};kn=1;k0=x"),
            ReadHash, typeof(StoreException)),
        new("grain-hash-patched", [PatchedHash()], ReadHash, typeof(StoreException)),
        Codec("archive-page", SamplesOf("archive-page"), b => ArchivePage.Decode(Encoding.Latin1.GetString(b)),
            page => Encoding.Latin1.GetBytes(page!.Encode())),
        // It skips what is damaged, so its refusal is to read nothing.
        Codec("lost-operations", SamplesOf("lost-operations"),
            b => LostOperations.Decode(Encoding.Latin1.GetString(b)) is var lost && lost.Encode().Length > 0 ? lost : null,
            lost => Encoding.Latin1.GetBytes(lost!.Encode())),
        new("archive-value", Utf8("1700000000000 88"), b => ArchivePage.Read(77, b)),
        Codec("archive-backup", SamplesOf("archive-backup"), b => ArchiveBackup.Decode(b),
            page => ArchiveBackup.Encode(page.Grain, page.Mark, page.Operations), typeof(BackupException)),
        Codec("operation-slot", SamplesOf("operation-slot"), b => OperationSlot.Decode(3, b), slot => slot!.Value.Encode()),
        FuzzTarget.Record("conflict-record", SamplesOf("conflict-record"), b => ConflictRecord.Decode(b), conflict => conflict.Encode()),
    ];

    private static FuzzTarget[] Events =>
    [
        Codec("envelope", [.. SamplesOf("envelope").Select(b => b[..^HMACSHA256.HashSizeInBytes])],
            b => Envelopes.TryRead(b, "hub", out var delta) == EnvelopeStatus.Read ? delta : null,
            delta => Envelopes.Write(delta!, "hub")) with { Seal = Sign, IsCanonical = true },
        Codec("envelope-pack", SamplesOf("envelope-pack"), b => EnvelopePack.Unpack(b) is { Count: > 1 } parts ? parts : null,
            parts => EnvelopePack.Pack([.. parts!.Select(part => part.ToArray())]).Single()) with { IsCanonical = true },
        FuzzTarget.Record("parked-event", SamplesOf("parked-event"), b => ParkedEvent.Decode(b), parked => parked.Encode()),
        Codec("apply-request", SamplesOf("apply-request"), b => ReadApply(b), r => ApplyRequest.Write(r!.Item1, r.Item2, r.Item3)),
    ];

    private static FuzzTarget[] Repairs =>
    [
        Message("repair-compare-request", b => CompareHandler.ReadRequest(b),
            r => CompareHandler.WriteRequest(r.Partition, r.Incarnation, r.Salt, r.Marks)),
        Message("repair-compare-answer", b => CompareHandler.ReadAnswer(b, 9), a => CompareHandler.WriteAnswer(a.Differing, a.Grains)),
        Message("repair-grains-request", b => GrainsHandler.ReadRequest(b),
            r => GrainsHandler.WriteRequest(r.Partition, r.Salt, r.Buckets)),
        Message("repair-grains-answer", b => GrainsHandler.ReadAnswer(b, Keys, 0), a => GrainsHandler.WriteAnswer(a)),
        Message("repair-grain-pages-request", b => GrainPagesHandler.ReadRequest(b, Keys),
            r => GrainPagesHandler.WriteRequest(r.Partition, r.Salt, r.Buckets)),
        Message("repair-grain-pages-answer", b => GrainPagesHandler.ReadAnswer(b, Keys, 0), a => GrainPagesHandler.WriteAnswer(a)),
        Message("retired-page-request", b => RetiredPageHandler.ReadRequest(b),
            r => RetiredPageHandler.WriteRequest(r.Partition, r.After, r.Intervals)),
        Message("repair-pull-request", b => PullHandler.ReadRequest(b),
            r => PullHandler.WriteRequest(r.Partition, [.. r.Grains.Select(name => Keys.FromShortName(0, name))], r.WantsOperations)),
        Message("repair-pull-answer", b => PullHandler.ReadAnswer(b), a => PullHandler.WriteAnswer(a)),
        Message("repair-push-request", b => PushHandler.ReadRequest(b), r => PushHandler.WriteRequest(
            r.Partition, r.Incarnation, [.. r.States.Select(s => (Keys.FromShortName(0, s.Name), s.State))])),
        Message("repair-push-answer", b => PushHandler.ReadAnswer(b), a => PushHandler.WriteAnswer(a)),
        Message("tombstones-request", b => TombstonesHandler.ReadRequest(b),
            r => TombstonesHandler.WriteRequest(r.Partition, r.Until, r.Skip)),
        Message("tombstones-answer", b => TombstonesHandler.ReadAnswer(b, Keys, 0), a => TombstonesHandler.WriteAnswer(a)),
        Message("tombstone-request", b => TombstoneMessage.Decode(b), message => message.Encode()) with { IsRecord = true },
        FuzzTarget.Record(
            "tombstone-answer", SamplesOf("tombstone-answer"), b => TombstoneMessage.ReadAnswer(b), WriteBuried, typeof(FormatException)),
        Codec("partition-request", [PartitionRequest.Write(7)], b => PartitionRequest.Read(b), PartitionRequest.Write, Invalid),
        new("shipped-answer", Utf8("\t\0\0\0\0\0\0\0a0"), b => ShippedHandler.Read(b), typeof(FormatException)),
    ];

    private static FuzzTarget Crdt<T>(string format) where T : class, IDotStore<T> =>
        Canonical(format, SamplesOf(format), b => Causal<T>.Decode(b), state => state.Encode());

    private static FuzzTarget Canonical<T>(string name, byte[][] samples, Func<byte[], T> decode, Func<T, byte[]> encode) =>
        Codec(name, samples, decode, encode, typeof(CrdtFormatException)) with { IsCanonical = true };

    private static FuzzTarget Message<T>(string format, Func<byte[], T> decode, Func<T, byte[]> encode) =>
        Codec(format, [.. SamplesOf(format), .. SamplesOf($"{format}-operations")], decode, encode, Invalid);

    private static byte[] Sign(byte[] content)
    {
        var tag = new byte[HMACSHA256.HashSizeInBytes];
        Signer.Sign("hub"u8.ToArray(), content, tag);
        return [.. content, .. tag];
    }

    private static Tuple<string, string, EncodedDelta>? ReadApply(ReadOnlyMemory<byte> bytes) =>
        ApplyRequest.TryRead(bytes, out var grain, out var state, out var delta) ? new(grain, state, delta) : null;

    private static byte[] PatchedHash()
    {
        var state = Encoding.ASCII.GetBytes(new string('s', 64));
        return [.. "v=2 w1 2147483647 1;on=1;oa=1 5;sn=1 1;s="u8, .. state, .. ";s1="u8, .. BytePatch.Between(state, [.. state, 1])!];
    }

    private static GrainRecord ReadHash(byte[] fields) => GrainHash.Read(
        [.. Encoding.Latin1.GetString(fields).Split(';').Select(pair => pair.Split('=', 2))
            .Select(pair => new HashEntry(Encoding.Latin1.GetBytes(pair[0]), Encoding.Latin1.GetBytes(pair[^1])))]);

    private static byte[] WriteBuried(BuriedGrain[] buried)
    {
        var answer = new ArrayBufferWriter<byte>();
        TombstoneMessage.Answer(answer, buried);
        return answer.WrittenSpan.ToArray();
    }

    private static byte[] FullBasket() => new Copies<Basket>().Change(0, basket =>
    {
        (basket.Note, basket.Visits, basket.Home, basket.Log) = ("note", 12, new("street", "city"), ["x"]);
        basket.Pay(1.5m);
        basket.Tags.Add("tag");
        basket.Lines["tea"] = new("tea", 2) { Quantity = 3 };
        basket.Points[Guid.Empty] = 4;
        basket.Route.Add(new("Rome", 2));
    }).Encode();
}
