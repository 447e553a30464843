using ActiveActive.Drills.Nemesis;

namespace ActiveActive.Gateway.Admin.Drills;

/// <summary>A request that a client run its program for a fault. The record has the latest one for each fault.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Verb"><c>begin</c> or <c>end</c>.</param>
/// <param name="Fault">The fault.</param>
internal sealed record FaultAsk(string Id, string Verb, DrillFault Fault)
{
    /// <summary>Whether the same fault may still be in force from an earlier step.</summary>
    public bool IsRepeated { get; init; }

    /// <summary>The client that carries it out; null until one has said so.</summary>
    public string? TakenBy { get; init; }

    /// <summary>Whether it is answered.</summary>
    public bool IsDone { get; init; }

    /// <summary>Why the program has failed; null if it has not.</summary>
    public string? Failure { get; init; }
}

/// <summary>What a client says of a request: first that it takes it, then that it is done.</summary>
internal sealed record FaultAnswer(string Ask, string Client, bool IsDone, string? Failure);

/// <summary>How requests and answers change the record. Each change may be repeated. Pure.</summary>
internal static class FaultAsks
{
    /// <exception cref="ConflictException">The drill no longer has such a step to take.</exception>
    public static DrillState Asking(this DrillState state, FaultAsk wanted)
    {
        var isEnd = wanted.Verb == FaultProgram.End;
        if (state.Run is not { } run || !run.Faults.Contains(wanted.Fault) || (!isEnd && run.Phase != DrillPhase.Running))
            throw new ConflictException("the drill has ended meanwhile.");
        var before = state.Asks.FirstOrDefault(ask => ask.Fault == wanted.Fault);
        // An end that is open or done stands, so that the client need not be there when the restore asks again.
        if (before?.Id == wanted.Id || (isEnd && before is { Verb: FaultProgram.End, Failure: null })) return state;
        var next = isEnd
            // What nobody took has not begun, and now nobody can take it.
            ? wanted with { IsDone = before is { Verb: FaultProgram.Begin, TakenBy: null, IsRepeated: false } }
            : wanted with { IsRepeated = before is not (null or { Verb: FaultProgram.End, IsDone: true, Failure: null }) };
        return state with { Asks = [.. state.Asks.Where(ask => ask != before), next] };
    }

    /// <exception cref="ConflictException">The request is withdrawn, or another client's.</exception>
    public static DrillState Answering(this DrillState state, FaultAnswer answer)
    {
        var asked = state.Asks.FirstOrDefault(ask => ask.Id == answer.Ask) ?? throw new ConflictException("the request was withdrawn.");
        // A second 'begin' might kill a second silo. Anybody may end a fault, since its client may have died.
        if (asked is { Verb: FaultProgram.Begin, TakenBy: { } other } && other != answer.Client)
            throw new ConflictException("another client has taken the request.");
        if (asked.IsDone) return answer.IsDone ? state : throw new ConflictException("the request is answered.");
        var next = asked with { TakenBy = answer.Client, IsDone = answer.IsDone, Failure = answer.IsDone ? answer.Failure : null };
        return state with { Asks = [.. state.Asks.Select(ask => ask == asked ? next : ask)] };
    }
}
