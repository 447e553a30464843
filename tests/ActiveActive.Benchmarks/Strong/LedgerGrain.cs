using ActiveActive.Arbitration;

namespace ActiveActive.Benchmarks.Strong;

/// <summary>A strong state of any size, with small changes.</summary>
[Alias("bench.ILedgerGrain")]
public interface ILedgerGrain : IGrainWithIntegerKey
{
    /// <summary>Gives it so many lines of 100 bytes.</summary>
    [Alias("Fill")]
    Task Fill(int lines);

    /// <summary>Counts, and replaces the oldest line with a new last one.</summary>
    [Alias("Post")]
    Task<long> Post(OperationId id);
}

[GrainType("bench.ledger")]
internal sealed class LedgerGrain([StrongState("ledger")] IStrongState<Ledger> state) : Grain, ILedgerGrain
{
    public Task Fill(int lines) =>
        state.UpdateAsync(ledger => (ledger.Lines = [.. Enumerable.Range(0, lines).Select(n => Line(-n))]).Count);

    public Task<long> Post(OperationId id) => state.UpdateAsync(
        ledger =>
        {
            if (ledger.Lines.Count > 0) ledger.Lines = [.. ledger.Lines.Skip(1), Line(ledger.Count + 1)];
            return ++ledger.Count;
        },
        id);

    private static string Line(long number) => FormattableString.Invariant($"line {number}").PadRight(97, '.');
}

/// <summary>What is stored.</summary>
public sealed class Ledger
{
    public long Count { get; set; }

    public IReadOnlyList<string> Lines { get; set; } = [];
}
