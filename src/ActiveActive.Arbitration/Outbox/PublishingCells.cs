namespace ActiveActive.Arbitration;

/// <summary>The cells of one hold that may have events. Removes those from the cells whose grains write no more. Thread-safe.</summary>
internal sealed class PublishingCells(IStateHost engine, HeldGroup held)
{
    /// <summary>The application's writes need the group's room, too.</summary>
    private const int TidiedAtOnce = 32;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Use> _cells = new(StringComparer.Ordinal);
    private readonly Queue<(string Name, Use Use)> _due = [];
    private long? _committed;
    private int _tidiers;

    public bool IsEmpty
    {
        get
        {
            lock (_gate) return _cells.Count == 0;
        }
    }

    /// <summary>Adds a cell before its events are written, or with the position after which they were.</summary>
    public void Add(string name, long? after = null)
    {
        lock (_gate)
        {
            if (!_cells.TryGetValue(name, out var use)) _cells.Add(name, use = new());
            (use.After, use.IsQuiet) = (after ?? use.After, false);
        }
    }

    public void OnWritten(string name, long place) => Add(name, place - 1);

    /// <summary>A position after which each of them was last changed, or will be.</summary>
    public long FindStart()
    {
        var committed = held.Tail.End;
        lock (_gate)
        {
            // Those that were added since the last look are written after that look. Before the first, nothing is.
            foreach (var use in _cells.Values) use.After ??= _committed ?? committed;
            _committed = committed;
            return _cells.Values.Select(use => use.After!.Value).Append(committed).Min();
        }
    }

    /// <summary>Nothing is written until the next <see cref="FindStart"/>.</summary>
    public void OnClosed() => _committed = null;

    /// <summary>Begins to tidy those that have had no new event since the last call.</summary>
    public void TidyQuiet()
    {
        int more;
        lock (_gate)
        {
            foreach (var (name, use) in _cells.Where(cell => !cell.Value.IsDue))
            {
                if (use.IsQuiet) _due.Enqueue((name, use));
                (use.IsDue, use.IsQuiet) = (use.IsQuiet, true);
            }

            _tidiers += more = Math.Min(_due.Count, TidiedAtOnce - _tidiers);
        }

        while (more-- > 0) _ = TidyDueAsync();
    }

    private async Task TidyDueAsync()
    {
        while (TakeDue() is var (name, use))
        {
            var isClean = await TidyAsync(name);
            lock (_gate)
            {
                use.IsDue = false;
                if (isClean && use.IsQuiet) _cells.Remove(name);
            }
        }
    }

    private (string, Use)? TakeDue()
    {
        lock (_gate)
        {
            if (!held.IsClosed && _due.TryDequeue(out var due)) return due;
            _tidiers--;
            return null;
        }
    }

    private async Task<bool> TidyAsync(string name)
    {
        try
        {
            return await engine.Cells.BorrowAsync(held, name, cell => cell.TidyAsync());
        }
        catch (Exception error)
        {
            engine.Outboxes.Reports.OnNotKept(held, error);
            return false;
        }
    }

    private sealed class Use
    {
        public long? After { get; set; }

        public bool IsQuiet { get; set; }

        public bool IsDue { get; set; }
    }
}
