using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>
/// Guesses which keys a log's next trim needs, from the appends that have passed through this silo. The script checks them, so a wrong
/// guess only costs it a second reading of the entries. Thread-safe.
/// </summary>
internal sealed class TrimGuess
{
    /// <summary>Another silo may be getting the trims.</summary>
    private const int MostKept = 2 * GroupLog.MaxTrim;

    private readonly Queue<(long Place, string Cell)> _appended = [];
    private string _generation = "";

    public void OnAppended(IReadOnlyList<LogEntry> entries)
    {
        lock (_appended)
            for (var i = 0; i < entries.Count; i++)
            {
                if (_appended.Count == MostKept) _appended.Dequeue();
                if (CommitBody.CellIn(entries[i].Body.Span) is { } cell) _appended.Enqueue((entries[i].Sequence, cell));
            }
    }

    public (string Generation, string[] Cells) For(long upTo)
    {
        lock (_appended) return (_generation, [.. _appended.TakeWhile(entry => entry.Place <= upTo).Select(e => e.Cell).Distinct()]);
    }

    public void OnTrimmed(string generation, long upTo)
    {
        lock (_appended)
        {
            _generation = generation;
            while (_appended.TryPeek(out var oldest) && oldest.Place <= upTo) _appended.Dequeue();
        }
    }
}
