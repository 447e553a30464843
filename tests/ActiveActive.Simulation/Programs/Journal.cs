using ActiveActive.Simulation.Judging;

namespace ActiveActive.Simulation.Programs;

/// <summary>What the grains of one run did, in order, and what they saw. Thread-safe; it no longer changes once it is closed.</summary>
internal sealed class Journal
{
    private readonly Lock _gate = new();
    private readonly List<Entry> _entries = [];
    private readonly List<Sight> _sights = [];
    private readonly List<string> _running = [];
    private bool _isClosed;

    public IReadOnlyList<Entry> Entries => _entries;

    public IReadOnlyList<Sight> Sights => _sights;

    /// <summary>Events may still arrive after it is closed.</summary>
    public Hearings Hearings { get; } = new();

    /// <summary>The names of the turns that have not ended.</summary>
    public string[] Running
    {
        get
        {
            lock (_gate) return [.. _running];
        }
    }

    /// <summary>The first failure that the program did not throw itself.</summary>
    public Finding? Failure { get; private set; }

    /// <summary>The phase that is running.</summary>
    public Op Phase { get; set; } = Op.Together;

    /// <returns>False if the run is over, and the turn must do nothing.</returns>
    public bool Begin(Turn turn)
    {
        lock (_gate)
        {
            if (_isClosed) return false;
            _running.Add(turn.Name);
            _entries.Add(new Entry(EntryKind.Begin, turn, turn.Name, Phase));
            return true;
        }
    }

    public void End(Turn turn) => Write(() =>
    {
        _running.Remove(turn.Name);
        _entries.Add(new Entry(EntryKind.End, turn, turn.Name, Phase));
    });

    /// <summary>A step takes effect now. A change function may run again, and then its last run counts.</summary>
    public void Step(Turn turn, string name) => Write(() =>
    {
        _entries.RemoveAll(entry => entry.Kind == EntryKind.Step && entry.Name == name);
        _entries.Add(new Entry(EntryKind.Step, turn, name, Phase));
    });

    public void See(Sight sight) => Write(() => _sights.Add(sight));

    public void Fail(string what, string name, Exception error) => Write(() => Failure ??= new Finding(
        $"{what} {(error is TimeoutException ? "hangs" : "fails")}{Entry.During(Phase)}",
        $"{name}: expected no failure, got {error.GetType().Name}: {error.Message}"));

    /// <summary>Closes it, unless a turn is running.</summary>
    public bool TryClose()
    {
        lock (_gate) return _isClosed |= _running.Count == 0;
    }

    public void Close() => Write(() => _isClosed = true);

    private void Write(Action write)
    {
        lock (_gate)
            if (!_isClosed) write();
    }
}

/// <summary>A call, hook or timer tick of a grain.</summary>
/// <param name="Name">Its statement's name. A hook's name ends in the number of the activation: <c>p.0@2</c>.</param>
/// <param name="Op">Which of these it is.</param>
/// <param name="Grain">The grain.</param>
/// <param name="Steps">What it does.</param>
/// <param name="Caller">The turn that awaits it, if any.</param>
internal sealed record Turn(string Name, Op Op, int Grain, IReadOnlyList<Tree<Statement>> Steps, Turn? Caller = null)
{
    /// <summary>What it is, for a finding.</summary>
    public string What => Op switch { Op.OnActivate or Op.OnDeactivate => $"{Op}Async", Op.Timer => "a timer", _ => "a call" };

    /// <summary>Of a call from outside: its statement.</summary>
    public Tree<Statement>? Sender { get; init; }

    /// <summary>The turn at the start of its call chain.</summary>
    public Turn Root => Caller?.Root ?? this;

    public bool IsAwaitedBy(Turn other) => Caller is not null && (Caller.Name == other.Name || Caller.IsAwaitedBy(other));
}

internal enum EntryKind
{
    Begin,
    Step,
    End,
}

/// <summary>Something that happened in a turn, during a phase.</summary>
internal sealed record Entry(EntryKind Kind, Turn Turn, string Name, Op Phase)
{
    public static string During(Op phase) =>
        phase switch { Op.HandOver => " during a handover", Op.StopSite => " during a graceful stop", _ => "" };
}

/// <summary>What a step saw, or what a call answered.</summary>
internal sealed record Sight(string Name, Op Op, string Text);
