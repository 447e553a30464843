using ActiveActive.Simulation.Judging;

namespace ActiveActive.Simulation.Programs;

/// <summary>Makes the program of a seed. Which steps run never depends on the state, so any order of turns can be replayed.</summary>
/// <remarks>Each program uses a random part of the language, so that a common fault does not hide the rare ones (Groce et al., "Swarm
/// Testing", 2012).</remarks>
internal sealed class ProgramGenerator
{
    private static readonly string[] Callers = ["ann", "bob", "eve", "joe"];
    private static readonly Op[] AnySteps = [Op.Call, Op.Call, Op.Fork, Op.Timer, Op.Yield, Op.Delay, Op.ShowCaller, Op.Show];

    private static readonly Op[] TurnSteps =
    [
        Op.Mutate, Op.Mutate, Op.Assign, Op.Write, Op.Write, Op.Save, Op.Save, Op.Clear, Op.Read, Op.RecordExists, Op.Etag, Op.EtagIsNull,
    ];

    private static readonly Op[] ChangeSteps =
        [Op.ChangeInPlace, Op.ChangeCopy, Op.ChangeCopy, Op.ChangeShallowCopy, Op.ChangeAndThrow, Op.Update, Op.UpdateAndThrow];

    private static readonly Op[] EventSteps =
        [Op.Publish, Op.Publish, Op.PublishBatch, Op.Raise, Op.RaiseSeveral, Op.RaiseConditional, Op.ClearLog, Op.CloseDiary];

    private readonly Random _random;
    private readonly StateKind _kind;
    private readonly HashSet<Op> _used;
    private readonly Op[] _steps;

    private ProgramGenerator(int seed, IReadOnlyCollection<Op> without)
    {
        _random = new Random(seed);
        _kind = Pick<StateKind>(
            [.. Enum.GetValues<StateKind>(), StateKind.StrongPersistent, StateKind.StrongPersistent, StateKind.ReplicatedPersistent,
                StateKind.Strong, StateKind.Unchanged, StateKind.Unchanged]);
        _used = [.. Enum.GetValues<Op>().Where(op => _random.NextDouble() < (op == Op.StopSite ? 0.15 : 0.6)).Except(without)];
        if (!_kind.IsStrong()) _used.Remove(Op.HandOver);
        _used.Remove(_kind.TakesTurns() ? Op.Meet : Op.Leave);
        _steps = [.. AnySteps.Concat(StateSteps()).Where(_used.Contains), Op.Show];
    }

    public static Tree<Statement> Generate(int seed, IReadOnlyCollection<Op> without) => new ProgramGenerator(seed, without).Program();

    private static Tree<Statement> Node(Op op, int grain = 0, params Tree<Statement>[] children) =>
        new(new Statement(op, grain), children);

    private Op[] StateSteps() => _kind switch
    {
        StateKind.Unchanged => [.. TurnSteps, Op.Keep, Op.MutateKept, .. EventSteps],
        _ when _kind.TakesTurns() => [.. TurnSteps, Op.Keep, Op.MutateKept],
        // Orleans leaves open what a write stores of changes made while it is in flight, so each change has its own write.
        _ => _kind.IsPersistent() ? [Op.Save, Op.Save, Op.Save] : ChangeSteps,
    };

    private Tree<Statement> Program()
    {
        var grains = Enumerable.Range(0, Statement.Grains).ToArray();
        var parts = new List<Tree<Statement>>();
        foreach (var hook in new[] { Op.OnActivate, Op.OnDeactivate }.Where(_used.Contains))
            parts.AddRange(grains.Where(_ => OneIn(2)).Select(grain => Hook(hook, grain)));
        var phases = _random.Next(2, 6);
        var stop = _used.Contains(Op.StopSite) ? _random.Next(1, phases) : -1;
        for (var i = 0; i < phases; i++) parts.Add(i == stop ? Stop() : Phase());
        parts.AddRange(grains.Select(grain => Node(Op.Deactivate, grain)));
        Tree<Statement>[] reloaded = [.. new[] { Op.Show, Op.RecordExists, Op.Etag }.Intersect(_steps).Select(op => Node(op))];
        parts.Add(Node(Op.Together, 0, [.. grains.Select(grain => Send(0, grain, reloaded))]));
        return new(new Statement(Op.Program) { Kind = _kind }, parts);
    }

    private Tree<Statement> Hook(Op hook, int grain)
    {
        var isEnd = hook == Op.OnDeactivate;
        // Plain Orleans does not promise that a grain of a stopping silo can call another.
        var scope = new Scope(grain, Highest: isEnd && _used.Contains(Op.StopSite) ? Statement.Grains : grain, [], MayTime: !isEnd, 1);
        return Node(hook, grain, Steps(scope, mayThrow: isEnd));
    }

    /// <summary>Replicated state is used from one site, so nobody calls it while that site stops.</summary>
    private Tree<Statement> Stop() => Node(Op.StopSite, 0, _kind.IsStrong()
        ? [.. Sends(_random.Next(3)).Select(send => send with { Value = send.Value with { InB = true } })] : []);

    private Tree<Statement> Phase()
    {
        var op = Pick([Op.Together, Op.Together, Op.Together, Op.HandOver, Op.HandOver, Op.Deactivate, Op.Meet]);
        if (op == Op.HandOver && _used.Contains(op)) return Node(op, AnyGrain(), Sends(_random.Next(4)));
        if (op != Op.Together && _used.Contains(op)) return Node(op, AnyGrain());
        var sends = Sends(OneIn(2) ? 1 : _random.Next(2, 5));
        // One a phase: Orleans gives up a waiting call whose grain is deactivated again and again.
        if (_used.Contains(Op.Leave) && OneIn(3)) sends[0] = new(sends[0].Value, [.. sends[0].Children, Node(Op.Leave)]);
        return Node(Op.Together, 0, sends);
    }

    private Tree<Statement>[] Sends(int count) => [.. Enumerable.Range(0, count).Select(caller =>
    {
        var grain = AnyGrain();
        return Send(caller, grain, Steps(new Scope(grain, grain, [grain], MayTime: true, 0)));
    })];

    private Tree<Statement> Send(int caller, int grain, Tree<Statement>[] steps) =>
        new(new Statement(Op.Send, grain) { Caller = Callers[caller], InB = _kind.IsStrong() && OneIn(2) }, steps);

    private Tree<Statement>[] Steps(Scope scope, bool mayThrow = true) =>
    [
        .. Enumerable.Range(0, _random.Next(1, scope.Depth == 0 ? 7 : 4)).Select(_ => Step(scope)),
        .. mayThrow && _used.Contains(Op.Throw) && OneIn(6) ? [Node(Op.Throw)] : Array.Empty<Tree<Statement>>(),
    ];

    private Tree<Statement> Step(Scope scope) => Pick(_steps) switch
    {
        Op.Call => Call(scope),
        // The branches of a fork form no cycles: Orleans would let both into a grain that allows one of them.
        Op.Fork when scope.Depth < 2 && scope.Highest + 1 < Statement.Grains =>
            Node(Op.Fork, 0, Call(scope with { Chain = [] }), Call(scope with { Chain = [] })),
        Op.Timer when scope.MayTime => Node(Op.Timer, 0, Steps(new Scope(scope.Grain, scope.Grain, [], MayTime: false, scope.Depth + 1))),
        Op.Fork or Op.Timer => Node(Op.Show),
        var op when scope.Highest == Statement.Grains && EventSteps.Contains(op) => Node(Op.Show),
        var op => new(new Statement(op, 0, Pick(Enum.GetValues<Edit>())) { HasId = OneIn(3) }, []),
    };

    /// <summary>A chain takes grains in rising order, or returns to one it holds. So two chains never wait for each other.</summary>
    private Tree<Statement> Call(Scope scope)
    {
        int[] targets = [.. scope.Chain, .. Enumerable.Range(0, Statement.Grains).Where(grain => grain > scope.Highest)];
        if (targets.Length == 0 || scope.Depth >= 3) return Node(Op.Show);
        var grain = Pick(targets);
        int[] chain = scope.Chain.Length == 0 ? [] : [.. scope.Chain, grain];
        return Node(Op.Call, grain, Steps(new Scope(grain, Math.Max(grain, scope.Highest), chain, scope.MayTime, scope.Depth + 1)));
    }

    private int AnyGrain() => OneIn(2) ? 0 : _random.Next(Statement.Grains);

    private bool OneIn(int times) => _random.Next(times) == 0;

    private T Pick<T>(T[] choices) => choices[_random.Next(choices.Length)];

    /// <summary>Where steps run.</summary>
    /// <param name="Grain">In this grain.</param>
    /// <param name="Highest">The highest grain that the call chain holds.</param>
    /// <param name="Chain">The grains that it may call again; empty where cycles are not allowed.</param>
    /// <param name="MayTime">Whether they may set a timer.</param>
    /// <param name="Depth">How deeply they are nested.</param>
    private sealed record Scope(int Grain, int Highest, int[] Chain, bool MayTime, int Depth);
}
