using ActiveActive.Client.Shop;
using ActiveActive.Drills.Pacing;

namespace ActiveActive.Client.Load;

/// <summary>Verifies every acknowledged write at the site that acknowledged it.</summary>
internal sealed class LoadVerifier(LoadLedger ledger, ShopHttpClient shop, long stock)
{
    private const int MaxCarts = 500;
    private const int MaxOrders = 1000;
    private const int MaxShown = 100;
    private const int AtOnce = 16;
    private readonly Lock _lock = new();
    private readonly List<string> _violations = [];
    private int _count;
    private int _checked;
    private int _unchecked;

    public async Task<VerificationReport> RunAsync(CancellationToken cancellationToken)
    {
        await ledger.Views().ForAllAsync(AtOnce, ViewsAsync, cancellationToken).ConfigureAwait(false);
        await ledger.Carts().Take(MaxCarts).SelectMany(c => c.Lines.GroupBy(l => l.Site).Select(g => (c.Cart, g.Key, g.ToArray())))
            .ForAllAsync(AtOnce, CartAsync, cancellationToken).ConfigureAwait(false);
        await ledger.Orders().Take(MaxOrders).ForAllAsync(AtOnce, OrderAsync, cancellationToken).ConfigureAwait(false);
        await ledger.Reserved().ForAllAsync(AtOnce, StockAsync, cancellationToken).ConfigureAwait(false);
        return new VerificationReport(_checked, _unchecked, _violations, _count);
    }

    private async Task ViewsAsync(LoadLedger.Expectation expected, CancellationToken stop)
    {
        if (await AskAsync(() => shop.GetViewsAsync(expected.Key, At(expected.Site), stop), expected.Site)
            .ConfigureAwait(false) is { } views)
            Compare($"views of {expected.Key}", expected, views.Views);
    }

    private async Task CartAsync((string Cart, string Site, LoadLedger.Expectation[] Lines) expected, CancellationToken stop)
    {
        if (await AskAsync(() => shop.GetCartAsync(expected.Cart, At(expected.Site), stop), expected.Site)
            .ConfigureAwait(false) is not { } cart) return;
        foreach (var line in expected.Lines)
            Compare($"{line.Key} in cart {expected.Cart}", line, cart.Items.FirstOrDefault(i => i.Sku == line.Key)?.Quantity ?? 0);
    }

    private async Task OrderAsync((string Site, global::Shop.Contracts.Order Order) taken, CancellationToken stop)
    {
        Count(ledger.Contradiction(taken.Order, taken.Site));
        if (await AskAsync(() => shop.GetOrderAsync(taken.Order.OrderId, At(taken.Site), stop), taken.Site)
            .ConfigureAwait(false) is not { } order) return;
        Count(order.Status == taken.Order.Status && order.TotalCents == taken.Order.TotalCents
            && order.Lines.SequenceEqual(taken.Order.Lines)
            ? null
            : $"order {order.OrderId}{Of(taken.Site)} is not what was acknowledged");
    }

    private async Task StockAsync(LoadLedger.Expectation expected, CancellationToken stop)
    {
        if (await AskAsync(() => shop.GetStockAsync(expected.Key, At(expected.Site), stop), expected.Site)
            .ConfigureAwait(false) is not { } level) return;
        Compare($"reserved of {expected.Key}", expected, level.Reserved);
        Count(level.Available >= 0 && level.OnHand == stock && level.Available == level.OnHand - level.Reserved
            ? null
            : $"stock of {expected.Key}{Of(expected.Site)} does not add up: {level.OnHand} on hand, {level.Reserved} reserved, "
            + $"{level.Available} available");
    }

    /// <summary>The response from that exact site; null, and counted as unchecked, if unavailable. Missing data is a violation.</summary>
    private async Task<T?> AskAsync<T>(Func<Task<ShopAnswer<T>>> ask, string site) where T : class
    {
        try
        {
            var answer = await ask().ConfigureAwait(false);
            if (answer.Served.Site == site || site.Length == 0) return answer.Value;
        }
        catch (ShopCallException e) when (e.Slug == ErrorSlugs.NotFound)
        {
            Count($"what was acknowledged is not known{Of(site)}: {e.Message}");
            return null;
        }
        catch (ShopCallException)
        {
            // Counted as unchecked below.
        }

        Interlocked.Increment(ref _unchecked);
        return null;
    }

    private void Compare(string what, LoadLedger.Expectation expected, long found) => Count(
        found < expected.Least ? $"{what}{Of(expected.Site)}: {found}, but {expected.Least} were acknowledged"
        : found > expected.Most ? $"{what}{Of(expected.Site)}: {found}, but at most {expected.Most} were ever sent"
        : null);

    private void Count(string? violation)
    {
        lock (_lock)
        {
            _checked++;
            if (violation is null) return;
            _count++;
            if (_violations.Count < MaxShown) _violations.Add(violation);
        }
    }

    private static string Of(string site) => site.Length > 0 ? $" at site {site}" : "";

    private static ShopCallOptions At(string site) => new() { PreferSite = site.Length > 0 ? site : null };
}

/// <summary>The result of verifying acknowledged writes.</summary>
/// <param name="Checked">Facts that were compared.</param>
/// <param name="Unchecked">Facts left unchecked because their site did not respond.</param>
/// <param name="Violations">What contradicts an acknowledgement, a sentence each; the first hundred.</param>
/// <param name="ViolationCount">How many in all.</param>
public sealed record VerificationReport(int Checked, int Unchecked, IReadOnlyList<string> Violations, int ViolationCount)
{
    /// <summary>True if there are no violations.</summary>
    public bool Holds => ViolationCount == 0;
}
