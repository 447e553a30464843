using ActiveActive.Store;

namespace ActiveActive.Tests.Merging;

/// <summary>How state merges when older and newer versions of its class run side by side.</summary>
public sealed class ClassVersionTests
{
    [Fact]
    public void Member_OfNewerCodeAlone_StaysWhenOlderCodeChangesNothing()
    {
        var copies = new Copies<OldProfile>();
        copies.Change<NewProfile>(0, profile => profile with { Phone = "1" });

        copies.Change(0, profile => profile);
        copies.Change(0, profile => profile with { Name = "Ann" });
        copies.Change(0, profile => profile with { Name = null });

        Assert.Equal("1", copies.ReadAs<NewProfile>(0).Phone);
    }

    [Fact]
    public void Item_WrittenByAnOlderClass_CanBeRemoved()
    {
        var copies = new Copies<HashSet<NewItem>>();
        copies.Change<HashSet<OldItem>>(0, items => [new(1), new(2)]);

        copies.Change(0, items => items.Remove(new NewItem(1, 0)));

        Assert.Equal([new NewItem(2, 0)], copies.Meet());
    }

    [Fact]
    public void Class_OfANewerVersion_IsMergedByAnOlderOneAndKept()
    {
        var copies = new Copies<OldProfile>();
        copies.Change<NewProfile>(0, profile => profile with { Name = "Ann", Phone = "1", Home = new("Main 1", "2") });
        copies.Deliver(1);

        copies.Change(1, profile => profile with { Name = "Bob", Home = new("Side 2") });
        copies.Change<NewProfile>(0, profile => profile with { Phone = "3" });
        copies.Meet();

        Assert.Equal(new NewProfile { Name = "Bob", Phone = "3", Home = new("Side 2", "2") }, copies.ReadAs<NewProfile>(1));
    }

    [Fact]
    public void Member_OfAnotherType_IsRefusedByName()
    {
        var copies = new Copies<OldProfile>();
        copies.Change(0, profile => profile with { Name = "Ann", Home = new("Main 1") });

        Assert.Contains(
            "home", Assert.Throws<StateUnreadableException>(() => copies.ReadAs<Reshaped>(0)).Message, StringComparison.Ordinal);
        var refusal = Assert.Throws<StateUnreadableException>(() => copies.ReadAs<Retyped>(0));
        Assert.Contains("name", refusal.Message, StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public void Parts_ThatOlderCodeCannotHold_StayWhenItWritesAnotherMember()
    {
        var copies = new Copies<Order<NewPrice, NewItem, List<string>>>();
        copies.Change(0, order => order with { Price = new(5, "EUR"), Items = [new(1, 1), new(1, 2)], Tags = ["a", "a"] });

        copies.Change<Order<OldPrice, OldItem, HashSet<string>>>(0, order => order with { Note = "x" });

        var order = copies.Meet();
        Assert.Equal(("x", "EUR", 2, 2), (order.Note, order.Price.Currency, order.Items.Count, order.Tags!.Count));
    }

    private readonly record struct OldPrice(int Amount);

    private readonly record struct NewPrice(int Amount, string Currency);

    private sealed record Order<TPrice, TItem, TTags> where TPrice : struct where TTags : class
    {
        public string? Note { get; init; }

        public TPrice Price { get; init; }

        public HashSet<TItem> Items { get; init; } = [];

        public TTags? Tags { get; init; }
    }

    private sealed record OldItem(int Id);

    private sealed record NewItem(int Id, int Size);

    private sealed record OldProfile
    {
        public string? Name { get; init; }

        public OldHome? Home { get; init; }
    }

    private sealed record OldHome(string Street);

    private sealed record NewProfile
    {
        public string? Name { get; init; }

        public string? Phone { get; init; }

        public NewHome? Home { get; init; }
    }

    private sealed record NewHome(string Street, string Door);

    private sealed record Reshaped
    {
        public int Home { get; init; }
    }

    private sealed record Retyped
    {
        public int Name { get; init; }
    }
}
