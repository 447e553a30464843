using ActiveActive.Crdts;
using Map = ActiveActive.Crdts.ObservedRemoveMap<string, ActiveActive.Crdts.RemovableCounter, ActiveActive.Crdts.TextCodec>;
using Name = ActiveActive.Crdts.LastWriterWinsRegister<string, ActiveActive.Crdts.TextCodec>;
using Names = ActiveActive.Crdts.MultiValueRegister<string, ActiveActive.Crdts.TextCodec>;
using Record = ActiveActive.Crdts.LastWriterWinsRecord<long, ActiveActive.Crdts.Int64Codec, string, ActiveActive.Crdts.TextCodec>;
using Words = ActiveActive.Crdts.AddWinsSet<string, ActiveActive.Crdts.TextCodec>;

namespace ActiveActive.Tests.Formats;

/// <summary>Replicated states as stored and as sent in events (G2, F21).</summary>
public sealed class CrdtFormatTests
{
    private static readonly GrainLife[] Lives = [new(SiteId.Parse("a"), "a0", 1), new(SiteId.Parse("b"), "b0", 300)];

    [Fact]
    public void GrowOnlyCounter() =>
        Holds<GrowOnlyCounter>("grow-only-counter", c => $"{c.Count}", (c, m) => c.Increment(m, 5), (c, m) => c.Increment(m, 700));

    [Fact]
    public void TwoWayCounter() =>
        Holds<TwoWayCounter>("two-way-counter", c => $"{c.Count}", (c, m) => c.Add(m, 5), (c, m) => c.Add(m, -700));

    [Fact]
    public void RemovableCounter() =>
        Holds<RemovableCounter>("removable-counter", c => $"{c.Count} in {c.Additions}", (c, m) => c.Add(m, 5), (c, m) => c.Add(m, 700));

    [Fact]
    public void AddWinsSet() => Holds<Words>(
        "add-wins-set", s => string.Join(' ', s.Items), (
            s, m) => s.Add(m, "pear"), (s, m) => s.Add(m, "äpple"), (s, m) => s.Add(m, "plum"), (s, m) => s.Remove(m, "pear"));

    [Fact]
    public void ObservedRemoveMap() => Holds<Map>(
        "observed-remove-map",
        map => string.Join(' ', map.Keys.Select(key => map.TryGet(key, out var count) ? $"{key}={count.Count}" : key)),
        (map, m) => map.Update(m, "x", (c, inner) => c.Add(inner, 1)), (
            map, m) => map.Update(m, "x", (c, inner) => c.Add(inner, 2)), (map, m) => map.Update(m, "y", (c, inner) => c.Add(inner, 3)));

    [Fact]
    public void MultiValueRegister() =>
        Holds<Names>("multi-value-register", r => string.Join(' ', r.Values), (r, m) => r.Assign(m, "old"), (r, m) => r.Assign(m, "new"));

    [Fact]
    public void LastWriterWinsRegister() => Holds<Name>(
        "last-writer-wins-register", r => r.TryGet(out var latest) ? $"{latest.Value} at {latest.Stamp}" : "", (
            r, m) => r.Assign(m, m.Stamp, "old"), (r, m) => r.Assign(m, m.Stamp, "new"));

    [Fact]
    public void LastWriterWinsRecord() => Holds<Record>(
        "last-writer-wins-record",
        r => string.Join(' ', r.Fields.Select(field => r.TryGet(field, out var value) ? $"{field}={value}" : "")),
        (r, m) => r.Assign(m, m.Stamp, 1, "name"), (r, m) => r.Assign(m, m.Stamp, 2, "colour"));

    [Fact]
    public void Fields() => Holds<Fields<Words, GrowOnlyCounter>>(
        "fields", f => $"{string.Join(' ', f.First.Items)}; {f.Second.Count}",
        (f, m) => Fields<Words, GrowOnlyCounter>.OfFirst(f.First.Add(m, "pear")), (
            f, m) => Fields<Words, GrowOnlyCounter>.OfSecond(f.Second.Increment(m)));

    /// <summary>What state classes become.</summary>
    [Fact]
    public void MergedValue() => Holds<MergedValue>(
        "merged-value", Text,
        (v, m) => Part("name", PartOf(v, "name").Assign(m, "\"old\"")),
        (v, m) => Part("name", PartOf(v, "name").Assign(m, "\"new\"")),
        (v, m) => Part("sum", PartOf(v, "sum").Add(m, 1.50m)),
        (v, m) => Part("list", Part("x", PartOf(v, "list").Mark(m, "1.5"))),
        (v, m) => Part("former", ActiveActive.Crdts.MergedValue.Begin(m, "7")));

    private static MergedValue Part(string name, MergedValue delta) => ActiveActive.Crdts.MergedValue.OfParts([new(name, delta)]);

    private static MergedValue PartOf(MergedValue of, string name) =>
        of.Parts.TryGet(name, out var part) ? part : ActiveActive.Crdts.MergedValue.Empty;

    private static string Text(MergedValue value) =>
        $"{value.Assigned}{value.Added}{{{string.Join(' ', value.Parts.Keys.Select(name => $"{name}={Text(PartOf(value, name))}"))}}}";

    /// <summary>Kept in orders: which additions of a cart they have seen.</summary>
    [Fact]
    public void Observation()
    {
        var seen = ActiveActive.Crdts.Observation.Of(Made<Words>((s, m) => s.Add(m, "pear"), (s, m) => s.Add(m, "plum")).Value);

        Capture.Holds("observation", ActiveActive.Crdts.Observation.Format, seen.Encode(),
            bytes => Convert.ToHexString(ActiveActive.Crdts.Observation.Decode(bytes).Encode()), Convert.ToHexString(seen.Encode()));
    }

    private static void Holds<T>(
        string name, Func<T, string> meaning, params Func<T, MutationContext, T>[] writes) where T : class, IDotStore<T>
    {
        var state = Made(writes);
        Capture.Holds($"crdt-{name}", Causal<T>.Format, state.Encode(), bytes => meaning(Causal<T>.Decode(bytes).Value),
            meaning(state.Value));
    }

    /// <summary>Two sites in turns, each of which has seen what the other wrote.</summary>
    private static Causal<T> Made<T>(params Func<T, MutationContext, T>[] writes) where T : class, IDotStore<T>
    {
        var state = Causal<T>.Empty;
        foreach (var (at, write) in writes.Index()) state = state.Mutate(
            Lives[at % 2], write, new HlcTimestamp(1_700_000_000_000 + (ulong)at, (uint)at)).State;
        return state;
    }
}
