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
    Task<long> Post();

    /// <returns>The attempt that took effect under the id.</returns>
    [Alias("Count")]
    Task<long> Count(long attempt, OperationId id);

    /// <returns>The attempt.</returns>
    [Alias("CountInTransaction"), Transaction(TransactionOption.Join)]
    Task<long> CountInTransaction(long attempt);
}

[GrainType("bench.ledger")]
internal sealed class LedgerGrain([StrongState("ledger")] IStrongState<Ledger> state) : Grain, ILedgerGrain
{
    public Task Fill(int lines) =>
        state.UpdateAsync(ledger => (ledger.Lines = [.. Enumerable.Range(0, lines).Select(n => Line(-n))]).Count);

    public Task<long> Post() => state.UpdateAsync(ledger =>
    {
        ledger.Lines = [.. ledger.Lines.Skip(1), Line(ledger.Count + 1)];
        return ++ledger.Count;
    });

    public Task<long> Count(long attempt, OperationId id) => state.UpdateAsync(
        ledger =>
        {
            ledger.Count++;
            return attempt;
        },
        id);

    public Task<long> CountInTransaction(long attempt) => Count(attempt, default);

    private static string Line(long number) => FormattableString.Invariant($"line {number}").PadRight(97, '.');
}

/// <summary>What is stored.</summary>
public sealed class Ledger
{
    public long Count { get; set; }

    public IReadOnlyList<string> Lines { get; set; } = [];
}
