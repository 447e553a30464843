namespace ActiveActive.Protocol.Ownership;

/// <content>
/// The home site (S33). A group goes there by itself only once, and its record then says so. Whatever takes it away later is a failover or
/// an operator's decision, and those have their own ways back.
/// </content>
public sealed partial class SiloOwnership
{
    /// <summary>The site that this silo's settings want to own all groups; null if they name none.</summary>
    internal SiteId? HomeSite { get; init; }

    /// <summary>A live silo with another home site. Nothing changes while there is one, or a deploy would pass groups to and fro.</summary>
    internal SeenSession? FindOtherHome(MonotonicTime now) => OtherSilos(now).FirstOrDefault(silo => silo.Record.HomeSite != HomeSite);

    /// <returns>Whether a group is on its way now.</returns>
    private bool SendHome(MonotonicTime now)
    {
        if (HomeSite is not { } home || home == _self.Site || FindOtherHome(now) is not null || _view.TakeOvers.Lost.Contains(home))
            return false;
        return _view.Groups.Any(group => _view.Group(group).Record.HomeSite != home && TryRebalance(group, home, now));
    }

    private bool HasOutdatedHome(GroupRecord held, MonotonicTime now) =>
        held.HomeSite != HomeSite && (HomeSite ?? _self.Site) == _self.Site && FindOtherHome(now) is null;
}
