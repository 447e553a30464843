namespace ActiveActive.Silo.Streams;

/// <summary>Whose turn it is to read one queue of a broker (S17). Times are from any start, and never go back.</summary>
/// <remarks>
/// Two readers of one broker would mix up a stream's order, or each get every event. But each site may have a broker of its own, so every
/// reader has to get its turn.
/// </remarks>
/// <param name="holder">Whose it was when this record was last stored; empty for nobody's.</param>
/// <param name="start">The time now. The holder counts as heard then.</param>
internal sealed class QueueTurn(string holder, TimeSpan start)
{
    public static readonly TimeSpan AskEvery = TimeSpan.FromSeconds(1);

    /// <summary>A reader that has not asked for this long is gone.</summary>
    public static readonly TimeSpan Lease = TimeSpan.FromSeconds(10);

    /// <summary>How long a reader keeps its turn while another waits.</summary>
    public static readonly TimeSpan Length = TimeSpan.FromSeconds(15);

    /// <summary>How long a queue must have answered empty to count as drained. Some providers do so while they connect.</summary>
    public static readonly TimeSpan EmptyFor = TimeSpan.FromSeconds(3);

    /// <summary>How long the trail of a reader that is gone can still spare the next one a repetition.</summary>
    private static readonly TimeSpan TrailLife = TimeSpan.FromMinutes(10);

    private readonly OrderedDictionary<string, TimeSpan> _waiting = [];
    private readonly Dictionary<string, (ReceiverTrail Trail, TimeSpan HeardAt)> _trails = [];

    /// <summary>The readers since whose last turn one has read that leaves no trail.</summary>
    private readonly HashSet<string> _overtaken = [];

    private TimeSpan _began = start;
    private TimeSpan _heard = start;

    public string Holder { get; private set; } = holder;

    public TurnAnswer Ask(string reader, TimeSpan now)
    {
        if (reader != Holder) _waiting[reader] = now;
        if (reader != Holder && (Holder.Length == 0 || now - _heard >= Lease)) PassOn(now);
        if (reader != Holder) return TurnAnswer.Wait;
        _heard = now;
        ForgetSilent(now);
        return _waiting.Count > 0 && now - _began >= Length ? TurnAnswer.Leave : TurnAnswer.Read;
    }

    /// <summary>Notes a reader's trail.</summary>
    /// <returns>Those of the others; null for a holder whom a reader without a trail has overtaken.</returns>
    public ReceiverTrail[]? Exchange(string reader, ReceiverTrail trail, TimeSpan now)
    {
        _trails[reader] = (trail, now);
        foreach (var (gone, _) in _trails.Where(one => now - one.Value.HeardAt > TrailLife).ToArray()) _trails.Remove(gone);
        _overtaken.IntersectWith(_trails.Keys);
        if (reader == Holder && _overtaken.Remove(reader)) return null;
        return
        [
            .. from other in _trails
               where other.Key != reader
               select now - other.Value.HeardAt < Lease ? other.Value.Trail : other.Value.Trail with { IsOpen = false },
        ];
    }

    /// <summary>A reader has ended its turn.</summary>
    public void Leave(string reader, TimeSpan now)
    {
        if (!_trails.ContainsKey(reader)) _overtaken.UnionWith(_trails.Keys);
        if (reader == Holder) PassOn(now);
    }

    private void PassOn(TimeSpan now)
    {
        ForgetSilent(now);
        Holder = _waiting.Keys.FirstOrDefault("");
        _waiting.Remove(Holder);
        _began = now;
        _heard = now;
    }

    private void ForgetSilent(TimeSpan now)
    {
        foreach (var (reader, _) in _waiting.Where(one => now - one.Value > 3 * AskEvery).ToArray()) _waiting.Remove(reader);
    }
}

/// <summary>What a reader of a queue is to do.</summary>
[GenerateSerializer, Alias("aa.TurnAnswer")]
internal enum TurnAnswer
{
    /// <summary>It is another's turn.</summary>
    Wait,

    Read,

    /// <summary>Finish what was read, and say so.</summary>
    Leave,
}
