using System.Collections.Concurrent;
using ActiveActive.Simulation.Judging;

namespace ActiveActive.Simulation.Outcomes;

/// <summary>One run of a call graph: what its grains share with the judge. Thread-safe.</summary>
internal sealed class GraphRun
{
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(5);

    private readonly Dictionary<string, Tree<Act>> _acts;
    private readonly ConcurrentQueue<(string Name, Task Task)> _attempts = new();
    private readonly ConcurrentQueue<string> _completed = new();
    private readonly TaskCompletionSource _atBreak = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _fault;

    /// <param name="graph">The graph.</param>
    /// <param name="id">No other run has it.</param>
    /// <param name="fault">Completes when the graph may pass its break.</param>
    public GraphRun(Tree<Act> graph, int id, Task fault)
    {
        Graph = graph;
        Id = id;
        _fault = fault;
        _acts = graph.Walk().ToDictionary();
        Grains = _acts.Where(act => act.Value.Value.IsCall).ToDictionary(act => act.Key, act => GrainOf(act.Key, act.Value.Value));
    }

    public Tree<Act> Graph { get; }

    public int Id { get; }

    /// <summary>The grain of each call, by the call's name.</summary>
    public IReadOnlyDictionary<string, GrainId> Grains { get; }

    /// <summary>Completes when the graph waits for the fault.</summary>
    public Task AtBreak => _atBreak.Task;

    /// <summary>Every call and write so far, with what its caller has been told.</summary>
    public Attempt[] Attempts => [.. _attempts.Select(attempt => Attempt.Of(attempt.Name, attempt.Task))];

    /// <summary>The calls that ran to their end, as often as they did.</summary>
    public string[] Completed => [.. _completed];

    /// <summary>Makes the first call.</summary>
    /// <returns>Never fails.</returns>
    public async Task SendAsync(IGrainFactory grains)
    {
        if (!_acts.Values.Any(act => act.Value.Op == ActOp.Break)) await BreakAsync();
        await PerformAsync(Tree<Act>.Root, grains, null).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Does what a call holds.</summary>
    /// <param name="call">The call's name.</param>
    /// <param name="grains">For its own calls.</param>
    /// <param name="write">Stores a mark.</param>
    public async Task PerformAsync(string call, IGrainFactory grains, Func<ActOp, string, OperationId, Task>? write)
    {
        var started = new List<Task>();
        foreach (var (i, (act, _)) in _acts[call].Children.Index())
        {
            var name = $"{call}.{i}";
            var task = act.Op switch
            {
                ActOp.Break => BreakAsync(),
                ActOp.Delay => Task.Delay(Moment),
                // Each run of a write leaves a mark of its own.
                _ when act.IsWrite => Noted(name, () =>
                    write!(act.Op, $"{name} {Guid.NewGuid()}", Graph.Value.IsIdempotent ? OperationId.Parse(name) : default)),
                _ when act.Role == Role.Transactional => Noted(name, () => Node(grains, name).RunInTransactionAsync(Id, name)),
                _ => Noted(name, () => Node(grains, name).RunAsync(Id, name)),
            };
            if (act.Op == ActOp.Start) started.Add(task);
            else await (act.Op == ActOp.Try ? Task.WhenAny(task) : task);
        }

        await Task.WhenAll(started);
        _completed.Enqueue(call);
    }

    /// <summary>Completes when the first call has been answered, and all that it started.</summary>
    public async Task WhenAnsweredAsync(Task first)
    {
        await first;
        while (_attempts.FirstOrDefault(attempt => !attempt.Task.IsCompleted).Task is { } open) await Task.WhenAny(open);
    }

    public INode Node(IGrainFactory grains, string call) => grains.GetGrain<INode>(Grains[call]);

    private GrainId GrainOf(string name, Act call) => JudgedSites.GrainIn(
        (2 * (Id % (FaultySites.Groups / 2))) + (call.InB ? 1 : 0), FaultySites.Groups,
        $"{NodeGrain.Prefix}{(call.Role == Role.Transactional ? Role.Strong : call.Role)}", $"{Id}/{name}");

    private Task BreakAsync()
    {
        _atBreak.TrySetResult();
        return _fault;
    }

    /// <summary>Notes the attempt before it begins, so that no effect is ever without one.</summary>
    private Task Noted(string name, Func<Task> attempt)
    {
        var noted = new TaskCompletionSource<Task>();
        _attempts.Enqueue((name, noted.Task.Unwrap()));
        var task = RunAsync();
        noted.SetResult(task);
        return task;

        async Task RunAsync() => await attempt();
    }
}

/// <summary>The runs in progress. A service of the judge's silos.</summary>
internal sealed class GraphRuns
{
    public ConcurrentDictionary<int, GraphRun> ById { get; } = new();
}
