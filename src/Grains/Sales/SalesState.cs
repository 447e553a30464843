using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using ActiveActive;

namespace Shop.Grains;

/// <summary>Today's and yesterday's sales and their orders, so that a redelivered order is not counted twice.</summary>
[StateSchema(1)]
internal sealed class SalesState
{
    /// <summary>Enough to tell the orders of two days apart, however many there are.</summary>
    private const int DigestBytes = 12;

    /// <summary>The days, by their date.</summary>
    public Dictionary<string, SalesOfADay> Days { get; set; } = [];

    /// <summary>Units sold on a day, by SKU.</summary>
    public Dictionary<string, long> Of(DateOnly day) => Days.TryGetValue(Name(day), out var found) ? new(found.Sold) : [];

    /// <summary>Counts an order.</summary>
    /// <param name="order">The order; may be a duplicate.</param>
    /// <param name="today">Today; days before yesterday are dropped.</param>
    /// <returns>Whether that changed anything.</returns>
    public bool Count(OrderConfirmed order, DateOnly today)
    {
        var oldest = today.AddDays(-1);
        var id = Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(order.OrderId)).AsSpan(0, DigestBytes));
        // If republished after midnight, it has a different day.
        if (order.Day < oldest || Days.Values.Any(d => d.Orders.Contains(id))) return false;
        foreach (var over in Days.Keys.Where(d => string.CompareOrdinal(d, Name(oldest)) < 0).ToArray()) Days.Remove(over);
        if (!Days.TryGetValue(Name(order.Day), out var day)) Days[Name(order.Day)] = day = new();
        day.Orders.Add(id);
        foreach (var line in order.Lines) day.Sold[line.Sku] = day.Sold.GetValueOrDefault(line.Sku) + line.Quantity;
        return true;
    }

    private static string Name(DateOnly day) => day.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
}

/// <summary>What was sold on one day.</summary>
internal sealed class SalesOfADay
{
    /// <summary>Units by SKU.</summary>
    public Dictionary<string, long> Sold { get; set; } = [];

    /// <summary>Digests of the ids of the orders that are counted.</summary>
    public HashSet<string> Orders { get; set; } = [];
}
