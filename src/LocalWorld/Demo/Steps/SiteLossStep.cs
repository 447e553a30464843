using ActiveActive.Client.Admin;
using ActiveActive.Drills.Plans;
using ActiveActive.LocalWorld.Demo.Load;
using ActiveActive.World;

namespace ActiveActive.LocalWorld.Demo.Steps;

/// <summary>Kills every process of a site, gateway and store included, and keeps them down.</summary>
internal sealed class SiteLossStep(string site, string survivor) : IDemoStep
{
    private const double DurationSeconds = 600;

    /// <summary>Confirmed orders before the loss, and as many after it.</summary>
    private const int OrdersAround = 20;

    /// <inheritdoc/>
    public string Title => $"Lose the whole of site {site} while people check out";

    /// <inheritdoc/>
    public string Expectation =>
        $"Callers of gateway-{site} get no answer and move to gateway-{survivor}, which serves them from site {survivor} (Site-Reason: "
        + $"failover), with that site's data. Shoppers check out all the while: no order is lost or doubled, and the stock is exact.";

    /// <inheritdoc/>
    public IReadOnlyList<string> ByHand => [$"kill site:{site}"];

    /// <inheritdoc/>
    public bool AllowsRetries => true;

    /// <inheritdoc/>
    public string? LostSite => site;

    /// <inheritdoc/>
    public async Task ActAsync(StepContext step, CancellationToken cancellationToken)
    {
        await step.SteadyAsync(cancellationToken);
        await using var checkout = new CheckoutLoad(step);
        await checkout.StartAsync(cancellationToken);
        await checkout.ProceedAsync(OrdersAround, cancellationToken);
        await step.Runner.UntilAsync($"site {survivor} to be in sync", () => NotInSyncAsync(step, cancellationToken), cancellationToken);
        var began = step.Now;
        await step.InjectAsync(FaultKinds.Kill, $"site:{site}", DurationSeconds, cancellationToken);

        // The lost site's state is taken over; the next owner finishes the orders in flight.
        await checkout.ProceedAsync(OrdersAround, cancellationToken);
        step.MeasureSince("ordersGoOnAfterSeconds", began);
        await step.RecoveredAsync(began, cancellationToken);
        await checkout.RequireExactAsync(step.Shoppers[survivor].Shop, cancellationToken);
        var instead = await step.NotServedAsync(survivor, site, survivor, "failover", cancellationToken);
        PlanRunner.Require(
            instead is null, $"gateway-{survivor} asked for site {site} should answer from site {survivor} (failover): {instead}");
        var world = await step.World.Admin.GetWorldAsync(cancellationToken);
        var alive = world.Silos.Concat(world.Stores).Concat(world.Gateways).Where(p => p.Site == site && p.Pid is not null)
            .Select(p => p.Name).ToArray();
        PlanRunner.Require(alive.Length == 0, $"site {site} should be gone, and {string.Join(", ", alive)} runs");
    }

    /// <summary>An overloaded owner may go on without the other store for a while. That site then rightly refuses to take over.</summary>
    private async Task<string?> NotInSyncAsync(StepContext step, CancellationToken cancellationToken)
    {
        try
        {
            var groups = (await step.World.Admin.GetOwnershipAsync(cancellationToken)).Groups;
            if (groups.Count == 0) return "no site reports ownership";
            return groups.FirstOrDefault(g => !g.InSync.Contains(survivor)) is { } group ? $"it lacks group {group.Group}" : null;
        }
        catch (AdminException error)
        {
            return error.Message;
        }
    }
}
