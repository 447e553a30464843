using System.Text;

namespace ActiveActive.Arbitration;

/// <summary>
/// The results that a cell keeps in itself: in format 1, and where their number is limited. Others are in <see cref="GroupResults"/>. Only
/// the pump changes them, under the cell's lock; so the pump may read them without it.
/// </summary>
internal sealed class RememberedResults
{
    private readonly Dictionary<OperationId, StoredResult> _results = [];
    private readonly Queue<OperationId> _byAge = [];

    public RememberedResults(IEnumerable<StoredResult> stored)
    {
        foreach (var result in stored.OrderBy(r => r.At)) Remember(result);
    }

    /// <summary>Shared by the cells that have never had any, which in format 2 are nearly all.</summary>
    public static RememberedResults None { get; } = new([]);

    public int Count => _results.Count;

    /// <summary>What they count towards <see cref="StrongStateOptions.MaxResultsPerState"/>.</summary>
    public int Room { get; private set; }

    public StoredResult? Find(OperationId operation) => _results.TryGetValue(operation, out var known) ? known : null;

    /// <summary>Begins to choose results no newer than a time. They stay until the entry that forgets them is committed.</summary>
    public Expiry Expire(DateTimeOffset until) => new(this, until.ToUnixTimeMilliseconds());

    /// <returns>What the cell has now: this, unless it is <see cref="None"/>.</returns>
    public RememberedResults OnCommitted(CommitBody body)
    {
        if (this == None) return body.Results.Count == 0 ? None : new RememberedResults([]).OnCommitted(body);
        foreach (var operation in body.Forgotten)
            if (_results.Remove(operation, out var forgotten)) Room -= forgotten.Room;
        while (_byAge.TryPeek(out var oldest) && !_results.ContainsKey(oldest)) _byAge.Dequeue();
        foreach (var result in body.Results) Remember(result);
        return this;
    }

    private void Remember(StoredResult result)
    {
        if (!_results.TryAdd(result.Operation, result)) return;
        _byAge.Enqueue(result.Operation);
        Room += result.Room;
    }

    /// <summary>The expired results that one entry forgets, oldest first.</summary>
    public sealed class Expiry(RememberedResults results, long until)
    {
        /// <summary>How many an entry forgets although it does not need their room.</summary>
        private const int Usual = 64;

        /// <summary>How many it forgets at most; the next entry goes on.</summary>
        private const int Most = 256;

        private Queue<OperationId>.Enumerator _next = results._byAge.GetEnumerator();
        private List<OperationId>? _chosen;
        private bool _isOver;
        private int _room;

        /// <summary>What the chosen ones add to the entry, at most.</summary>
        public int Bytes { get; private set; }

        /// <summary>The room that the chosen ones free.</summary>
        public int Room => _room;

        private int Count => _chosen?.Count ?? 0;

        /// <summary>Chooses results until so much room is freed in all.</summary>
        /// <returns>False if too few have expired.</returns>
        public bool TryFree(int room)
        {
            while (_room < room && Count < Most)
                if (!TryChoose()) return false;
            return true;
        }

        public IReadOnlyList<OperationId> Finish()
        {
            while (Count < Usual)
                if (!TryChoose()) break;
            return _chosen ?? (IReadOnlyList<OperationId>)[];
        }

        private bool TryChoose()
        {
            while (!_isOver && _next.MoveNext())
            {
                if (!results._results.TryGetValue(_next.Current, out var result)) continue;
                if (result.At > until) break;
                (_chosen ??= []).Add(result.Operation);
                _room += result.Room;
                Bytes += 2 + Encoding.UTF8.GetByteCount(result.Operation.Value);
                return true;
            }

            _isOver = true;
            return false;
        }
    }
}
