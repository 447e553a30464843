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
        await step.HealAsync(cancellationToken);
        await step.UntilServedAsync(survivor, site, site, "preferred", cancellationToken, Tour.ReplaceWithin);
        step.MeasureSince("otherGatewayServesItAfterSeconds", began);
        await step.UntilServedAsync(site, null, site, "home", cancellationToken, Tour.ReplaceWithin);
        step.MeasureSince("ownGatewayServesItAfterSeconds", began);
        await step.UntilWorldAsync(
            $"site {site} to be complete",
            w => w.Silos.Concat(w.Stores).Concat(w.Gateways).Where(p => p.Site == site && p.Status != WorldStatus.Up)
            .Select(p => $"{p.Name} is {p.Status}").FirstOrDefault(),
            cancellationToken);
        step.MeasureSince("completeAfterSeconds", began);
        await step.RecoveredAsync(began, cancellationToken);

        // The step's shoppers left the site's gateway while it was down; new ones start there.
        await step.Runner.UntilAsync($"gateway-{site} to take a write", () => WriteAsync(step, cancellationToken), cancellationToken);
        using var shopper = step.NewShopper(site);
        await ShopStep.VerifyAsync(step.Tour.Purchases[site], shopper, cancellationToken);
    }

    private async Task<string?> WriteAsync(StepContext step, CancellationToken cancellationToken)
    {
        using var shopper = step.NewShopper(site);
        var served = (await shopper.Shop.AddViewAsync(step.Tour.Purchases[site].Sku, shopper.Anywhere, cancellationToken)).Served;
        return served.Attempts == 1 && served.Site == site ? null : served.RetriedAfter ?? $"site '{served.Site}' took it";
    }
}
