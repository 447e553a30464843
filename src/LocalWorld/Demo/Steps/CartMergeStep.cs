using System.Globalization;
using ActiveActive.Drills.Plans;
using ActiveActive.World;
using Shop.Contracts;

namespace ActiveActive.LocalWorld.Demo.Steps;

/// <summary>Partitions the sites, edits the same cart in both, and checks how they merge it afterwards.</summary>
internal sealed class CartMergeStep(string site, string other) : IDemoStep
{
    /// <inheritdoc/>
    public string Title => "Edit one cart in both sites while nothing passes between them";

    /// <inheritdoc/>
    public string Expectation =>
        "Both sites go on taking writes. When link and hubs are back the carts merge: additions add up, what was removed stays "
        + "away, both are the same.";

    /// <inheritdoc/>
    public IReadOnlyList<string> ByHand => SitesApart.ByHand(site, other);

    /// <inheritdoc/>
    public async Task ActAsync(StepContext step, CancellationToken cancellationToken)
    {
        var cart = $"shared-{step.Tour.Id}";
        await AddAsync(step, site, cart, "mug", 1, cancellationToken);
        await UntilAsync(step, cart, "mug 1", cancellationToken);

        var began = step.Now;
        await SitesApart.BeginAsync(step, site, other, cancellationToken);

        await AddAsync(step, site, cart, "tea", 2, cancellationToken);
        await AddAsync(step, other, cart, "tea", 3, cancellationToken);
        await step.Shoppers[other].AtHomeAsync(
            (shop, call) => shop.RemoveFromCartAsync(cart, "mug", call, cancellationToken), cancellationToken);
        var (here, there) = (await ReadAsync(step, site, cart, cancellationToken), await ReadAsync(step, other, cart, cancellationToken));
        PlanRunner.Require(
            here.Items == "mug 1, tea 2" && there.Items == "tea 3",
            $"cut off, site {site} shows '{here.Items}' and site {other} '{there.Items}'");
        await step.CalmAsync(began, cancellationToken);

        var healed = step.Now;
        await step.HealAsync(cancellationToken);
        await UntilAsync(step, cart, "tea 5", cancellationToken);
        step.MeasureSince("cartsMergedAfterSeconds", healed);
        await step.CalmAsync(healed, cancellationToken);
    }

    private static Task<Cart> AddAsync(StepContext step, string at, string cart, string sku, int quantity, CancellationToken stop) =>
        step.Shoppers[at].AtHomeAsync((shop, call) => shop.AddToCartAsync(cart, new CartLine(sku, quantity), call, stop), stop);

    /// <summary>Waits until both sites show the same cart, based on the same writes.</summary>
    private Task UntilAsync(StepContext step, string cart, string items, CancellationToken stop) =>
        step.Runner.UntilAsync($"'{items}' in both sites", async () =>
        {
            var (here, there) = (await ReadAsync(step, site, cart, stop), await ReadAsync(step, other, cart, stop));
            return here == there && here.Items == items ? null
                : $"site {site} shows '{here.Items}' (version {here.Version}) and site {other} '{there.Items}' (version {there.Version})";
        }, stop);

    private static async Task<(string Items, long Version)> ReadAsync(StepContext step, string at, string key, CancellationToken stop)
    {
        var cart = await step.Shoppers[at].AtHomeAsync((shop, call) => shop.GetCartAsync(key, call, stop), stop);
        var items = cart.Items.Select(i => string.Create(CultureInfo.InvariantCulture, $"{i.Sku} {i.Quantity}"));
        return (string.Join(", ", items.Order(StringComparer.Ordinal)), cart.Version);
    }
}

/// <summary>
/// Two fully partitioned sites: the link is cut and the hubs are paused. Ends by itself after a few minutes, whatever happens to the step.
/// </summary>
internal static class SitesApart
{
    private const double LongestSeconds = 240;

    /// <summary>The same by hand.</summary>
    public static IReadOnlyList<string> ByHand(string site, string other) =>
        [$"cut {site}-{other}", $"pause hub-{site}", $"pause hub-{other}"];

    /// <summary>Cuts them off from each other.</summary>
    public static async Task BeginAsync(StepContext step, string site, string other, CancellationToken cancellationToken)
    {
        await step.InjectAsync(FaultKinds.Cut, $"link:{site}-{other}", LongestSeconds, cancellationToken);
        await step.InjectAsync(FaultKinds.Pause, $"hub-{site}", LongestSeconds, cancellationToken);
        await step.InjectAsync(FaultKinds.Pause, $"hub-{other}", LongestSeconds, cancellationToken);
    }
}
