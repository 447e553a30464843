namespace ActiveActive.Arbitration;

/// <summary>The cells of one hold that are in memory, with their users, so that each state has one at a time. Thread-safe.</summary>
internal sealed class GroupCells
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, StrongCell> _cells = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Load> _loads = new(StringComparer.Ordinal);
    private readonly HashSet<string> _presumed = new(StringComparer.Ordinal);

    /// <summary>Those that are served as new although a store could not be asked: see <see cref="PresumedStates"/>.</summary>
    public string[] Presumed
    {
        get
        {
            lock (_gate) return [.. _presumed];
        }
    }

    /// <summary>Adds a user to a cell, or else begins to load it. Those who do that at once share the token.</summary>
    public StrongCell? UseOrLoad(string name, out Load? load)
    {
        load = null;
        lock (_gate)
        {
            if (Use(name) is { } known) return known;
            if (!_loads.TryGetValue(name, out load)) _loads.Add(name, load = new());
            load.Count++;
            return null;
        }
    }

    /// <summary>Ends a load.</summary>
    /// <param name="name">The cell.</param>
    /// <param name="load">The token.</param>
    /// <param name="loaded">What was read, with its users; null if that has failed.</param>
    /// <param name="isPresumed">See <see cref="Presumed"/>.</param>
    /// <returns>Another cell or null if one has been in use since the load began, so that what was read may be old.</returns>
    public StrongCell? EndLoad(string name, Load load, StrongCell? loaded, bool isPresumed = false)
    {
        lock (_gate)
        {
            var isCurrent = _loads.GetValueOrDefault(name) == load;
            if (isCurrent && (--load.Count == 0 || loaded is not null)) _loads.Remove(name);
            if (loaded is null) return null;
            if (!isCurrent) return Use(name);
            _cells.Add(name, loaded);
            if (isPresumed) _presumed.Add(name);
            return loaded;
        }
    }

    /// <summary>Keeps a cell until <see cref="Release"/>.</summary>
    /// <returns>False if it has left memory.</returns>
    public bool Retain(StrongCell cell)
    {
        lock (_gate) return _cells.GetValueOrDefault(cell.Name) == cell && Use(cell.Name) is not null;
    }

    /// <summary>Takes users from a cell. Without any, it leaves memory once it is idle, and then comes here again.</summary>
    public void Release(StrongCell cell, int users = 1)
    {
        lock (_gate)
        {
            if ((cell.Users -= users) != 0 || !cell.IsIdle || _cells.GetValueOrDefault(cell.Name) != cell) return;
            _cells.Remove(cell.Name);
            _presumed.Remove(cell.Name);
            cell.Borrowed?.SetResult();
        }
    }

    public bool IsPresumed(string name)
    {
        lock (_gate) return _presumed.Contains(name);
    }

    /// <summary>A state has been written, or is known to be new.</summary>
    public void OnCertain(string name)
    {
        if (_presumed.Count == 0) return;
        lock (_gate) _presumed.Remove(name);
    }

    private StrongCell? Use(string name)
    {
        if (!_cells.TryGetValue(name, out var cell)) return null;
        cell.Users++;
        return cell;
    }

    /// <summary>The loads of one cell that are under way.</summary>
    public sealed class Load
    {
        public int Count { get; set; }
    }
}
