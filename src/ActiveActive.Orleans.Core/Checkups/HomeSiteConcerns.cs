using ActiveActive.Arbitration;
using ActiveActive.Operations;

namespace ActiveActive.Silo;

/// <summary>A home site that only some silos have does nothing, and nothing else would say why.</summary>
internal sealed class HomeSiteConcerns(IServiceProvider services) : IConcernSource
{
    /// <inheritdoc/>
    public IEnumerable<Concern> Read()
    {
        if (services.GetService<StrongStateRuntime>()?.Engine is { Options.HomeSite: { } own } engine
            && engine.Reports.FindOtherHome() is { } other)
            yield return new(
                "HomeSiteDiffers", "", $"has the home site {own}, and silo {other.Silo} has {other.Record.HomeSite?.Value ?? "none"}",
                "give every silo the same Strong:HomeSite: until then no group moves for it", IsCurrent: true, TimeSpan.Zero);
    }
}
