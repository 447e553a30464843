namespace ActiveActive.Protocol.Ownership;

/// <summary>A silo's transactions with an unknown outcome, of which at most one is ever applied. Not thread-safe.</summary>
internal sealed class PlansInDoubt
{
    /// <summary>An outage adds a renewal every second, and may last for days.</summary>
    private const int MostRenewals = 16;

    private readonly List<OwnershipPlan> _changes = [];
    private readonly List<OwnershipPlan> _renewals = [];

    /// <summary>What they would record of a group.</summary>
    public IEnumerable<GroupRecord> About(GroupId group) =>
        _changes.Where(plan => plan.Groups.ContainsKey(group)).Select(plan => plan.Groups[group]);

    public void Add(OwnershipPlan plan)
    {
        (plan.Groups.Count > 0 ? _changes : _renewals).Add(plan);
        if (_renewals.Count > MostRenewals) _renewals.RemoveAt(1);
    }

    /// <summary>The oldest renewal stands for the forgotten ones: it wins a shorter lease than any of them.</summary>
    public OwnershipPlan? Find(long attempt) =>
        _changes.Concat(_renewals).FirstOrDefault(plan => plan.Attempt == attempt)
        ?? (_renewals is [var oldest, var next, ..] && oldest.Attempt < attempt && attempt < next.Attempt ? oldest : null);

    public void Clear()
    {
        _changes.Clear();
        _renewals.Clear();
    }
}
