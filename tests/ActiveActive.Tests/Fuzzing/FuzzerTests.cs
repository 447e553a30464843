using System.Text.Json;
using ActiveActive.Tests.Formats;

namespace ActiveActive.Tests.Fuzzing;

/// <summary>The fuzzer sees each kind of fault in a decoder that has it on purpose.</summary>
public sealed class FuzzerTests
{
    /// <summary>A length in three bytes, and as many bytes.</summary>
    private static readonly FuzzTarget Sound = FuzzTarget.Codec(
        "block", [[2, 0, 0, 7, 8]], b => LengthOf(b) == b.Length - 3 ? b[3..] : throw new FormatException(),
        b => [(byte)b.Length, (byte)(b.Length >> 8), 0, .. b], typeof(FormatException)) with
    { IsCanonical = true };

    [Fact]
    public void Fuzzer_SoundDecoder_FindsNothing() => Assert.Empty(Faults(Sound));

    [Fact]
    public void Fuzzer_DecoderThatReadsBeyondTheEnd_NamesTargetSeedAndAnInputThatDoesItAgain()
    {
        var faulty = Sound with { Decode = b => b[3..(3 + LengthOf(b))], Encode = null };

        var lines = Faults(faulty)[0].Split('\n');

        Assert.StartsWith("target block, FUZZ_SEED=7: throws ArgumentOutOfRangeException", lines[0], StringComparison.Ordinal);
        Assert.Throws<ArgumentOutOfRangeException>(() => faulty.Decode(Printable.Read(lines[1]["input: ".Length..])));
        Assert.Equal(lines[1], Faults(faulty)[0].Split('\n')[1]);
    }

    [Fact]
    public void Fuzzer_DecoderThatAllocatesBeforeItRefuses_IsFound() => Finds("allocates too much", Sound with
    {
        Decode = b =>
        {
            GC.KeepAlive(new byte[LengthOf(b) / 16]);
            return Sound.Decode(b);
        },
    });

    [Fact]
    public void Fuzzer_DecoderThatLosesABit_IsFound() =>
        Finds("changes in a round trip", Sound with { Decode = b => Sound.Decode([.. b.Select(x => (byte)(x & 0x7f))]) });

    [Fact]
    public void Fuzzer_DecoderThatLeavesAMemberOut_IsFound() => Finds("accepts a null at .Name", FuzzTarget.Record(
        "named", FuzzTarget.Utf8("""{"Name":"x"}"""), b => JsonSerializer.Deserialize<Named>(b),
        named => JsonSerializer.SerializeToUtf8Bytes(named), typeof(JsonException)));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Fuzzer_TargetWithOneAnswerToEverything_IsFound(bool answer) =>
        Finds("proves nothing", Sound with { Decode = _ => answer, Encode = null });

    private static int LengthOf(byte[] b) => b.Length < 3 ? throw new FormatException() : b[0] | (b[1] << 8) | (b[2] << 16);

    private static IReadOnlyList<string> Faults(FuzzTarget target) => Fuzzer.Run(target, 7, tried => tried < 200).Faults;

    private static void Finds(string fault, FuzzTarget target) =>
        Assert.Contains(Faults(target), found => found.Contains(fault, StringComparison.Ordinal));

    private sealed record Named(string Name);
}
