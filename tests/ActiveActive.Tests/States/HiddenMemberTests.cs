using static ActiveActive.Tests.States.RoundTrip;

namespace ActiveActive.Tests.States;

/// <summary>G9: private, inherited and overridden members survive a write and a load.</summary>
public sealed class HiddenMemberTests
{
    [Fact]
    public void MembersWithoutAPublicSetter_AreKept()
    {
        var state = new Encapsulated { Field = 9 };
        state.Add(5);
        state.Add(7);

        var back = Through(state);

        Assert.Equal((2, 12, 12, 9, 5, "note"), (back.Count, back.Sum, back.Shown, back.Field, back.First, back.Note()));
        Assert.Equal([5, 7], back.All);
    }

    [Fact]
    public void MembersOfAnOrleansClass_WithAnId_AreKept()
    {
        var state = new Serializable();
        state.Add(5);

        Assert.Equal(5, Through(state).Total());
    }

    [Fact]
    public void PrivateMembersOfABaseClass_AreKeptBesideThoseOfTheSameName()
    {
        var state = new Derived();
        state.Set(1, 2);

        Assert.Equal((1, 2), Through(state).Get());
    }

    /// <summary>The base class has a place for the value too, which nothing uses.</summary>
    [Fact]
    public void OverriddenMember_IsWrittenOnce() => Assert.Equal("""{"name":"a"}""", Json(new Overriding { Name = "a" }));

    [Fact]
    public void MembersOfAGenericBaseClass_AreKept()
    {
        var state = new Listing();
        state.Add("a");

        Assert.Equal(["a"], Through(state).All);
        Assert.Equal("""{"all":["a"]}""", Json(state));
    }

    private sealed class Encapsulated
    {
        private readonly List<int> _all = [];
        private readonly object _gate = new();
        private string? _note;
        private int _sum;

        public int Field;

        public int Count { get; private set; }

        public int First { get; internal set; }

        public IReadOnlyList<int> All => _all;

        public int Sum
        {
            get { return _sum; }
        }

        public int Shown => Math.Max(0, _sum);

        private int Last { get; set; }

        public void Add(int value)
        {
            lock (_gate) _all.Add(value);
            if (Count++ == 0) First = value;
            (Last, _note) = (value, "note");
            _sum += value;
        }

        public string? Note() => Last == 7 ? _note : null;
    }

    [GenerateSerializer, Alias("test.Serializable")]
    internal sealed class Serializable
    {
        [Id(0)]
        private int _count;

        [NonSerialized]
        private int _cache;

        [Id(1)]
        private int Sum { get; set; }

        public void Add(int value) => (_count, _cache, Sum) = (_count + 1, 100, Sum + value);

        public int Total() => (_count * Sum) + _cache;
    }

    private abstract class Base
    {
        private int _value;

        public void SetBase(int value) => _value = value;

        public int GetBase() => _value;
    }

    private sealed class Derived : Base
    {
        private int _value;

        public void Set(int first, int second)
        {
            SetBase(first);
            _value = second;
        }

        public (int, int) Get() => (GetBase(), _value);
    }

    private class Overridden
    {
        public virtual string? Name { get; set; } = "base";
    }

    private sealed class Overriding : Overridden
    {
        public override string? Name { get; set; }
    }

    private abstract class Listing<T>
    {
        private readonly List<T> _all = [];

        public IReadOnlyList<T> All => _all;

        public void Add(T item) => _all.Add(item);
    }

    private sealed class Listing : Listing<string>;
}
