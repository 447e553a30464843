using ActiveActive.Drills.Histories;

namespace ActiveActive.Drills.Checkers;

/// <summary>
/// The search for one key. Operations are numbered by invocation: first those that returned, then those of unknown outcome. Their calls and
/// returns form one time-ordered list; linearizing an operation removes its events, and backtracking restores them. Unknown operations are
/// tried only at dead ends: there they explain something, while anywhere else each would double the configurations.
/// </summary>
internal sealed class LinearizabilitySearch<TState> where TState : IEquatable<TState>
{
    private const int None = -1;

    private readonly string _key;
    private readonly ISequentialModel<TState> _model;
    private readonly long _budget;
    private readonly RecordedOperation[] _operations;
    private readonly int _returned;
    private readonly int[] _twins;
    private readonly EventList _events;
    private readonly DoneSet _done;
    private readonly HashSet<Configuration<TState>> _seen = [];
    private readonly Stack<(int Operation, TState Before)> _path = new();

    private int _farthest = None;
    private int _stuckAt = None;
    private readonly HashSet<TState> _stuckIn = [];

    public LinearizabilitySearch(string key, IEnumerable<RecordedOperation> history, ISequentialModel<TState> model, long budget)
    {
        _key = key;
        _model = model;
        _budget = budget;
        _operations = [.. history.Where(TakesPart).OrderBy(o => o.Outcome == RecordedOutcome.Unknown).ThenBy(o => o.InvokedAt)];
        _returned = _operations.Count(o => o.Outcome == RecordedOutcome.Applied);
        foreach (var operation in _operations.Take(_returned))
            if (operation.ReturnedAt < operation.InvokedAt)
                throw new ArgumentException($"{operation} returned before it was invoked.", nameof(history));
        _twins = FindTwins();
        _events = new EventList(_operations, _returned);
        _done = new DoneSet(_returned, _operations.Length);
    }

    public KeyReport Run()
    {
        var state = _model.Initial;
        var current = _events.First;
        var areUnknown = false;
        while (_done.ReturnedCount < _returned)
        {
            if (_seen.Count > _budget) return Report(LinearizabilityVerdict.Undecided, $"gave up after {_seen.Count} configurations.");
            if (_events.IsCall(current))
            {
                var operation = _events.OperationOf(current);
                if (operation >= _returned == areUnknown && TryLinearize(operation, state, out var next))
                {
                    _path.Push((operation, state));
                    _events.Remove(operation);
                    state = next;
                    (current, areUnknown) = (_events.First, false);
                }
                else
                {
                    current = _events.Next(current);
                }

                continue;
            }

            if (!areUnknown)
            {
                (current, areUnknown) = (_events.First, true);
                continue;
            }

            // An operation could not be placed before its return, or nothing is left to try: backtrack.
            NoteDeadEnd(current, state);
            if (!_path.TryPop(out var step)) return Report(LinearizabilityVerdict.NotLinearizable, Explain());
            _events.Restore(step.Operation);
            _done.Remove(step.Operation);
            state = step.Before;
            (current, areUnknown) = (_events.Next(EventList.CallOf(step.Operation)), step.Operation >= _returned);
        }

        return Report(LinearizabilityVerdict.Linearizable, string.Empty);
    }

    private static bool TakesPart(RecordedOperation operation) =>
        operation.Outcome == RecordedOutcome.Applied
        || (operation.Outcome == RecordedOutcome.Unknown && operation.Kind != OperationKind.Read);

    /// <summary>
    /// Among equivalent unknown operations, the earlier one is available whenever the later one is, and neither has a return to respect:
    /// using them in invocation order loses no explanation and avoids trying every subset. Writes of values that no response mentions are
    /// equivalent too: they only replace the value.
    /// </summary>
    private int[] FindTwins()
    {
        var twins = new int[_operations.Length];
        var last = new Dictionary<(OperationKind, long?, long?), int>();
        var known = _operations.SelectMany(o => (long?[])[o.Result, o.Expected]).ToHashSet();
        Array.Fill(twins, None);
        for (var i = _returned; i < _operations.Length; i++)
        {
            var isKnown = _operations[i].Kind != OperationKind.Write || known.Contains(_operations[i].Argument);
            var kind = (_operations[i].Kind, isKnown ? _operations[i].Argument : long.MinValue, _operations[i].Expected);
            if (last.TryGetValue(kind, out var twin)) twins[i] = twin;
            last[kind] = i;
        }

        return twins;
    }

    private bool TryLinearize(int operation, TState state, out TState next)
    {
        next = state;
        if (_twins[operation] != None && !_done.Contains(_twins[operation])) return false;
        if (!_model.TryApply(state, _operations[operation], out next)) return false;
        if (operation >= _returned && next.Equals(state)) return false; // without an effect it need not have happened
        _done.Add(operation);
        if (_seen.Add(new Configuration<TState>(_done.Snapshot(), next))) return true;
        _done.Remove(operation);
        return false;
    }

    private void NoteDeadEnd(int at, TState state)
    {
        if (_done.ReturnedCount > _farthest)
        {
            _farthest = _done.ReturnedCount;
            _stuckIn.Clear();
            _stuckAt = at == _events.End ? None : _events.OperationOf(at);
        }

        if (_done.ReturnedCount == _farthest && _stuckIn.Count < 8) _stuckIn.Add(state);
    }

    private string Explain() => _stuckAt == None
        ? "no order of the operations explains all answers."
        : $"after {_farthest} of {_returned} operations no order explains '{_operations[_stuckAt]}'; possible states there: "
        + $"{string.Join(", ", _stuckIn)}.";

    private KeyReport Report(LinearizabilityVerdict verdict, string explanation) =>
        new(_key, verdict, _operations.Length, _seen.Count, explanation);
}

/// <summary>A set of linearized operations and the resulting state; each is searched only once.</summary>
internal readonly struct Configuration<TState>(
    ulong[] done, TState state) : IEquatable<Configuration<TState>> where TState : IEquatable<TState>
{
    private readonly ulong[] _done = done;
    private readonly TState _state = state;

    public bool Equals(Configuration<TState> other) => _state.Equals(other._state) && _done.AsSpan().SequenceEqual(other._done);

    public override bool Equals(object? obj) => obj is Configuration<TState> other && Equals(other);

    public override int GetHashCode()
    {
        var hash = new HashCode();
        foreach (var word in _done) hash.Add(word);
        hash.Add(_state);
        return hash.ToHashCode();
    }
}

/// <summary>The verdict on a history.</summary>
public enum LinearizabilityVerdict
{
    /// <summary>The budget ran out: this says nothing about the history either way.</summary>
    Undecided = 0,

    /// <summary>There is an order of the operations that explains every answer.</summary>
    Linearizable = 1,

    /// <summary>There is none.</summary>
    NotLinearizable = 2,
}

/// <summary>
/// Which operations are linearized. Returned operations form a done prefix, followed by gaps no wider than the clients' concurrency, so a
/// snapshot needs only the gaps: a history of 20,000 operations costs a few words per configuration.
/// </summary>
internal sealed class DoneSet(int returned, int all)
{
    private readonly bool[] _done = new bool[all];
    private int _firstOpen;

    public int ReturnedCount { get; private set; }

    public bool Contains(int operation) => _done[operation];

    public void Add(int operation)
    {
        _done[operation] = true;
        if (operation >= returned) return;
        ReturnedCount++;
        while (_firstOpen < returned && _done[_firstOpen]) _firstOpen++;
    }

    public void Remove(int operation)
    {
        _done[operation] = false;
        if (operation >= returned) return;
        ReturnedCount--;
        if (operation < _firstOpen) _firstOpen = operation;
    }

    /// <summary>
    /// The set as numbers: the first operation not done, the bits from there to the last one done, the bits of the unknown ones.
    /// </summary>
    public ulong[] Snapshot()
    {
        var beyond = ReturnedCount - _firstOpen;
        var width = 0;
        for (var found = 0; found < beyond; width++)
            if (_done[_firstOpen + width]) found++;
        var unknown = all - returned;
        var words = new ulong[1 + ((width + unknown + 63) / 64)];
        words[0] = (ulong)_firstOpen;
        for (var i = 0; i < width; i++)
            if (_done[_firstOpen + i]) Set(words, unknown + i);
        for (var i = 0; i < unknown; i++)
            if (_done[returned + i]) Set(words, i);
        return words;
    }

    private static void Set(ulong[] words, int bit) => words[1 + (bit / 64)] |= 1UL << (bit % 64);
}

/// <summary>
/// Calls and returns in time order, as a doubly linked list over arrays: removing and restoring an operation take constant time.
/// </summary>
internal sealed class EventList
{
    private readonly int[] _next;
    private readonly int[] _previous;
    private readonly int _returned;
    private readonly int _operations;

    /// <summary>Event numbers: the call of operation i is i, its return is operations + i.</summary>
    public EventList(RecordedOperation[] operations, int returned)
    {
        _operations = operations.Length;
        _returned = returned;
        End = 2 * _operations;
        _next = new int[End + 1];
        _previous = new int[End + 1];
        // At equal times calls come first: such operations overlap.
        var order = Enumerable.Range(0, _operations).Select(i => (Time: operations[i].InvokedAt, IsReturn: false, Event: i))
            .Concat(Enumerable.Range(0, returned).Select(i => (Time: operations[i].ReturnedAt, IsReturn: true, Event: _operations + i)))
            .OrderBy(e => e.Time).ThenBy(e => e.IsReturn).ThenBy(e => e.Event).Select(e => e.Event);
        var last = End;
        foreach (var e in order)
        {
            Link(last, e);
            last = e;
        }

        Link(last, End);
    }

    /// <summary>The sentinel after the last event and before the first.</summary>
    public int End { get; }

    public int First => _next[End];

    public int Next(int e) => _next[e];

    public bool IsCall(int e) => e < _operations;

    public static int CallOf(int operation) => operation;

    public int OperationOf(int e) => e < _operations ? e : e - _operations;

    public void Remove(int operation)
    {
        Unlink(operation);
        if (operation < _returned) Unlink(_operations + operation);
    }

    /// <summary>Restores the most recently removed operation that is still missing.</summary>
    public void Restore(int operation)
    {
        if (operation < _returned) Relink(_operations + operation);
        Relink(operation);
    }

    private void Link(int from, int to)
    {
        _next[from] = to;
        _previous[to] = from;
    }

    private void Unlink(int e) => Link(_previous[e], _next[e]);

    private void Relink(int e)
    {
        _next[_previous[e]] = e;
        _previous[_next[e]] = e;
    }
}
