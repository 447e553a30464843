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

    private readonly OrderedDictionary<string, TimeSpan> _waiting = [];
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

    /// <summary>A reader has closed its receiver.</summary>
    public void Leave(string reader, TimeSpan now)
    {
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

    /// <summary>Finish what was read, close the receiver, and say so.</summary>
    Leave,
}
