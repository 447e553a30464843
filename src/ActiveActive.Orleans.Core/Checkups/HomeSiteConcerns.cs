using ActiveActive.Arbitration;
using ActiveActive.Operations;

namespace ActiveActive.Silo;

/// <summary>Says when a home site is not having its effect, since calls still succeed then.</summary>
internal sealed class HomeSiteConcerns(IServiceProvider services) : IConcernSource
{
    /// <inheritdoc/>
    public IEnumerable<Concern> Read()
    {
        if (services.GetService<IOwnership>() is not { Options.HomeSite: { } own } engine) yield break;
        if (engine.Reports.FindOtherHome() is { } other)
            yield return new(
                "HomeSiteDiffers", "", $"has the home site {own}, and silo {other.Silo} has {other.Record.HomeSite?.Value ?? "none"}",
                "give every silo the same Strong:HomeSite: until then no group moves for it", IsCurrent: true, TimeSpan.Zero);
        else if (own != engine.Site && engine.Reports.Snapshot().Groups.Count(group => group.IsServedHere) is > 0 and var away)
            yield return new(
                "GroupsAwayFromHome", "", $"holds {away} of the groups, whose home site is {own}",
                "once that site is well, run 'activeactive ownership move --back'", IsCurrent: true, TimeSpan.Zero);
    }
}
