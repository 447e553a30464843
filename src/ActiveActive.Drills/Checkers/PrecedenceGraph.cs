namespace ActiveActive.Drills.Checkers;

/// <summary>
/// The precedence graph. The first nodes are transactions. The rest are junctions, which order many before many without an edge per pair;
/// they form no cycles among themselves and do not count toward a cycle's length.
/// </summary>
internal sealed class PrecedenceGraph
{
    /// <summary>Maximum start nodes per knot for the cycle search: each search may visit the whole knot.</summary>
    private const int MostSearches = 32;

    private readonly List<long> _times;
    private readonly List<List<(int To, Reason? Why)>> _edges;
    private readonly int _transactions;

    /// <param name="times">When each transaction began. Times only guide the search for short cycles.</param>
    public PrecedenceGraph(IEnumerable<long> times)
    {
        _times = [.. times];
        _edges = [.. _times.Select(_ => new List<(int, Reason?)>())];
        _transactions = _times.Count;
    }

    /// <summary>Adds a junction, and returns its number.</summary>
    public int AddJunction(long time)
    {
        _times.Add(time);
        _edges.Add([]);
        return _edges.Count - 1;
    }

    /// <summary>Adds an edge. Edges from a transaction have a reason; edges from a junction do not.</summary>
    public void Add(int from, int to, Reason? why) => _edges[from].Add((to, why));

    /// <summary>
    /// One cycle per knot (strongly connected component): its transactions, each with why it precedes the next. The cycle is a shortest
    /// one; in a large knot, the shortest through the transactions whose edges lead farthest back in time.
    /// </summary>
    public IEnumerable<IReadOnlyList<(int Node, Reason Why)>> ShortCycles() =>
        from knot in Knots()
        select knot.Where(node => node < _transactions)
            .OrderBy(node => _edges[node].Where(e => knot.Contains(e.To)).Min(e => (double)_times[e.To] - _times[node]))
            .Take(MostSearches).Select(node => CycleThrough(node, knot)).MinBy(cycle => cycle.Count);

    /// <summary>Tarjan (1972), with an explicit stack: paths are as long as the history.</summary>
    private IEnumerable<HashSet<int>> Knots()
    {
        var (order, low, isOpen) = (new int[_edges.Count], new int[_edges.Count], new bool[_edges.Count]);
        var (open, path, visited) = (new Stack<int>(), new Stack<(int Node, int Edge)>(), 0);
        for (var root = 0; root < _edges.Count; root++)
        {
            if (order[root] == 0) path.Push((root, 0));
            while (path.TryPop(out var at))
            {
                var (node, edge) = at;
                if (edge == 0)
                {
                    (order[node], low[node], isOpen[node]) = (++visited, visited, true);
                    open.Push(node);
                }
                else if (_edges[node][edge - 1].To is var last && isOpen[last]) low[node] = Math.Min(low[node], low[last]);

                if (edge < _edges[node].Count)
                {
                    path.Push((node, edge + 1));
                    if (order[_edges[node][edge].To] == 0) path.Push((_edges[node][edge].To, 0));
                }
                else if (low[node] == order[node])
                {
                    var knot = new HashSet<int>();
                    while (isOpen[node])
                    {
                        isOpen[open.Peek()] = false;
                        knot.Add(open.Pop());
                    }

                    if (knot.Count > 1) yield return knot;
                }
            }
        }
    }

    private List<(int Node, Reason Why)> CycleThrough(int start, HashSet<int> knot)
    {
        // A step's cost depends on its source node, so the first path found to a node is a shortest one.
        var cameFrom = new Dictionary<int, (int Node, Reason? Why)>();
        var queue = new PriorityQueue<int, int>([(start, 1)]);
        while (!cameFrom.ContainsKey(start) && queue.TryDequeue(out var node, out var length))
            foreach (var (to, why) in _edges[node])
                if (knot.Contains(to) && cameFrom.TryAdd(to, (node, why))) queue.Enqueue(to, length + (to < _transactions ? 1 : 0));

        var cycle = new List<(int Node, Reason Why)>();
        var at = start;
        do
        {
            (at, var why) = cameFrom[at];
            if (why is not null) cycle.Add((at, why));
        }
        while (at != start);
        cycle.Reverse();
        return cycle;
    }
}

/// <summary>Why one transaction precedes another.</summary>
/// <param name="Kind">The kind of edge.</param>
/// <param name="About">The value that the first one wrote or read; null for a real-time edge.</param>
internal sealed record Reason(Precedence Kind, object? About);

/// <summary>Ways in which one transaction precedes another.</summary>
internal enum Precedence
{
    /// <summary>The other read what it wrote (wr).</summary>
    Read,

    /// <summary>The other wrote a later value than it did (ww).</summary>
    Overwritten,

    /// <summary>The other wrote a later value than it read (rw).</summary>
    Missed,

    /// <summary>It was answered before the other began.</summary>
    Earlier,
}
