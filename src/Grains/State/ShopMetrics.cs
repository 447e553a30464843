using System.Diagnostics.Metrics;

namespace Shop.Grains;

/// <summary>Meter <c>ActiveActive.Shop</c>: outcomes of orders that could not be kept as confirmed.</summary>
internal sealed class ShopMetrics : IDisposable
{
    /// <summary>Name of the meter.</summary>
    public const string MeterName = "ActiveActive.Shop";

    /// <summary>The line has stock again.</summary>
    public const string TakenAgain = "taken-again";

    /// <summary>There was not enough left.</summary>
    public const string Missing = "missing";

    private readonly Meter _meter;
    private readonly Counter<long> _released;
    private readonly Counter<long> _notTold;

    public ShopMetrics(IMeterFactory meters)
    {
        _meter = meters.Create(MeterName);
        _released = _meter.CreateCounter<long>(
            "shop.orders.released", "{line}",
            "Lines of confirmed orders whose reservation had been released, by outcome: taken-again, missing "
            + "(nothing is reserved for them).");
        _notTold = _meter.CreateCounter<long>(
            "shop.orders.not-told", "{order}", "Confirmed orders whose event no hub accepted: they are missing from the best sellers.");
        _notTold.Add(0);
        foreach (var outcome in (string[])[TakenAgain, Missing]) OrderReleased(outcome, 0);
    }

    public void OrderReleased(string outcome, int lines = 1) => _released.Add(lines, new KeyValuePair<string, object?>("outcome", outcome));

    public void OrderNotTold() => _notTold.Add(1);

    public void Dispose() => _meter.Dispose();
}
