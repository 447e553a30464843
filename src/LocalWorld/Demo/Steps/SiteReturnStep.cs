using ActiveActive.World;

namespace ActiveActive.LocalWorld.Demo.Steps;

/// <summary>Lets a lost site return, and looks for what was bought there.</summary>
internal sealed class SiteReturnStep(string site, string survivor) : IDemoStep
{
    /// <inheritdoc/>
    public string Title => $"Bring site {site} back";

    /// <inheritdoc/>
    public string Expectation => $"Both gateways serve site {site} again; what was bought there before it was lost is still there.";

    /// <inheritdoc/>
    public IReadOnlyList<string> ByHand => [$"heal site:{site}"];

    /// <inheritdoc/>
    public bool AllowsRetries => true;

    /// <inheritdoc/>
    public async Task ActAsync(StepContext step, CancellationToken cancellationToken)
    {
        var began = step.Now;
        await step.World.HealAsync(step.Tour.SiteFault!, cancellationToken);
        await step.UntilServedAsync(survivor, site, site, "preferred", cancellationToken);
        step.MeasureSince("otherGatewayServesItAfterSeconds", began);
        await step.UntilServedAsync(site, null, site, "home", cancellationToken);
        step.MeasureSince("ownGatewayServesItAfterSeconds", began);
        await step.UntilWorldAsync(
            $"site {site} to be complete",
            w => w.Silos.Concat(w.Stores).Concat(w.Gateways).Where(p => p.Site == site && p.Status != WorldStatus.Up)
            .Select(p => $"{p.Name} is {p.Status}").FirstOrDefault(),
            cancellationToken);
        step.MeasureSince("completeAfterSeconds", began);
        await step.RecoveredAsync(began, cancellationToken);
        await ShopStep.VerifyAsync(step.Tour.Purchases[site], step.Shoppers[site], cancellationToken);
    }
}
