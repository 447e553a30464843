using ActiveActive.Crdts;
using CsCheck;

namespace ActiveActive.Tests.Crdts;

/// <summary>X2: the decoder caps what it reads, and accepts only what the encoder would have written.</summary>
public sealed class EncodingTests
{
    [Fact]
    public void Decoder_ArbitraryBytes_RefusesOrReadsACanonicalEncoding() => Gen.Byte.Array[0, 120].Seeded().Sample(Try);

    [Fact]
    public void Decoder_DamagedEncodings_RefusesOrReadsACanonicalEncoding() =>
        Gen.Select(Step.Execution, Gen.Select(Gen.Int[0, 10_000], Gen.Byte).Array[1, 4], Gen.Int[0, 10])
            .Seeded().Sample((steps, damage, cut) =>
        {
            var bytes = LawTests.Run(steps, [])[0].Encode();
            foreach (var (at, value) in damage) bytes[at % bytes.Length] = value;
            Try(bytes[..^Math.Min(cut / 5, bytes.Length)]);
        });

    [Fact]
    public void Decoder_EveryCap_IsKept()
    {
        var bytes = Sample().Encode();

        Assert.All(
            new[] { new CrdtLimits { MaxBytes = bytes.Length - 1 }, new CrdtLimits { MaxDepth = 0 } },
            limits => Assert.Throws<CrdtFormatException>(() => Causal<Document>.Decode(bytes, limits)));
        Assert.Throws<CrdtFormatException>(() => Causal<Document>.Decode((byte[])[2, .. bytes[1..]]));
        Assert.Throws<CrdtFormatException>(() => Causal<Document>.Decode((byte[])[.. bytes, 0]));
    }

    [Fact]
    public void Encoder_MapsNestedDeeperThanTheyCanBeRead_RefusesThem()
    {
        var deepest = CrdtLimits.Default.MaxDepth;

        Assert.Equal(1UL, Nested<GrowOnlyCounter>(deepest, (counter, m) => counter.Increment(m)));
        Assert.Throws<InvalidOperationException>(() => Nested<GrowOnlyCounter>(deepest + 1, (counter, m) => counter.Increment(m)));
    }

    [Fact]
    public void Context_TooManyGaps_IsRefusedAndTheWholeStateClosesThem()
    {
        var (odd, even) = (Sparse(1, 40_000), Sparse(3, 40_000));

        Assert.Equal((40_000, 40_000), (odd.Context.Intervals, even.Context.Intervals));
        Assert.Throws<CausalGapException>(() => odd.Merge(even));
        Assert.Equal(1, odd.Merge(Whole(200_000)).Merge(even).Context.Intervals);
    }

    /// <summary>Writes one value within so many maps, and counts the dots that are read again.</summary>
    private static ulong Nested<T>(int maps, Func<T, MutationContext, T> change) where T : class, IDotStore<T> => maps > 0
        ? Nested<ObservedRemoveMap<string, T, TextCodec>>(maps - 1, (map, m) => map.Update(m, "key", change))
        : Causal<T>.Decode(Causal<T>.Empty.Mutate(new GrainLife(SiteId.Parse("a"), "a0", 1), change).State.Encode()).Context.Count;

    /// <summary>A delta that has seen every fourth dot of one life.</summary>
    private static Causal<GrowOnlyCounter> Sparse(byte first, int count)
    {
        List<byte> bytes = [Causal<GrowOnlyCounter>.Format, 1, 1, (byte)'a', 1, (byte)'i', 0, .. Varint(count), first, 0];
        for (var i = 1; i < count; i++) bytes.AddRange([4, 0]);
        return Causal<GrowOnlyCounter>.Decode((byte[])[.. bytes, 0]);
    }

    private static Causal<GrowOnlyCounter> Whole(int last) =>
        Causal<GrowOnlyCounter>.Decode(
            (byte[])[Causal<GrowOnlyCounter>.Format, 1, 1, (byte)'a', 1, (byte)'i', 0, 1, 1, .. Varint(last - 1), 0]);

    private static byte[] Varint(int value) => [(byte)(value | 0x80), (byte)((value >> 7) | 0x80), (byte)(value >> 14)];

    private static void Try(byte[] bytes)
    {
        try
        {
            Assert.Equal(bytes, Causal<Document>.Decode(bytes).Encode());
        }
        catch (CrdtFormatException)
        {
            // Refused, as it should be.
        }
    }

    private static Causal<Document> Sample()
    {
        var steps = Enumerable.Range(0, 28).Select(i => new Step(i % 3, i % Step.Kinds, i % 2, 1 + i % 9, i % 5 == 0))
            .Append(new Step(0, 6, 0, 1, false)).Append(new Step(1, 6, 1, 1, false));
        return LawTests.Run([.. steps], []).Aggregate((x, y) => x.Merge(y));
    }
}
