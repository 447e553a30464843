namespace ActiveActive.Protocol.Ownership;

/// <content>
/// A group's part in a consistent cut (S22). Every holder pauses, and then every holder resumes. An entry in the cut was submitted before
/// the last pause began, and none outside it was acknowledged by then: so the cut has the causes of all that it has.
/// </content>
public sealed partial class GroupHolder
{
    private (long Cut, long Place, MonotonicTime Until, bool IsOver)? _pause;

    /// <summary>
    /// Commits nothing after the present end of the log. Later entries still go to the stores, which takes most of the pause.
    /// </summary>
    /// <param name="cut">Names the cut.</param>
    /// <param name="until">The first tick from then on ends the pause.</param>
    internal void PauseCommits(long cut, MonotonicTime until) => _pause = (cut, Last, until, IsOver: false);

    /// <summary>Ends the pause for a cut.</summary>
    /// <returns>The group's position in the cut, which may not be committed yet; null if it has none, or a later one is
    /// committed.</returns>
    internal long? ResumeCommits(long cut, MonotonicTime now)
    {
        if (_pause is not { } pause || pause.Cut != cut) return null;
        var hasHeld = Committed <= pause.Place;
        _pause = null;
        Advance();
        Pump(now);
        return hasHeld ? pause.Place : null;
    }
}
