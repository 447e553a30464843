using ActiveActive.Client.Admin;
using ActiveActive.Client.Shop;
using ActiveActive.Drills.Plans;
using Shop.Contracts;

namespace ActiveActive.LocalWorld.Demo.Steps;

/// <summary>
/// Renames one product in both sites while they are partitioned, finds the losing name in the conflict ledger, and restores it.
/// </summary>
internal sealed class ConflictStep(string site, string other) : IDemoStep
{
    /// <inheritdoc/>
    public string Title => "Rename one product in both sites while nothing passes between them";

    /// <inheritdoc/>
    public string Expectation => "The later name is shown in both sites. The other one is on record in both, and a replay brings it back.";

    /// <inheritdoc/>
    public IReadOnlyList<string> ByHand => [.. SitesApart.ByHand(site, other), "conflicts list", "conflicts replay ID"];

    /// <inheritdoc/>
    public async Task ActAsync(StepContext step, CancellationToken cancellationToken)
    {
        var sku = $"renamed-{step.Tour.Id}";
        await PutAsync(step, site, sku, "Tea", cancellationToken);
        await UntilShownAsync(step, sku, "Tea", cancellationToken);

        await SitesApart.BeginAsync(step, site, other, cancellationToken);
        await PutAsync(step, site, sku, "Green tea", cancellationToken);
        await PutAsync(step, other, sku, "Black tea", cancellationToken);
        await step.HealAsync(cancellationToken);

        var conflict = await RecordedAsync(step, $"shop.product/{sku}", cancellationToken);
        var names = new[] { conflict.Kept.Value, conflict.Discarded.Value }.Order(StringComparer.Ordinal);
        PlanRunner.Require(
            conflict.Path == "name" && names.SequenceEqual(["Black tea", "Green tea"]),
            $"the ledger says that {conflict.Path} was '{conflict.Kept.Value}' over '{conflict.Discarded.Value}'");
        await UntilShownAsync(step, sku, conflict.Kept.Value, cancellationToken);

        var replayed = await step.World.Admin.ReplayConflictAsync(
            new ConflictReplayRequest(conflict.Grain, conflict.State, conflict.Id), cancellationToken);
        PlanRunner.Require(replayed.Fate == ConflictReplayFate.Replayed, $"the replay ended with {replayed.Fate}");
        await UntilShownAsync(step, sku, conflict.Discarded.Value, cancellationToken);
    }

    /// <summary>Waits until both sites have the conflict on record.</summary>
    private static async Task<ListedConflict> RecordedAsync(StepContext step, string grain, CancellationToken cancellationToken)
    {
        ConflictListing? listing = null;
        await step.Runner.UntilAsync("both sites to record the conflict", async () =>
        {
            listing = await step.World.Admin.GetConflictsAsync(new ConflictQuery { Grain = grain }, cancellationToken);
            return listing.Items is [{ RecordedAt.Count: 2 }] ? null
                : $"the ledgers hold {string.Join(", ", listing.Items.Select(c => $"{c.Path} at {string.Join('+', c.RecordedAt)}"))} "
                    + $"{string.Join(' ', listing.Unknown)}";
        }, cancellationToken);
        return listing!.Items[0];
    }

    private Task UntilShownAsync(StepContext step, string sku, string name, CancellationToken stop) =>
        step.Runner.UntilAsync($"'{name}' in both sites", async () =>
        {
            var (here, there) = (await NameAsync(step, site, sku, stop), await NameAsync(step, other, sku, stop));
            return here == name && there == name ? null : $"site {site} shows '{here}' and site {other} '{there}'";
        }, stop);

    private static Task<Product> PutAsync(StepContext step, string at, string sku, string name, CancellationToken stop) =>
        step.Shoppers[at].AtHomeAsync((shop, call) => shop.PutProductAsync(sku, new ProductDetails(name, 250), call, stop), stop);

    /// <summary>The name a site shows; empty while the product has not arrived there.</summary>
    private static async Task<string> NameAsync(StepContext step, string at, string sku, CancellationToken stop)
    {
        try
        {
            return (await step.Shoppers[at].AtHomeAsync((shop, call) => shop.GetProductAsync(sku, call, stop), stop)).Name;
        }
        catch (ShopCallException error) when (error.Status == 404)
        {
            return "";
        }
    }
}
