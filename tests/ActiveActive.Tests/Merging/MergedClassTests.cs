using System.ComponentModel.DataAnnotations;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActiveActive.Crdts;
using ActiveActive.Replication;
using ActiveActive.Store;

namespace ActiveActive.Tests.Merging;

/// <summary>How two sites merge concurrent changes to a state class.</summary>
public sealed class MergedClassTests
{
    private static readonly Line Tea = new("Green tea", 4.50m) { Quantity = 2 };

    private readonly Copies<Basket> _baskets = new();

    [Fact]
    public void State_NothingWritten_IsANewObject()
    {
        var basket = _baskets.Read(0);

        Assert.Equal((1.50m, 10, 0, null), (basket.Discount, basket.Visits, basket.Lines.Count, basket.Home));
    }

    [Fact]
    public void Members_OfEveryKind_AreReadAsTheyWereWritten()
    {
        var (owner, touched) = (Guid.NewGuid(), new DateTimeOffset(2026, 5, 4, 3, 2, 1, TimeSpan.FromHours(2)));

        _baskets.Change(0, basket =>
        {
            (basket.Note, basket.Owner, basket.Touched, basket.Level) = ("Zürich \"1\"", owner, touched, Level.Member);
            (basket.Discount, basket.Visits, basket.Place) = (2.00m, 8, (3, "A"));
            basket.Pay(7.10m);
            basket.Tags.UnionWith(["x", "y"]);
            basket.Lines["tea"] = Tea;
            basket.Points[owner] = 0;
            basket.Route.AddRange([new("Rome", 2), new("Bern", 1)]);
            basket.Home = new Address("Main 1", "Basel") { Names = { "Ann" } };
            basket.Log = ["one", "one"];
        });
        var basket = _baskets.Meet();

        Assert.Equal(("Zürich \"1\"", owner, touched, Level.Member), (basket.Note, basket.Owner, basket.Touched, basket.Level));
        Assert.Equal(("2.00", 8, (3, "A"), "7.10"), ($"{basket.Discount}", basket.Visits, basket.Place, $"{basket.Paid}"));
        Assert.Equal(["x", "y"], basket.Tags.Order());
        Assert.Equal(Tea, Assert.Single(basket.Lines).Value);
        Assert.Equal(0, basket.Points[owner]);
        Assert.Equal([new("Rome", 2), new("Bern", 1)], basket.Route);
        Assert.Equal(("Main 1", "Ann"), (basket.Home!.Street, Assert.Single(basket.Home.Names)));
        Assert.Equal(["one", "one"], basket.Log);
        Assert.Empty(_baskets.Conflicts);
    }

    [Fact]
    public void Changes_OfDifferentMembers_AreBothKept()
    {
        _baskets.Change(0, basket => basket.Home = new Address("Main 1", "Basel"));
        _baskets.Meet();

        _baskets.Change(0, basket => (basket.Note, basket.Home) = ("by a", basket.Home! with { Street = "Side 2" }));
        _baskets.Change(1, basket => (basket.Discount, basket.Home) = (3, basket.Home! with { City = "Bern" }));
        var basket = _baskets.Meet();

        Assert.Equal(("by a", 3), (basket.Note, basket.Discount));
        Assert.Equal(("Side 2", "Bern"), (basket.Home!.Street, basket.Home.City));
        Assert.Empty(_baskets.Conflicts);
    }

    [Fact]
    public void Changes_OfOneMember_KeepTheLaterOneAndTellTheOther()
    {
        _baskets.Change(0, basket => basket.Note = "by a");
        _baskets.Change(1, basket => basket.Note = "by b");

        Assert.Equal("by b", _baskets.Meet().Note);
        Assert.Equal(("\"by a\"", "note"), (_baskets.Conflicts[0].Other.Value, _baskets.Conflicts[0].Keys.Single()));
    }

    [Fact]
    public void Numbers_RaisedAlikeInBothSites_AreInTheLedgerUnlikeEqualTexts()
    {
        _baskets.Change(0, basket => basket.Note = "first");
        _baskets.Meet();

        foreach (var site in new[] { 0, 1 })
            _baskets.Change(site, basket =>
            {
                basket.Discount++;
                basket.Place = (basket.Place.Row + 1, "A");
                basket.Note = "room \"12\"";
            });

        Assert.Equal(2.50m, _baskets.Meet().Discount);
        Assert.Equal(["discount", "place"], _baskets.Conflicts.Select(conflict => conflict.Keys.Single()).Distinct().Order());
    }

    [Fact]
    public void Discarded_WrittenAgain_IsShown()
    {
        _baskets.Change(0, basket => basket.Lines["tea"] = Tea);
        _baskets.Meet();
        _baskets.Change(0, basket => basket.Lines["tea"] = basket.Lines["tea"] with { Wish = "by a" });
        _baskets.Change(1, basket => basket.Lines["tea"] = basket.Lines["tea"] with { Wish = "by b" });
        _baskets.Meet();
        var conflict = _baskets.Conflicts[0];

        var restored = _baskets[0].Mutate(
            new GrainLife(SiteId.Parse("a"), "i1", 1), (now, m) => ConflictReplay.Restore(now, m, conflict.Replay),
            new HlcTimestamp(100, 0));
        _baskets.Deliver(1, restored.Delta);

        Assert.Equal(["lines", "tea", "wish"], conflict.Keys);
        Assert.Equal(Tea with { Wish = "by a" }, _baskets.Read(1).Lines["tea"]);
    }

    [Fact]
    public void Numbers_ThatAddUp_LoseNoAddition()
    {
        _baskets.Change(0, basket => basket.Visits += 5);
        _baskets.Change(1, basket => basket.Visits -= 2);
        _baskets.Change(0, basket => basket.Pay(0.10m));
        _baskets.Change(1, basket => basket.Pay(0.25m));
        _baskets.Change(0, basket => basket.Lines["tea"] = Tea);
        _baskets.Change(1, basket => basket.Lines["tea"] = Tea);
        var basket = _baskets.Meet();

        Assert.Equal((13, 0.35m, 4), (basket.Visits, basket.Paid, basket.Lines["tea"].Quantity));
    }

    [Fact]
    public void Number_BeyondItsType_StaysAtTheEndOfIt()
    {
        _baskets.Change(0, basket => basket.Visits = int.MaxValue);
        _baskets.Change(1, basket => basket.Visits = int.MaxValue);

        Assert.Equal(int.MaxValue, _baskets.Meet().Visits);
    }

    [Fact]
    public void Entry_ChangedWhileTheOtherSiteRemovesIt_IsGoneAndCanBeRestoredWhole()
    {
        _baskets.Change(0, basket => basket.Lines["tea"] = Tea with { Wish = "hot" });
        _baskets.Change(0, basket => basket.Route = [new("Rome", 2), new("Bern", 1)]);
        _baskets.Meet();

        _baskets.Change(0, basket => basket.Lines.Remove("tea"));
        _baskets.Change(0, basket => basket.Route.RemoveAt(0));
        _baskets.Change(1, basket => basket.Lines["tea"] = basket.Lines["tea"] with { Price = 5 });
        _baskets.Change(1, basket => basket.Route[0] = new("Rome", 3));
        var basket = _baskets.Meet();
        Assert.Equal((0, "Bern"), (basket.Lines.Count, Assert.Single(basket.Route).City));
        Assert.Equal(["lines/tea", "route/Rome"], _baskets.Conflicts.Select(conflict => string.Join('/', conflict.Keys)));

        foreach (var conflict in _baskets.Conflicts.ToArray()) _baskets.Restore(0, conflict);
        basket = _baskets.Meet();

        Assert.Equal(Tea with { Price = 5, Wish = "hot" }, basket.Lines["tea"]);
        Assert.Equal([new("Rome", 3), new("Bern", 1)], basket.Route);
    }

    [Fact]
    public void Entry_ChangedInOneMemberInEachSite_HasBoth()
    {
        _baskets.Change(0, basket => basket.Lines["tea"] = Tea);
        _baskets.Meet();

        _baskets.Change(0, basket => basket.Lines["tea"] = basket.Lines["tea"] with { Price = 5 });
        _baskets.Change(1, basket => basket.Lines["tea"] = basket.Lines["tea"] with { Wish = "hot", Quantity = 3 });
        _baskets.Change(1, basket => basket.Lines["tea"] = basket.Lines["tea"] with { Quantity = 4 });

        Assert.Equal(new Line("Green tea", 5) { Wish = "hot", Quantity = 4 }, _baskets.Meet().Lines["tea"]);
        Assert.Empty(_baskets.Conflicts);
    }

    [Fact]
    public void Object_SetToNullWhileTheOtherSiteChangesIt_IsNullAndInTheLedger()
    {
        _baskets.Change(0, basket => basket.Home = new Address("Main 1", "Basel"));
        _baskets.Meet();

        _baskets.Change(1, basket => basket.Home = basket.Home! with { City = "Bern" });
        _baskets.Change(0, basket => basket.Home = null);
        Assert.Null(_baskets.Read(0).Home);

        Assert.Null(_baskets.Meet().Home);
        _baskets.Restore(1, Assert.Single(_baskets.Conflicts));
        Assert.Equal(("Main 1", "Bern"), (_baskets.Meet().Home!.Street, _baskets.Read(0).Home!.City));
    }

    [Fact]
    public void List_InsertedIntoAndMovedInBothSites_KeepsAnOrder()
    {
        _baskets.Change(0, basket => basket.Route = [new("Rome", 1), new("Bern", 1), new("Oslo", 1)]);
        _baskets.Meet();

        _baskets.Change(0, basket => basket.Route.Insert(1, new("Pisa", 1)));
        _baskets.Change(1, basket => basket.Route.Add(new("Bonn", 1)));
        _baskets.Change(1, basket => basket.Route = [.. basket.Route[1..], basket.Route[0]]);

        Assert.Equal(["Pisa", "Bern", "Oslo", "Bonn", "Rome"], _baskets.Meet().Route.Select(stop => stop.City));
    }

    [Fact]
    public void State_Cleared_IsGone()
    {
        _baskets.Change(0, basket => (basket.Note, basket.Lines["tea"]) = ("x", Tea));
        _baskets.Clear(0);

        Assert.True(_baskets[0].Value.IsEmpty);
    }

    [Fact]
    public void Numbers_TakenBackToTheirBeginning_KeepWhatTheOtherSiteAdds()
    {
        _baskets.Change(1, basket => basket.Pay(100));
        _baskets.Meet();

        _baskets.Change(0, basket => basket.Pay(-100));
        _baskets.Change(1, basket => basket.Pay(1));

        Assert.Equal(1, _baskets.Meet().Paid);
    }

    [Fact]
    public void Numbers_ClearedInBothSites_AreThoseOfANewObject()
    {
        _baskets.Change(1, basket => (basket.Visits, basket.Lines["tea"]) = (15, Tea));
        _baskets.Meet();

        _baskets.Clear(0);
        _baskets.Clear(1);

        Assert.Equal((10, 0), (_baskets.Meet().Visits, _baskets.Read(0).Lines.Count));
        Assert.True(_baskets[0].Value.IsEmpty);
    }

    [Fact]
    public void Object_ThatItsOwnerBeginsWith_KeepsItsOtherMembers()
    {
        var copies = new Copies<Page>();

        copies.Change(0, page => page.Settings.Size = 30);
        copies.Change(1, page => page.Settings.Theme = "light");
        copies.Change(1, page => page.Settings.Visits += 1);
        var settings = copies.Meet().Settings;

        Assert.Equal((30, "light", 11), (settings.Size, settings.Theme, settings.Visits));
        Assert.Empty(copies.Conflicts);
    }

    [Fact]
    public void Entries_ThatAreOneByTheirComparer_AreReadAndRemovedTogether()
    {
        var copies = new Copies<Index>();
        copies.Change(0, index => (index.Words["Tea"], index.Names) = (1, [.. index.Names, "Tea"]));
        copies.Change(1, index => (index.Words["tea"], index.Names) = (2, [.. index.Names, "tea"]));
        copies.Meet();
        Assert.Single(copies.Read(0).Words);

        copies.Change(0, index => index.Words.Remove("TEA"));
        copies.Change(0, index => index.Names.Remove("TEA"));

        Assert.Equal((0, 0), (copies.Meet().Words.Count, copies.Read(1).Names.Count));
    }

    [Fact]
    public void Collection_ThatWasNull_IsEmptyWhenItsLastEntryGoes()
    {
        _baskets.Change(0, basket => basket.Route = null!);
        _baskets.Meet();
        _baskets.Change(1, basket => basket.Route = [new("Rome", 1)]);
        Assert.Single(_baskets.Meet().Route);

        _baskets.Change(0, basket => basket.Route.Clear());

        Assert.Empty(_baskets.Meet().Route);
    }

    [Fact]
    public void Entry_ThatIsNull_IsNotWrittenWithAnother()
    {
        var copies = new Copies<Dictionary<string, string?>>();
        copies.Change(0, names => names["a"] = null);
        copies.Meet();

        copies.Change(1, names => names["a"] = "x");
        copies.Change(0, names => names["b"] = "y");

        Assert.Equal("x", copies.Meet()["a"]);
    }

    [Fact]
    public void Change_OfNothing_IsNoWrite() => Assert.True(_baskets.Change(0, basket => basket.Note = null).IsEmpty);

    [Fact]
    public void Change_OfOneEntry_SendsNoOther()
    {
        for (var i = 0; i < 50; i++) _baskets.Change(0, basket => basket.Lines[$"tea {i}"] = Tea);

        var delta = _baskets.Change(0, basket => basket.Lines["tea 7"] = Tea with { Quantity = 9 });

        Assert.Equal(["tea 7"], delta.Value.Parts.TryGet("lines", out var lines) ? lines.Parts.Keys : []);
    }

    [Fact]
    public void Dictionary_AsTheWholeState_Merges()
    {
        var copies = new Copies<Dictionary<string, Line>>();

        copies.Change(0, lines => lines["tea"] = Tea);
        copies.Change(1, lines => lines["milk"] = Tea);

        Assert.Equal(["milk", "tea"], copies.Meet().Keys.Order());
    }

    [Fact]
    public void Entries_WithoutAKeyOfTheirOwn_AreRefusedByName()
    {
        var twice = Assert.Throws<StateNotKeptException>(
            () => _baskets.Change(0, basket => basket.Route = [new("Rome", 1), new("Rome", 2)]));
        var without = Assert.Throws<StateNotKeptException>(() => _baskets.Change(0, basket => basket.Route = [new(null!, 1)]));

        Assert.Contains("'Rome'", twice.Message, StringComparison.Ordinal);
        Assert.Contains("'city'", without.Message, StringComparison.Ordinal);
        Assert.True(_baskets[0].IsEmpty);
    }

    private sealed class Page
    {
        public Settings Settings { get; set; } = new() { Theme = "dark", Size = 20, Visits = 10 };
    }

    private sealed class Settings
    {
        public string? Theme { get; set; }

        public int Size { get; set; }

        [AddsUp]
        public int Visits { get; set; }
    }

    private sealed class Index
    {
        public Dictionary<string, int> Words { get; set; } = new(StringComparer.OrdinalIgnoreCase);

        public HashSet<string> Names { get; set; } = new(StringComparer.OrdinalIgnoreCase);
    }
}
