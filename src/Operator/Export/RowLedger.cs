namespace ActiveActive.Operator.Export;

/// <summary>
/// Finds the rows of a site's providers that several states need, and those that none accounts for. Rows and states are digests, and
/// parts are what the command asks a silo for. Pure; thread-safe.
/// </summary>
internal sealed class RowLedger
{
    private readonly Lock _gate = new();
    private readonly Dictionary<ulong, (ulong State, string Part)> _first = [];
    private readonly HashSet<(string Part, ulong Row)> _shared = [];
    private readonly List<(string Part, ulong[] Rows)> _found = [];

    /// <summary>A state that changes during the walk claims its row again.</summary>
    public void Claim(string part, ulong row, ulong state)
    {
        lock (_gate)
            if (!_first.TryAdd(row, (state, part)) && _first[row] is var first && first.State != state)
                _shared.UnionWith([(first.Part, row), (part, row)]);
    }

    /// <summary>Notes rows that a provider has.</summary>
    public void Find(string part, ulong[] rows)
    {
        if (rows is []) return;
        lock (_gate) _found.Add((part, rows));
    }

    /// <summary>Both kinds of rows, for each part that has met them.</summary>
    public ILookup<string, ulong> Disputed()
    {
        lock (_gate)
            return _found.SelectMany(page => page.Rows.Where(row => !_first.ContainsKey(row)), (page, row) => (page.Part, Row: row))
                .Concat(_shared).ToLookup(one => one.Part, one => one.Row);
    }
}
