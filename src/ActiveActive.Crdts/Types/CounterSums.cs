using System.Globalization;
using System.Numerics;

namespace ActiveActive.Crdts;

/// <summary>Operations on per-life sums, shared by both counters.</summary>
internal static class CounterSums
{
    public static Int128 Total(DotValues<long, Int64Codec> sums)
    {
        Int128 total = 0;
        foreach (var (_, sum) in sums.Entries) total += sum;
        return total;
    }

    /// <summary>The error for restoring a value in a counter.</summary>
    public static CrdtFormatException NothingToRestore => new("nothing is discarded in a counter.");

    /// <summary>The sum saturates on overflow, identically in every site, since all add in the same order.</summary>
    public static decimal Sum(decimal left, decimal right)
    {
        try
        {
            return left + right;
        }
        catch (OverflowException)
        {
            return left > 0 ? decimal.MaxValue : decimal.MinValue;
        }
    }

    /// <summary>Reports concurrent additions as far as they can be detected: local ones that had not left this site yet.</summary>
    public static void Compare<TNumber, TCodec>(
        DotValues<TNumber, TCodec> now, DotValues<TNumber, TCodec> before, DotValues<TNumber, TCodec> arrived, MergeFindings findings)
        where TNumber : INumber<TNumber> where TCodec : IValueCodec<TNumber>
    {
        if (arrived.IsEmpty) return;
        foreach (var (dot, _) in before.Entries)
        {
            if (!findings.CannotHaveBeenSeen(dot)) continue;
            var (here, there) = (Amount(before), Amount(now) - Amount(before));
            findings.Add(new MergeConflict
            {
                Rule = MergeRule.AddsUp, Kept = new ConflictingWrite(dot, default, here.ToString(CultureInfo.InvariantCulture)),
                Other = new ConflictingWrite(
                    arrived.Entries[^1].Key, default, string.Create(CultureInfo.InvariantCulture, $"{(there > 0 ? "+" : "")}{there}")),
            });
            return;
        }
    }

    private static decimal Amount<TNumber, TCodec>(DotValues<TNumber, TCodec> sums)
        where TNumber : INumber<TNumber> where TCodec : IValueCodec<TNumber>
    {
        var sum = 0m;
        foreach (var (_, by) in sums.Entries) sum = Sum(sum, decimal.CreateSaturating(by));
        return sum;
    }

    /// <summary>The delta that replaces the life's sum by a larger or smaller one under a new dot.</summary>
    public static DotValues<long, Int64Codec> Add(DotValues<long, Int64Codec> sums, MutationContext mutation, long by)
    {
        var sum = by;
        foreach (var (dot, before) in sums.Entries)
            if (dot.Life == mutation.Life) sum = checked(sum + before);
        foreach (var (dot, _) in sums.Entries)
            if (dot.Life == mutation.Life) mutation.Replace(dot);
        return DotValues<long, Int64Codec>.Of(mutation.Mint(), sum);
    }
}
