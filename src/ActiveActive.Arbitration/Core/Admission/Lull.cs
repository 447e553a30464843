namespace ActiveActive.Protocol.Ownership;

/// <summary>
/// Looks for a moment at which a group can begin to move, because no slow call is running (S12). Until then its grains stay active and are
/// served. Only calls like the slow ones wait, or long polls would never leave such a moment. Pure; not thread-safe.
/// </summary>
/// <param name="since">The present.</param>
/// <param name="patience">How long it looks, and so how long it holds a call back.</param>
internal sealed class Lull(MonotonicTime since, TimeSpan patience)
{
    /// <summary>Shorter calls are left to the <see cref="Departure"/>, for which all grains wait.</summary>
    public static readonly TimeSpan SlowAfter = TimeSpan.FromSeconds(1);

    private readonly HashSet<(GrainId Grain, string Method)> _heldAtGrain = [];
    private readonly HashSet<(GrainType Class, string Method)> _heldInGroup = [];
    private readonly HashSet<(GrainType Class, string Method)> _seenToEnd = [];
    private readonly MonotonicTime _since = since;

    /// <summary>A call that began by then has to end or to turn out slow.</summary>
    private MonotonicTime _waitsFor = since;

    /// <summary>Whether the move can be put off. Nothing is then held back for a call that is longer than the patience anyway.</summary>
    public bool IsOptional { get; init; }

    /// <summary>The oldest of the slow calls at the last look.</summary>
    public RunningCall? Slowest { get; private set; }

    /// <summary>Whether calls like the slowest end, but others follow that it may not hold back. Only a departure stops those.</summary>
    public bool IsPolled => Slowest is { } call && call.Since > _since && _seenToEnd.Contains((call.Grain.Type, call.Method));

    /// <summary>Whether a call waits for the group's next holder. One that a running call may be waiting for never does.</summary>
    public bool HoldsBack(in CallFacts call) =>
        call is { Caller: Caller.Silo or Caller.Router, WorkBegan: null or long.MaxValue, IsOfProtocol: false, Method: { } method }
        && (_heldInGroup.Contains((call.Grain.Type, method)) || _heldAtGrain.Contains((call.Grain, method)));

    public LullStep Look(MonotonicTime now, IEnumerable<RunningCall> running)
    {
        RunningCall? oldest = null;
        foreach (var call in running)
        {
            if (oldest is null || call.Since < oldest.Value.Since) oldest = call;
            if (now - call.Since < SlowAfter) continue;
            _heldAtGrain.Add((call.Grain, call.Method));

            // Slow calls of this method keep coming, and may go to any grain of its class.
            if (call.Since > _since) _heldInGroup.Add((call.Grain.Type, call.Method));
        }

        if (Slowest is { } before && before != oldest) _seenToEnd.Add((before.Grain.Type, before.Method));
        Slowest = now - oldest?.Since >= SlowAfter ? oldest : null;
        if (Slowest is not null) _waitsFor = now;
        if (now - _since >= patience || (IsOptional && now - Slowest?.Since >= patience)) return LullStep.TimeIsUp;
        return oldest?.Since <= _waitsFor ? LullStep.GoOn : LullStep.Found;
    }
}

internal enum LullStep
{
    GoOn,

    /// <summary>The departure can begin. Until it does, the same calls are held back.</summary>
    Found,

    /// <summary>Hold nothing back any more.</summary>
    TimeIsUp,
}

/// <summary>A call, a tick or a delivery that a departure would wait for.</summary>
internal readonly record struct RunningCall(GrainId Grain, string Method, MonotonicTime Since);
