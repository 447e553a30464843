using ActiveActive.Crdts;
using CsCheck;

namespace ActiveActive.Tests.Crdts;

/// <summary>
/// A set of lives behaves as a set, however its intervals are split. Forgetting lives forgets their writes and nothing else.
/// </summary>
public sealed class LifeSetTests
{
    /// <summary>Captured from format 1. To capture a further format, print it and add it beside this one.</summary>
    private const string Format1 = "010301610269310201020500016202693801000001620269390207000200";

    private static readonly Gen<GrainLife[]> Lives =
        Gen.Select(Gen.Int[0, 2], Gen.ULong[0, 30], (
            era, number) => new GrainLife(SiteId.Parse(era == 0 ? "a" : "b"), era == 2 ? "i9" : "i1", number)).Array[0, 40];

    [Fact]
    public void Set_AnyLives_HoldsThemAndNoOthers() => Gen.Select(Lives, Lives).Seeded().Sample((some, more) =>
    {
        var (one, other) = (LifeSet.Of(some), LifeSet.Of(more));
        var union = one.Union(other);

        Assert.All(some.Concat(more), life => Assert.True(union.Contains(life)));
        Assert.All(more, life => Assert.Equal(some.Contains(life), one.Contains(life)));
        Assert.Equal(more.All(some.Contains), one.Covers(other));
        Assert.Equal(union.Encode(), LifeSet.Of(more.Concat(some)).Encode());
        Assert.Equal(union.Encode(), other.Union(one).Union(other).Encode());
        Assert.InRange(union.Intervals, 0, some.Concat(more).Distinct().Count());
    });

    [Fact]
    public void Set_LivesThatBeganOneAfterTheOther_AreOneInterval() => Gen.Shuffle(Enumerable.Range(1, 200).ToArray())
        .Seeded().Sample(order =>
        Assert.Equal(1, order.Aggregate(
            LifeSet.Empty, (set, number) => set.Union(LifeSet.Of([new GrainLife(SiteId.Parse("a"), "i1", (ulong)number)]))).Intervals));

    [Fact]
    public void Bytes_OfFormat1_AreReadAndWrittenUnchanged()
    {
        (string Site, string Incarnation, ulong Number)[] lives =
            [("a", "i1", 1), ("a", "i1", 2), ("a", "i1", 3), ("a", "i1", 5), ("a", "i1", 8), ("b", "i8", 0), ("b", "i9", 7),
                ("b", "i9", 9)];
        var set = LifeSet.Of(lives.Where(l => l.Number != 5).Select(l => new GrainLife(SiteId.Parse(l.Site), l.Incarnation, l.Number)));

        Assert.Equal(Format1, Convert.ToHexString(set.Encode()));
        Assert.Equal(Format1, Convert.ToHexString(LifeSet.Decode(Convert.FromHexString(Format1)).Encode()));
    }

    [Fact]
    public void Decoder_ArbitraryOrDamagedBytes_RefusesOrReadsACanonicalEncoding() =>
        Gen.Select(Lives, Gen.Select(Gen.Int[0, 1_000], Gen.Byte).Array[0, 4], Gen.Byte.Array[0, 40], Gen.Bool)
            .Seeded().Sample((lives, damage, noise, isNoise) =>
            {
                var bytes = isNoise ? noise : LifeSet.Of(lives).Encode();
                foreach (var (at, value) in damage)
                    if (bytes.Length > 0) bytes[at % bytes.Length] = value;
                try
                {
                    Assert.Equal(bytes, LifeSet.Decode(bytes).Encode());
                }
                catch (CrdtFormatException)
                {
                    // Refused, as it should be.
                }
            });

    /// <summary>
    /// Collection relies on this: once all writes of a life are removed somewhere, forgetting the life gives the same state as merging the
    /// removal.
    /// </summary>
    [Fact]
    public void Without_LifeWhoseEveryWriteIsRemoved_IsWhatMergingTheRemovalGives() => Step.Execution.Seeded().Sample(steps =>
    {
        var sites = LawTests.Run(steps, []);
        var all = sites.Aggregate((x, y) => x.Merge(y));
        var emptied = all.Mutate(new GrainLife(SiteId.Parse("c"), "i1", 1), (document, m) =>
        {
            document.Replace(m);
            return Document.Empty;
        }).State;
        if (!emptied.Value.IsEmpty) return;
        var over = LifeSet.Of(all.Context.Lives.ToArray());

        foreach (var late in sites)
        {
            Assert.True(late.Without(over).IsEmpty && late.Without(over).Value.IsEmpty);
            Assert.True(emptied.Merge(late).Value.IsEmpty);
            Assert.Same(late, late.Without(LifeSet.Empty));
        }
    });

    [Fact]
    public void Without_OneLifeOfSeveral_LeavesTheOthersWhole() => Step.Of(Gen.Const(6)).Seeded().Sample(steps =>
    {
        var all = LawTests.Run(steps, []).Aggregate((x, y) => x.Merge(y));
        var gone = Step.Lives[0];
        var rest = all.Without(LifeSet.Of([gone]));

        Assert.Equal(0UL, rest.Context.Highest(gone));
        Assert.All(all.Context.Lives.ToArray().Where(life => life != gone),
            life => Assert.Equal(all.Context.Highest(life), rest.Context.Highest(life)));
        Assert.Equal(rest.Encode(), Causal<Document>.Decode(rest.Encode()).Encode());
        Assert.All(rest.Value.Tags.Items, tag => Assert.Contains(tag, all.Value.Tags.Items));
    });
}
