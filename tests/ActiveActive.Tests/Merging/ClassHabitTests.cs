using System.ComponentModel.DataAnnotations;
using System.Runtime.Serialization;
using System.Text.Json.Serialization;
using ActiveActive.Crdts;
using ActiveActive.Replication;
using ActiveActive.Store;

namespace ActiveActive.Tests.Merging;

/// <summary>G9 for classes with code of their own, and for collections that are not what their type says.</summary>
public sealed class ClassHabitTests
{
    private readonly Copies<Shelf> _shelves = new();

    [Fact]
    public void Set_OfObjectsWithoutEquality_KeepsTwinsAndMergesThemByMember()
    {
        _shelves.Change(0, shelf => shelf.Jars = [new(), new()]);
        _shelves.Meet();

        _shelves.Change(0, shelf => shelf.Jars.First().Label = "jam");
        _shelves.Change(1, shelf => shelf.Jars.First().Grams = 5);

        Assert.Equal([("jam", 5), (null, 0)], _shelves.Meet().Jars.Select(jar => (jar.Label, jar.Grams)));
    }

    [Fact]
    public void Set_OfItemsWithAKey_MergesByIt()
    {
        _shelves.Change(0, shelf => shelf.Books.Add(new("Emma", 1, 0)));
        _shelves.Change(1, shelf => shelf.Books.Add(new("Emma", 0, 2)));

        Assert.Equal(new("Emma", 1, 2), Assert.Single(_shelves.Meet().Books));
    }

    [Fact]
    public void Interface_ThatBeginsWithASetOrASortedDictionary_StaysOne()
    {
        _shelves.Change(0, shelf => (shelf.Rows["m"], shelf.Rows["z"]) = (1, 2));
        _shelves.Change(0, shelf => shelf.Tags.Add("a"));
        _shelves.Change(1, shelf => shelf.Tags.Add("a"));
        _shelves.Meet();
        _shelves.Change(1, shelf => (shelf.Rows["a"], shelf.Rows["m"]) = (3, 4));
        _shelves.Change(1, shelf => shelf.Tags.Add("a"));

        Assert.Equal(("a", "a m z"), (Assert.Single(_shelves.Meet().Tags), string.Join(' ', _shelves.Read(0).Rows.Keys)));
        Assert.Throws<StateNotKeptException>(() => _shelves.Change(0, shelf => shelf.Tags = new List<string> { "a", "a" }));
    }

    [Fact]
    public void Setter_ThatRefusesTheMergedSum_LeavesTheStateReadable()
    {
        _shelves.Change(0, shelf => shelf.Stock = 3);
        _shelves.Meet();

        _shelves.Change(0, shelf => shelf.Stock -= 2);
        _shelves.Change(1, shelf => shelf.Stock -= 2);

        Assert.Equal(-1, _shelves.Meet().Stock);
    }

    [Fact]
    public void Setter_ThatCountsItsCalls_IsNotCountedByALoad()
    {
        _shelves.Change(0, shelf => shelf.Label = "one");
        _shelves.Meet();
        _shelves.Change(1, shelf => shelf.Label = "two");

        Assert.Equal(2, _shelves.Meet().Relabelled);
    }

    [Fact]
    public void List_LeftOutWhenEmpty_IsEmptiedAndNotRemoved()
    {
        _shelves.Change(0, shelf => shelf.Names.Add("ann"));
        _shelves.Meet();

        _shelves.Change(0, shelf => shelf.Names.Clear());
        _shelves.Change(1, shelf => shelf.Names.Add("bob"));

        Assert.Equal(["bob"], _shelves.Meet().Names);
    }

    [Theory, InlineData("bob"), InlineData(null)]
    public void Index_FilledByACallback_IsRebuiltAfterAMerge(string? added)
    {
        var shelves = new MergedClass(new StateCodec()).Of<Shelf>();
        _shelves.Change(0, shelf => shelf.Names.Add("ann"));
        var (held, basis) = shelves.Open(_shelves[0].Value);
        held.Waiting.Add("kept");

        _shelves.Change(0, shelf => shelf.Names = added is null ? [] : [.. shelf.Names, added]);
        shelves.Refresh(held, basis, _shelves[0].Value);

        Assert.Equal(added is null ? [] : ["ann", added], held.Index);
        Assert.Equal(["kept"], held.Waiting);
    }

    [Fact]
    public void SortedSet_OfItemsThatOnlyItsComparerOrders_IsRead()
    {
        _shelves.Change(0, shelf => shelf.Heavy.UnionWith([new() { Grams = 3 }, new() { Grams = 1 }]));
        _shelves.Change(1, shelf => shelf.Heavy.Add(new() { Grams = 2 }));

        Assert.Equal([1, 2, 3], _shelves.Meet().Heavy.Select(jar => jar.Grams));
    }

    [Fact]
    public void Object_ThatMergesAsAWhole_IsUpdatedInPlace()
    {
        var shelves = new MergedClass(new StateCodec()).Of<Shelf>();
        _shelves.Change(0, shelf => shelf.Lid = new Screwed());
        var (held, basis) = shelves.Open(_shelves[0].Value);
        var lid = (Screwed)held.Lid!;

        _shelves.Change(0, shelf => ((Screwed)shelf.Lid!).Turns = 2);
        shelves.Refresh(held, basis, _shelves[0].Value);

        Assert.Equal((true, 2), (ReferenceEquals(lid, held.Lid), lid.Turns));
    }

    /// <summary>The store looks into states of any type to find damage, and to collect what was emptied.</summary>
    [Fact]
    public void Context_OfFormat2_CanBeReadAlone()
    {
        _shelves.Change(0, shelf => shelf.Stock = 3);

        Assert.Equal(_shelves[0].Context.Count, CausalContext.Peek(_shelves[0].Encode()).Count);
    }

    private sealed class Shelf
    {
        private int _stock;

        public SortedSet<Jar> Heavy { get; } = new(new ByWeight());

        public Lid? Lid { get; set; }

        public int Relabelled { get; private set; }

        public string? Label
        {
            get;
            set => (field, Relabelled) = (value, Relabelled + 1);
        }

        public HashSet<Jar> Jars { get; set; } = [];

        public HashSet<Book> Books { get; } = [];

        public ICollection<string> Tags { get; set; } = new HashSet<string>();

        public IDictionary<string, int> Rows { get; } = new SortedDictionary<string, int>(StringComparer.Ordinal);

        public List<string> Names { get; set; } = [];

        [JsonIgnore]
        public List<string> Index { get; } = [];

        [JsonIgnore]
        public List<string> Waiting { get; } = [];

        [AddsUp]
        public int Stock
        {
            get => _stock;
            set => _stock = value >= 0 ? value : throw new ArgumentOutOfRangeException(nameof(value));
        }

        public bool ShouldSerializeNames() => Names.Count > 0;

        [OnDeserialized]
        private void Fill(StreamingContext context) => Index.AddRange(Names);
    }

    private sealed class ByWeight : IComparer<Jar>
    {
        public int Compare(Jar? x, Jar? y) => x!.Grams - y!.Grams;
    }

    private sealed class Jar
    {
        public string? Label { get; set; }

        public int Grams { get; set; }
    }

    [JsonDerivedType(typeof(Screwed), "screwed")]
    private class Lid;

    private sealed class Screwed : Lid
    {
        public int Turns { get; set; }
    }

    private sealed record Book([property: Key] string Title, int Row, int Place);
}
