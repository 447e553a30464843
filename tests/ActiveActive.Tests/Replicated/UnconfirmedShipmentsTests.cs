using ActiveActive.Replication;

namespace ActiveActive.Tests.Replicated;

/// <summary>Which events in a site's hub would be lost with the site (G1).</summary>
public sealed class UnconfirmedShipmentsTests
{
    private readonly UnconfirmedShipments _shipments = new();

    public UnconfirmedShipmentsTests() => _shipments.Begin();

    [Fact]
    public void Confirm_RemovesWhatIsAtTheOtherSite_ByType()
    {
        _shipments.Inherit(0);
        for (var i = 1; i <= 6; i++) _shipments.Add(i, i % 2 == 0 ? "even" : "odd");

        _shipments.Confirm(3);

        Assert.Equal([("even", 2), ("odd", 1)], Count());
        Assert.True(_shipments.NeedsConfirmation);
        _shipments.Confirm(6);
        Assert.Empty(Count());
        Assert.False(_shipments.NeedsConfirmation);
    }

    [Fact]
    public void Inherited_BeforeTheOtherSiteSpoke_IsNotCountedAndNotComplete()
    {
        Assert.False(_shipments.IsComplete);
        _shipments.Inherit(50);

        Assert.False(_shipments.IsComplete);
        Assert.Empty(Count());
        _shipments.Confirm(45);
        Assert.True(_shipments.IsComplete);
        Assert.Equal([(UnconfirmedShipments.Inherited, 5)], Count());
        _shipments.Confirm(50);
        Assert.Empty(Count());
        Assert.False(_shipments.NeedsConfirmation);
    }

    [Fact]
    public void Inherited_ReadAfterOwnShipments_DoesNotCountThemTwice()
    {
        _shipments.Add(1001, "own");
        _shipments.Add(1002, "own");
        _shipments.Inherit(1002);

        _shipments.Confirm(999);

        Assert.Equal([(UnconfirmedShipments.Inherited, 1), ("own", 2)], Count());
    }

    [Fact]
    public void TooManyToRemember_AreCountedUntilTheLastOfThemIsConfirmed()
    {
        _shipments.Inherit(0);
        for (var i = 1; i <= 5_000; i++) _shipments.Add(i, "type");

        Assert.Equal([(UnconfirmedShipments.Older, 904), ("type", 4_096)], Count());
        _shipments.Confirm(903);
        Assert.Equal(5_000, Count().Sum(c => c.Number));
        _shipments.Confirm(1_000);
        Assert.Equal([("type", 4_000)], Count());
    }

    [Fact]
    public void Confirm_OfAnEarlierNumberLater_TakesNothingBack()
    {
        _shipments.Inherit(10);
        _shipments.Confirm(10);

        _shipments.Confirm(4);

        Assert.Empty(Count());
    }

    private (string Type, long Number)[] Count()
    {
        var counts = new Dictionary<string, long>(StringComparer.Ordinal);
        _shipments.CountInto(counts);
        return [.. counts.OrderBy(c => c.Key, StringComparer.Ordinal).Select(c => (c.Key, c.Value))];
    }
}
