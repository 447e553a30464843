using ActiveActive.Drills.Pacing;
using ActiveActive.LocalWorld.Demo.Calls;

namespace ActiveActive.LocalWorld.Demo.Load;

/// <summary>
/// Compares the writers' responses with the carts. Carts are replicated and additive. A write of unknown outcome at a site is retried there
/// under its key until acknowledged, which must not apply it twice; every site then converges to exactly one unit per write and
/// acknowledging site.
/// </summary>
internal static class EffectCheck
{
    private const int AtOnce = 16;

    /// <summary>Retries, at one site, the writes whose outcome there is unknown.</summary>
    public static async Task SettleAsync(
        IReadOnlyCollection<WriteRecord> writes, string site, ShopCaller caller, CancellationToken cancellationToken)
    {
        var open = writes.Where(w => w.Doubtful.Contains(site) && !w.Acknowledged.Contains(site)).ToArray();
        await open.ForAllAsync(AtOnce, async (write, cancel) =>
        {
            var answer = await caller.SendToAsync(site, LoadRun.Write(write.Cart, write.Key), cancel);
            RequireFrom(site, answer, $"the repetition of write {write.Key}");
            lock (write) write.Acknowledged.Add(site);
        }, cancellationToken);
    }

    /// <summary>Checks, while another site is lost, that a site holds at least what it acknowledged itself.</summary>
    /// <returns>The number of those writes.</returns>
    /// <exception cref="StepFailedException">A cart holds less.</exception>
    public static Task<int> RequireOwnAsync(
        IReadOnlyCollection<WriteRecord> writes, string site, ShopCaller caller, CancellationToken cancellationToken) =>
        CheckAsync(writes, site, w => w.Acknowledged.Contains(site) ? 1 : 0, async (cart, own, cancel) =>
        {
            var held = await HeldAsync(cart, site, caller, cancel);
            return held >= own ? null : $"cart {cart} holds {held} for {own} writes acknowledged here";
        }, cancellationToken);

    /// <summary>Checks that a site converges to exactly what all sites acknowledged. Every site is settled first.</summary>
    /// <returns>How many writes the carts of the site were found to hold.</returns>
    /// <exception cref="StepFailedException">A cart holds something else.</exception>
    public static Task<int> RequireAllAsync(
        IReadOnlyCollection<WriteRecord> writes, string site, ShopCaller caller, TimeProvider time, CancellationToken cancellationToken)
    {
        var polling = new Polling(time, TourContext.RecoverWithin, TourContext.Pause);
        return CheckAsync(writes, site, w => w.Acknowledged.Count, async (cart, all, cancel) =>
        {
            var held = await polling.UntilAsync(() => HeldAsync(cart, site, caller, cancel), units => units >= all, cancel);
            return held == all ? null
                : $"cart {cart} holds {held} for {all} acknowledged writes, {polling.Elapsed.TotalSeconds:0} s after both sites were there";
        }, cancellationToken);
    }

    private static async Task<int> CheckAsync(
        IReadOnlyCollection<WriteRecord> writes, string site, Func<WriteRecord, int> units,
        Func<string, int, CancellationToken, Task<string?>> check, CancellationToken cancellationToken)
    {
        var wrong = new List<string>();
        var expected = writes.GroupBy(w => w.Cart).ToDictionary(g => g.Key, g => g.Sum(units));
        await expected.ForAllAsync(AtOnce, async (pair, cancel) =>
        {
            if (await check(pair.Key, pair.Value, cancel) is not { } violation) return;
            lock (wrong) wrong.Add(violation);
        }, cancellationToken);
        return wrong.Count == 0
            ? expected.Values.Sum()
            : throw new StepFailedException($"in site {site}: {string.Join("; ", wrong.Order(StringComparer.Ordinal))}");
    }

    private static async Task<long> HeldAsync(string cart, string site, ShopCaller caller, CancellationToken cancellationToken)
    {
        var answer = await caller.SendToAsync(site, GatewayCall.Get($"/shop/carts/{cart}"), cancellationToken);
        RequireFrom(site, answer, $"cart {cart}");
        return answer.Body!["items"]!.AsArray().Where(i => (string?)i!["sku"] == LoadRun.Sku).Sum(i => (long)i!["quantity"]!);
    }

    private static void RequireFrom(string site, ShopAnswer answer, string what)
    {
        if (!answer.IsSuccess || answer.Site != site)
            throw new StepFailedException(
                $"{what} in site {site} answers {answer.Status} from site '{answer.Site}' ({answer.Reason}): {answer.LastTrouble}");
    }
}

/// <summary>What a writer knows about one intended change: one unit of one SKU into one cart.</summary>
internal sealed class WriteRecord(string cart, string key)
{
    /// <summary>The cart.</summary>
    public string Cart => cart;

    /// <summary>The idempotency key.</summary>
    public string Key => key;

    /// <summary>Sites that acknowledged it.</summary>
    public HashSet<string> Acknowledged { get; } = new(StringComparer.Ordinal);

    /// <summary>Sites in which it may have been applied without acknowledgement.</summary>
    public HashSet<string> Doubtful { get; } = new(StringComparer.Ordinal);
}
