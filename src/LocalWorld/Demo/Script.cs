using ActiveActive.Drills.Plans;
using ActiveActive.LocalWorld.Demo.Steps;
using ActiveActive.World;

namespace ActiveActive.LocalWorld.Demo;

/// <summary>The tour as data.</summary>
internal static class Script
{
    /// <summary>Minimum silos per site: with two, neither can tell which of them is cut off.</summary>
    public const int MinSilos = 3;

    /// <summary>The steps in their order. A step may build on those before it.</summary>
    public static IReadOnlyList<IDemoStep> Steps { get; } =
    [
        new ShopStep(),
        new SiloFaultStep
        {
            Title = "Cut silo a-2 off from its cluster",
            Expectation = "Its peers evict it, its grains answer elsewhere, it finds itself dead and ends, and the supervisor replaces it.",
            ByHand = ["partition a-2"],
            Kind = FaultKinds.Stall,
            Silo = "a-2",
        },
        new SiloFaultStep
        {
            Title = "Freeze silo b-3",
            Expectation =
            "Its peers evict it while its sockets stay open; calls recover although it is still frozen. Once resumed "
            + "it ends and is replaced.",
            ByHand = ["pause b-3", "resume b-3"],
            Kind = FaultKinds.Pause,
            Silo = "b-3",
            HealsWhenCallsRecovered = true,
        },
        new SiloFaultStep
        {
            Title = "Kill silo a-1",
            Expectation = "Its peers see its connections close and evict it; the supervisor replaces it at once.",
            ByHand = ["kill a-1"],
            Kind = FaultKinds.Kill,
            Silo = "a-1",
        },
        new SiteLossStep("a", "b"),
        new SiteReturnStep("a", "b"),
        new CartMergeStep("a", "b"),
        new ConflictStep("a", "b"),
        new DrainStep("b", "a"),
    ];
}

/// <summary>
/// One step of the tour: an action on a running world, under load. <see cref="Tour"/> checks the common invariants (no call of the load
/// fails, no acknowledged write is lost, or applied twice by a site); a step checks only its own.
/// </summary>
internal interface IDemoStep
{
    /// <summary>What happens, as a headline.</summary>
    string Title { get; }

    /// <summary>What to expect, in a sentence or two.</summary>
    string Expectation { get; }

    /// <summary>Commands that do the same by hand.</summary>
    IReadOnlyList<string> ByHand { get; }

    /// <summary>Whether a call of the load may need more than one attempt.</summary>
    bool AllowsRetries => false;

    /// <summary>
    /// A site that is down at the end of the step, so its carts can only be checked after a later step; null if both are up.
    /// </summary>
    string? LostSite => null;

    /// <summary>Acts.</summary>
    /// <exception cref="StepFailedException">Something did not hold.</exception>
    Task ActAsync(StepContext step, CancellationToken cancellationToken);
}
