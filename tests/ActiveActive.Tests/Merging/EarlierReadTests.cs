namespace ActiveActive.Tests.Merging;

/// <summary>Writing an object that was read before the other site's changes were merged.</summary>
public sealed class EarlierReadTests
{
    private static readonly Line Tea = new("Green tea", 4.50m) { Quantity = 2 };

    private readonly Copies<Basket> _baskets = new();

    [Fact]
    public void Set_EmptiedByWhoeverHasReadItEarlier_KeepsWhatHasBeenMergedSince()
    {
        var copies = new Copies<HashSet<string>>();
        copies.Change(0, names => names.Add("tea"));
        copies.Meet();
        var read = copies.Open(0);
        copies.Change(1, names => names.Add("milk"));
        copies.Deliver(0);

        copies.Write(0, read, []);

        Assert.Equal(["milk"], copies.Meet());
    }

    [Fact]
    public void Entry_RemovedByTheOtherSiteSinceItWasRead_StaysRemoved()
    {
        var copies = new Copies<Basket>();
        copies.Change(0, basket => (basket.Lines["tea"], basket.Route) = (Tea, [new("Rome", 1), new("Bern", 1)]));
        copies.Change(0, basket => basket.Tags.UnionWith(["x", "y"]));
        copies.Meet();
        var read = copies.Open(0);
        copies.Change(1, basket => basket.Lines.Clear());
        copies.Change(1, basket => basket.Route.RemoveAt(0));
        copies.Change(1, basket => basket.Tags.Remove("x"));
        copies.Deliver(0);

        copies.Write(0, read, new Basket
        {
            Lines = { ["tea"] = Tea, ["milk"] = Tea }, Route = [new("Rome", 1), new("Bern", 1), new("Oslo", 1)], Tags = { "x", "y", "z" },
        });
        var basket = copies.Meet();

        Assert.Equal(("milk", "y z"), (string.Join(' ', basket.Lines.Keys), string.Join(' ', basket.Tags.Order())));
        Assert.Equal(["Bern", "Oslo"], basket.Route.Select(stop => stop.City));
    }

    [Fact]
    public void Entry_WrittenByBothSitesUnderOneKey_MergesAlsoWhenTheOthersIsThereAlready()
    {
        var (account, read) = (Guid.NewGuid(), _baskets.Open(0));
        _baskets.Change(1, basket => (basket.Points[account], basket.Lines["tea"], basket.Route) = (3, Tea, [new("Rome", 1)]));
        _baskets.Deliver(0);

        _baskets.Write(
            0, read,
            new Basket { Points = { [account] = 5 }, Lines = { ["tea"] = Tea }, Route = [new("Rome", 2), new("Bern", 1)] });
        var basket = _baskets.Meet();

        Assert.Equal((8, 4), (basket.Points[account], basket.Lines["tea"].Quantity));
        Assert.Equal(["Rome", "Bern"], basket.Route.Select(stop => stop.City));
    }

    [Fact]
    public void Collection_BegunByBothSites_HasTheEntriesOfBoth()
    {
        var copies = new Copies<Optional>();
        var read = copies.Open(0);
        copies.Change(1, state => state.Names = new() { ["milk"] = 1 });
        copies.Deliver(0);

        copies.Write(0, read, new Optional { Names = new() { ["tea"] = 2 } });

        Assert.Equal(["milk", "tea"], copies.Meet().Names!.Keys.Order());
    }

    [Fact]
    public void Number_OfAnEntryRemovedSinceItWasRead_StaysRemovedAndIsInTheLedger()
    {
        var account = Guid.NewGuid();
        _baskets.Change(1, basket => basket.Points[account] = 100);
        _baskets.Meet();
        var read = _baskets.Open(0);
        _baskets.Change(1, basket => basket.Points.Remove(account));
        _baskets.Deliver(0);

        _baskets.Write(0, read, new Basket { Points = { [account] = 101 } });

        Assert.Empty(_baskets.Meet().Points);
        Assert.Equal("101", Assert.Single(_baskets.Conflicts).Other.Value);
    }

    [Fact]
    public void Entry_RemovedAfterTheOtherSiteHasWrittenToIt_IsGoneAndInTheLedger()
    {
        var account = Guid.NewGuid();
        _baskets.Change(1, basket => (basket.Points[account], basket.Lines["tea"], basket.Lines["milk"]) = (3, Tea, Tea));
        _baskets.Meet();
        var read = _baskets.Open(0);
        _baskets.Change(1, basket => (basket.Points[account], basket.Lines["tea"]) = (8, Tea with { Price = 5 }));
        _baskets.Deliver(0);

        _baskets.Write(0, read, new Basket());
        var basket = _baskets.Meet();

        Assert.Equal((0, 0), (basket.Points.Count, basket.Lines.Count));
        Assert.Equal(["lines/tea", $"points/{account}"], _baskets.Conflicts.Select(conflict => string.Join('/', conflict.Keys)));
    }

    private sealed class Optional
    {
        public Dictionary<string, int>? Names { get; set; }
    }
}
