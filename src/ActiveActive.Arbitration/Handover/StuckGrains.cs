using Orleans.Runtime;

namespace ActiveActive.Arbitration;

/// <summary>
/// Breaks the deadlock in which a leaving grain waits for another grain, whose call waits for the leaving group. For as long as leaving
/// grains are stuck, the group serves later calls that keep a grain or a lock busy. One for each attempt to deactivate.
/// </summary>
/// <remarks>Who waits for whom cannot be seen from one silo, so waiting long counts as stuck. A wrong guess costs some activations.
/// </remarks>
internal sealed class StuckGrains(Departure departure)
{
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(100);

    private readonly HashSet<GrainId> _everStuck = [];
    private HashSet<StrongActivation> _waiting = [];
    private HashSet<StrongActivation> _stuck = [];
    private TimeSpan _next = Patience;

    /// <summary>Opens or closes the departure.</summary>
    /// <param name="active">The grains that have not left yet.</param>
    /// <param name="took">Since the attempt began.</param>
    public void Look(IReadOnlyList<StrongActivation> active, TimeSpan took)
    {
        if (_stuck.Count > 0 && !_stuck.Overlaps(active)) Close();
        if (took < _next) return;
        _next = took + Patience;
        var (waited, hasNotHelped) = (_waiting, _stuck.Count > 0);
        _waiting = [.. active.Where(static activation => activation.WaitsForOthers)];
        Close();
        _stuck = [.. _waiting.Where(waited.Contains)];
        if (_stuck.Count == 0) return;
        HashSet<GrainId> stuck = [.. _stuck.Select(static activation => activation.Context.GrainId)];
        _everStuck.UnionWith(stuck);
        // Activated again, a grain that was stuck would get stuck again. So those come last.
        departure.Open(except: hasNotHelped ? stuck : [.. _everStuck]);
    }

    /// <summary>Makes all later calls wait again.</summary>
    public void Close()
    {
        if (_stuck.Count > 0) departure.Close();
        _stuck.Clear();
    }
}
