using ActiveActive.Simulation.Judging;

namespace ActiveActive.Simulation.Outcomes;

/// <summary>Makes the call graph of a seed.</summary>
internal sealed class GraphGenerator(int seed, IReadOnlyList<Fault> faults)
{
    private const int Depth = 3;

    private static readonly Role[] Anywhere = [Role.Ordinary, Role.Replicated, Role.ReplicatedPersistent];
    private static readonly Role[] Owned = [Role.Strong, Role.StrongPersistent, Role.Transactional];

    private readonly Random _random = new(seed);
    private bool _isIdempotent;
    private bool _hasBreak;

    public Tree<Act> Generate()
    {
        var (fault, byClient) = (faults[_random.Next(faults.Count)], OneIn(2));
        _isIdempotent = OneIn(10);
        // A caller inside a silo that ends gets no answer to judge.
        var inB = OneIn(2) || (!byClient && fault is Fault.KillOfSiteA or Fault.StopOfSiteA);
        var root = new Act(ActOp.Graph, InB: inB) { Fault = fault, ByClient = byClient, IsIdempotent = _isIdempotent, Races = OneIn(2) };
        return new(root, [Call(ActOp.Call, inTransaction: false, depth: 1)]);
    }

    /// <remarks>A transaction calls only grains that join it: an abort does not undo other writes, here or in Orleans. Only strong state
    /// remembers an operation id in both sites.</remarks>
    private Tree<Act> Call(ActOp op, bool inTransaction, int depth)
    {
        // Most often, a grain that runs anywhere calls one that can refuse.
        var roles = OneIn(2) ? Enum.GetValues<Role>() : depth == 1 ? Anywhere : Owned;
        var role = inTransaction ? Role.Transactional : _isIdempotent ? Role.Strong : roles[_random.Next(roles.Length)];
        var call = new Act(op, role, OneIn(2));
        return new(call, [.. Enumerable.Range(0, depth == 1 ? _random.Next(2, 6) : _random.Next(1, 4)).Select(_ => Step(call, depth))]);
    }

    private Tree<Act> Step(Act call, int depth)
    {
        var choice = _random.Next(10);
        if (choice < 4 && depth < Depth)
            return Call(call.IsTransaction || choice < 3 ? ActOp.Call : OneIn(2) ? ActOp.Try : ActOp.Start, call.IsTransaction, depth + 1);
        if (choice == 4 && !_hasBreak)
        {
            _hasBreak = true;
            return new(new Act(ActOp.Break), []);
        }

        var op = choice == 6 || call.Role == Role.RunsTransaction ? ActOp.Delay
            : call.Role == Role.StrongAndReplicated && OneIn(2) ? ActOp.WriteReplicated : ActOp.Write;
        return new(new Act(op), []);
    }

    private bool OneIn(int times) => _random.Next(times) == 0;
}
