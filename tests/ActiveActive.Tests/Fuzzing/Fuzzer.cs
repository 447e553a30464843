using System.Text.Unicode;
using ActiveActive.Tests.Formats;

namespace ActiveActive.Tests.Fuzzing;

/// <summary>Requires of a decoder a value or its typed error, memory in proportion to the input, and a round trip.</summary>
internal static class Fuzzer
{
    private const int BytesPerInputByte = 128;

    /// <summary>Tries the samples, and then changed ones.</summary>
    /// <param name="target">The decoder.</param>
    /// <param name="seed">Decides the inputs.</param>
    /// <param name="goesOn">Whether to try another after so many.</param>
    public static FuzzReport Run(FuzzTarget target, int seed, Func<long, bool> goesOn)
    {
        // The first of each kind, so that a frequent fault does not hide a rare one.
        var faults = new Dictionary<string, string>();
        foreach (var sample in target.Samples)
            if (Try(target, sample) is var verdict && verdict != Verdict.Accepted)
                Note(verdict with { Kind = $"a sample fails: {verdict.Kind}" }, sample);

        var (mutator, tried, accepted, refused) = (new Mutator(target.Samples, seed), 0L, 0L, 0L);
        for (; goesOn(tried); tried++)
        {
            var input = mutator.Next();
            var verdict = Try(target, input);
            if (verdict == Verdict.Accepted) accepted++;
            else if (verdict == Verdict.Refused) refused++;
            else Note(verdict, input);
        }

        if (accepted == 0 || refused == 0) Note(new($"proves nothing: {accepted} accepted, {refused} refused"), []);
        return new(tried, accepted, [.. faults.Values]);

        void Note(Verdict fault, byte[] input) => faults.TryAdd(
            fault.Kind, $"target {target.Name}, FUZZ_SEED={seed}: {fault.Kind}\ninput: {Printable.Write(input)}\n{fault.Detail}");
    }

    /// <summary>Seals one input and tries it.</summary>
    public static Verdict Try(FuzzTarget target, byte[] input)
    {
        var bytes = target.Seal([.. input]);
        var most = target.SpareBytes + ((long)BytesPerInputByte * bytes.Length);
        try
        {
            var (value, allocated) = Decode(target, bytes);
            // A first run fills caches, so only repeated allocations count.
            if (allocated > most && Decode(target, bytes).Allocated > most)
                return new("allocates too much", $"{allocated} bytes for an input of {bytes.Length}; at most {most} are expected");
            if (value is null or false) return Verdict.Refused;
            if (target.IsRecord && MissingMembers.Find(value) is { } path) return new($"accepts a null at {path}");
            if (target.Encode is not { } encode || (target.KeepsUnknownMembers && MayBeMalformed(bytes))) return Verdict.Accepted;
            var written = encode(value);
            var expected = target.IsCanonical ? bytes : target.Decode(written) is { } again ? encode(again) : null;
            return expected is not null && written.AsSpan().SequenceEqual(expected)
                ? Verdict.Accepted : new("changes in a round trip", $"written: {Printable.Write(written)}");
        }
        catch (Exception error)
        {
            var place = error.StackTrace?.Split('\n').FirstOrDefault(line => line.Contains("at ActiveActive", StringComparison.Ordinal));
            return new($"throws {error.GetType().Name} {place?.Trim()}", error.ToString());
        }
    }

    private static bool MayBeMalformed(ReadOnlySpan<byte> json) =>
        !Utf8.IsValid(json) || json.IndexOf("\\ud"u8) >= 0 || json.IndexOf("\\uD"u8) >= 0;

    private static (object? Value, long Allocated) Decode(FuzzTarget target, byte[] bytes)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        object? value;
        try
        {
            value = target.Decode(bytes);
        }
        catch (Exception error) when (Array.Exists(target.Refusals, type => type.IsInstanceOfType(error)))
        {
            value = null;
        }

        return (value, GC.GetAllocatedBytesForCurrentThread() - before);
    }
}

/// <summary>The result for one input. Anything but the two named here is a fault.</summary>
internal sealed record Verdict(string Kind, string Detail = "")
{
    public static Verdict Accepted { get; } = new("accepted");

    public static Verdict Refused { get; } = new("refused");
}

/// <summary>The result of a run; each fault names its target, seed and input.</summary>
internal sealed record FuzzReport(long Tried, long Accepted, IReadOnlyList<string> Faults);
