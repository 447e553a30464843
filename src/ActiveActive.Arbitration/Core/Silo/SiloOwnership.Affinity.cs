namespace ActiveActive.Protocol.Ownership;

/// <content>No group is served under another affinity rule than the recorded one (S32).</content>
public sealed partial class SiloOwnership
{
    /// <summary>How this silo groups grains; null for a host that has none.</summary>
    internal AffinityRule? Affinity { get; init; }

    /// <summary>In the transaction of the first claim, so that of two silos with different rules only one gets any group.</summary>
    private GroupRecord UnderAffinity(OwnershipPlan plan, GroupRecord claimed)
    {
        if (Affinity is null) return claimed;
        if (_view.Affinity.Text is null) plan.RecordAffinity(Affinity);
        return claimed with { HasAffinity = !Affinity.IsNone };
    }

    /// <summary>The check at the silo's start is not enough: the arbiter may have been away, or without a rule.</summary>
    private void EndUnderOtherAffinity()
    {
        if (HasEnded || Affinity is null || _view.Affinity.Refuse(Affinity) is not { } reason) return;
        _output.Add(new RefuseSilo(reason));
        End(CloseReason.Unreadable);
    }
}
