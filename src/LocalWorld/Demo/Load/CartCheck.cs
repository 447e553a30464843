using System.Collections.Concurrent;
using ActiveActive.Drills.Checkers;
using ActiveActive.Drills.Histories;
using ActiveActive.Drills.Pacing;
using ActiveActive.Drills.Plans;

namespace ActiveActive.LocalWorld.Demo.Load;

/// <summary>Compares the writes of a <see cref="CartLoad"/> with the carts. A cart's line is a counter, and is judged as one.</summary>
internal static class CartCheck
{
    private const int AtOnce = 16;

    /// <summary>Checks, while another site is lost, that a site holds at least what it acknowledged itself.</summary>
    /// <returns>The number of those writes.</returns>
    /// <exception cref="StepFailedException">A cart holds less.</exception>
    public static async Task<int> RequireOwnAsync(
        IReadOnlyCollection<ReplicatedOperation> writes, Shopper shopper, CancellationToken cancellationToken)
    {
        var own = writes.Where(w => w.Site == shopper.Site && w.Outcome == RecordedOutcome.Applied).ToArray();
        var held = (await ReadAsync(own, shopper, cancellationToken)).Counters;
        foreach (var (cart, count) in own.CountBy(w => w.Key))
            PlanRunner.Require(
                held[cart] >= count, $"in site {shopper.Site}, cart {cart} holds {held[cart]} for {count} writes acknowledged there");
        return own.Length;
    }

    /// <summary>
    /// Retries every write at each site where it is in doubt, which must not apply it twice there. Every site must then converge to one
    /// unit for each write. One that was sent to a further site may count there too, if it came before its id (S5).
    /// </summary>
    /// <returns>The number of writes.</returns>
    /// <exception cref="StepFailedException">A cart holds something else.</exception>
    public static async Task<int> RequireAllAsync(
        IReadOnlyCollection<ReplicatedOperation> writes, IReadOnlyDictionary<string, Shopper> shoppers, Polling polling,
        CancellationToken cancellationToken)
    {
        var inDoubt = writes.Where(w => w.Outcome == RecordedOutcome.Unknown);
        await inDoubt.ForAllAsync(AtOnce, (write, cancel) => shoppers[write.Site].AtHomeAsync(
            (shop, call) => shop.AddToCartAsync(write.Key, CartLoad.Line, call, cancel), cancel, write.Operation), cancellationToken);
        ReplicatedOperation[] settled =
        [
            .. writes.GroupBy(w => w.Operation).SelectMany(
                sent => sent.Select((w, at) => w with { Outcome = at == 0 ? RecordedOutcome.Applied : RecordedOutcome.Unknown })),
        ];
        foreach (var shopper in shoppers.Values)
        {
            var wrong = await polling.UntilAsync(
                async () => CountersExact.Check(settled, await ReadAsync(settled, shopper, cancellationToken)), found => found.Count == 0,
                cancellationToken);
            PlanRunner.Require(wrong.Count == 0, $"carts are wrong after {polling.Elapsed.TotalSeconds:0} s: {string.Join(' ', wrong)}");
        }

        return settled.Count(w => w.Outcome == RecordedOutcome.Applied);
    }

    private static async Task<SiteState> ReadAsync(ReplicatedOperation[] writes, Shopper shopper, CancellationToken cancellationToken)
    {
        var held = new ConcurrentDictionary<string, long>(StringComparer.Ordinal);
        await writes.Select(w => w.Key).Distinct().ForAllAsync(AtOnce, async (key, cancel) =>
        {
            var cart = await shopper.AtHomeAsync((shop, call) => shop.GetCartAsync(key, call, cancel), cancel);
            held[key] = cart.Items.Where(line => line.Sku == CartLoad.Line.Sku).Sum(line => line.Quantity);
        }, cancellationToken);
        return new SiteState(shopper.Site, new Dictionary<string, IReadOnlySet<string>>(), held, new Dictionary<string, string>());
    }
}
