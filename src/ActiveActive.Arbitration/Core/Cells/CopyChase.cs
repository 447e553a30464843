namespace ActiveActive.Protocol.Ownership;

/// <summary>Tells whether a copy still gains on its source, round by round. A round ends where the source was when it began.</summary>
/// <remarks>A cell is sent whole after every change, so a few large, busy ones can keep a copy going for ever. They are left to the
/// install, during which the source's cells stand still.</remarks>
/// <param name="start">The copy's cursor.</param>
internal sealed class CopyChase(long start)
{
    private const double MostLeft = 0.9;

    private (long From, long To)? _round;

    /// <param name="cursor">How far the copy has been read.</param>
    /// <param name="source">The source's base at that moment.</param>
    public bool Gains(long cursor, long source)
    {
        var (from, to) = _round ??= (start, source);
        if (cursor < to) return true;
        _round = (to, source);
        return source - to < MostLeft * (to - from);
    }
}
