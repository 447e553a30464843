using ActiveActive.Simulation.Judging;
using Orleans.Transactions;

namespace ActiveActive.Simulation.Outcomes;

/// <summary>Compares what the callers in a graph were told with what is stored. Pure.</summary>
/// <param name="Graph">The graph.</param>
/// <param name="Before">The attempts, before the marks were read: a success among them must show.</param>
/// <param name="Marks">For each stored mark, the name of the write that left it.</param>
/// <param name="After">The attempts, after the marks were read: every mark comes from one of them.</param>
/// <param name="Completed">The calls that ran to their end, as often as they did.</param>
public sealed record OutcomeChecker(
    Tree<Act> Graph, IReadOnlyList<Attempt> Before, IReadOnlyList<string> Marks, IReadOnlyList<Attempt> After,
    IReadOnlyList<string> Completed)
{
    /// <summary>The first thing that is wrong; null if nothing.</summary>
    public Finding? Check()
    {
        var acts = Graph.Walk().Skip(1).ToArray();
        var transactions = acts.Where(act => act.Tree.Value.IsTransaction).Select(act => act.Name).ToArray();
        // Inside a transaction an answer is provisional, and a call may be run again.
        var outside = acts.Where(act => !transactions.Any(transaction => IsBelow(act.Name, transaction))).ToArray();
        return acts.Select(act => AppliedTwice(act.Name))
            .Concat(acts.Select(act => FalseRefusal(act.Name, act.Tree.Value)))
            .Concat(outside.Select(act => RanTwice(act.Name, act.Tree.Value)))
            .Concat(outside.Select(act => Lost(act.Name, act.Tree)))
            .Concat(outside.Reverse().Select(act => WrongFailure(act.Name, act.Tree.Value)))
            .FirstOrDefault(finding => finding is not null);
    }

    private static bool IsBelow(string name, string ancestor) => name.StartsWith($"{ancestor}.", StringComparison.Ordinal);

    private static string What(Act act) =>
        act.IsWrite ? "a write" : act.IsTransaction ? "a transaction" : act.Role == Role.Ordinary ? "an ordinary call"
        : act.Role is Role.Replicated or Role.ReplicatedPersistent ? "a replicated call" : "a strong call";

    private Finding? AppliedTwice(string name) => Marks.Count(mark => mark == name) is > 1 and var times
        ? new($"a write is applied more than once, called by {(Graph.Value.ByClient ? "a client" : "a silo")}",
            $"{name}: expected at most one mark, got {times}")
        : null;

    private Finding? RanTwice(string name, Act act) =>
        !Graph.Value.IsIdempotent && !act.IsTransaction && Completed.Count(call => call == name) is > 1 and var times
            ? new("a call runs to its end more than once", $"{name}: expected at most one run, got {times}")
            : null;

    private Finding? FalseRefusal(string name, Act act) =>
        After.Where(attempt => attempt.Name == name).ToArray() is [var first, ..] attempts
        && attempts.All(attempt => attempt.IsNotApplied) && Marks.FirstOrDefault(mark => mark == name || IsBelow(mark, name)) is { } mark
            ? new($"{What(act)} is reported as not applied, and changed something",
                $"{name}: expected no change after {first}, but {mark} is stored")
            : null;

    private Finding? Lost(string name, Tree<Act> act)
    {
        if (!act.Value.IsWrite && !act.Value.IsTransaction) return null;
        var writes = act.Walk(name).Where(below => below.Tree.Value.IsWrite).Select(write => write.Name).ToArray();
        if (writes.Except(Marks).FirstOrDefault() is not { } missing) return null;
        if (Before.Any(attempt => attempt.Name == name && attempt is { IsAnswered: true, Error: null }))
            return new($"{What(act.Value)} is acknowledged and lost", $"{name}: expected {missing} to be stored, but it is not");
        // One that is still in flight may commit between two reads.
        return writes.Intersect(Marks).FirstOrDefault() is { } stored && After.Count == Before.Count
            && Before.All(attempt => attempt.IsAnswered && attempt.Error is null or OrleansTransactionException)
            ? new("a transaction is applied in part", $"{name}: expected all writes or none, but {stored} is stored and {missing} is not")
            : null;
    }

    private Finding? WrongFailure(string name, Act act)
    {
        foreach (var attempt in Before.Where(attempt => attempt.Name == name))
        {
            if (Graph.Value.Fault == Fault.HandOver && attempt is not { IsAnswered: true, Error: null })
                return new($"{What(act)} {(attempt.IsAnswered ? "fails" : "hangs")} during a planned handover",
                    $"{name}: expected no failure, got {attempt}");
            // The client has its own exceptions for a call that it gives up. An owner that keeps moving may abort a transaction.
            if (act is { IsCall: true, Role: Role.Transactional } && !(Graph.Value.ByClient && name == $"{Tree<Act>.Root}.0")
                && attempt.Error is not (null or OrleansTransactionTransientFailureException or OrleansTransactionInDoubtException)
                && (attempt.Error as ActiveActiveException ?? attempt.Error.InnerException) is var cause
                && (cause is OwnerUnreachableException || (cause is NotOwnerException && Graph.Value.Fault == Fault.KillOfSiteA)))
                return new("a transaction without an owner does not fail as transient",
                    $"{name}: expected {nameof(OrleansTransactionTransientFailureException)}, got {attempt}");
        }

        return null;
    }
}

/// <summary>One attempt at a call or write, as its caller saw it.</summary>
/// <param name="Name">Its line of the graph.</param>
/// <param name="IsAnswered">Whether it has ended.</param>
/// <param name="Error">How it failed; null if it did not.</param>
public sealed record Attempt(string Name, bool IsAnswered, Exception? Error = null)
{
    /// <summary>Whether the caller may repeat it. A gateway answers an aborted transaction with <em>not applied</em>, too.</summary>
    internal bool IsNotApplied => Error is ActiveActiveException { Outcome: CallOutcome.NotApplied } or OrleansTransactionAbortedException;

    internal string Outcome => IsNotApplied ? "not applied" : Error is not null ? "unknown" : IsAnswered ? "succeeded" : "unanswered";

    internal static Attempt Of(string name, Task task) => !task.IsCompleted
        ? new(name, IsAnswered: false)
        : new(name, IsAnswered: true, task.IsCanceled ? new TaskCanceledException() : task.Exception?.InnerException);

    public override string ToString() => Error is null
        ? IsAnswered ? "success" : "no answer"
        : $"{Error.GetType().Name}{(Error.InnerException is { } cause ? $" for {cause.GetType().Name}" : "")} ({Error.Message})";
}
