using System.Linq.Expressions;
using System.Text.Json.Serialization;
using ActiveActive.Silo.Views;
using ActiveActive.Store;
using ActiveActive.Testing;

namespace ActiveActive.Tests.Views;

/// <summary>Views in memory, and what no view does.</summary>
public sealed class ViewTests : ViewConformance
{
    [Fact]
    public void Conditions_ThatSqlWouldAnswerDifferently_AreRefusedByName()
    {
        (string Why, Expression<Func<Parcel, bool>> Condition)[] refused =
        [
            ("computed", p => p.IsHeavy), ("comparer", p => p.Names.Contains("ann")), ("with a value", p => p.Seed == p.Floor),
            ("as it is", p => (int)p.Price == 1), ("as it is", p => p.Serial > 1e18), ("as it is", p => p.Seed + 1 == 2),
            ("an order", p => p.Day > DayOfWeek.Monday), ("only the item", p => p.Lines.Any(_ => p.IsPaid)),
            ("a ParcelLine", p => p.Gift == new ParcelLine("tea", 1)), ("it knows Any", p => p.Label!.Contains("ea")),
            ("it knows Any", p => p.Tags.Contains("a", StringComparer.OrdinalIgnoreCase)), ("six comparisons", p => p.IsPaid ^ true),
        ];

        Assert.All(refused, one => Assert.Contains(
            one.Why, Assert.Throws<InvalidRequestException>(() => new ConditionReader(new(new())).Read(one.Condition)).Message,
            StringComparison.Ordinal));
    }

    [Fact]
    public void Condition_WithAGuardInEachBranch_StopsAtTheGuards()
    {
        List<int>? none = null;
        Expression<Func<Parcel, bool>> never = p => ((p.IsPaid && none != null) || (p.Seed > 1 && none != null)) && p.Seed == none.Count;
        Expression<Func<Parcel, bool>> always = p => ((p.IsPaid || none == null) && (p.Seed > 1 || none == null)) || p.Seed == none!.Count;

        Assert.Equal(new ViewFilter.Always(false), new ConditionReader(new(new())).Read(never));
        Assert.Equal(new ViewFilter.Always(true), new ConditionReader(new(new())).Read(always));
    }

    [Fact]
    public void Views_OfOneNameOrOfAnUnfitOne_AreRefusedByName()
    {
        DeclaredView[] views =
        [
            .. DeclaredView.In([typeof(StrongParcelGrain)]), new(typeof(StrongParcel), typeof(PlainParcelGrain), ""),
            new(typeof(Unfit), typeof(PlainParcelGrain), ""),
        ];

        Assert.Contains("each have a state", views[0].ProblemAmong(views, new()), StringComparison.Ordinal);
        Assert.Contains("its name must", views[2].ProblemAmong(views, new()), StringComparison.Ordinal);
    }

    [Fact]
    public void Marks_OfAnotherIncarnationOrBehindAPreparedState_AreNotReached()
    {
        var (marks, head, then) = (new LogMarks(), new GroupHead(0, "a0", Shown: 7, Last: 7, false), DateTimeOffset.UnixEpoch);
        for (var second = 0; second < 100; second++) marks.Add(then.AddSeconds(second), [head with { Last = 7 + second }]);

        Assert.Null(marks.Reach([head with { Shown = 6 }], []));
        Assert.Null(marks.Reach([head with { Life = "a1" }], []));
        Assert.Null(marks.Reach([head], [(0, 7)]));
        Assert.Equal(then, marks.Reach([head with { Shown = 9 }], [(0, 8)]));
        Assert.Equal(then.AddSeconds(99), marks.Reach([head with { Shown = 200 }], []));
    }

    [Fact]
    public void Marks_BehindManyThatAreNeverReached_AreReachedWhileWritesGoOn()
    {
        var (marks, then, reached) = (new LogMarks(), DateTimeOffset.UnixEpoch, default(DateTimeOffset?));
        for (var round = 0; round <= 200; round++)
        {
            GroupHead[] heads = [new(0, round < 100 ? "a0" : "a1", Shown: round < 100 ? -1 : round - 6, Last: round, false)];
            marks.Add(then.AddSeconds(round), heads);
            reached = marks.Reach(heads, []);
        }

        Assert.Equal(then.AddSeconds(194), reached);
    }

    [Fact]
    public void Shape_OfTwoClassesWithOneName_TellsTheirMembersApart()
    {
        var json = new ViewJson(new());

        Assert.Empty(json.ShapeOf(typeof(Unfit.ParcelLine)).Intersect(json.ShapeOf(typeof(ParcelLine))));
    }

    [Fact]
    public void Conditions_OnMembersWithTheirOwnIdeaOfEquality_AreRefused()
    {
        Expression<Func<Unfit, bool>>[] conditions =
            [u => u.Sorted.Contains("a"), u => u.Pet!.Names.Contains("a"), u => (int)u.Size == 257, u => u.Odd == null];

        Assert.All(conditions, condition => Assert.Throws<InvalidRequestException>(() => new ConditionReader(new(new())).Read(condition)));
    }

    [Fact]
    public void Row_WithDerivedClassesAndUnions_NamesEachKind()
    {
        var json = new ViewJson(new());
        var kinds = new Kinds([new Cash(), new Voucher()], [new Prize(new Cash()), TimeSpan.FromMinutes(1), default], new Cat(), new Van());

        Assert.Equal(
            """{"payments":[{"$type":"Cash"},{"$type":"Voucher"}],"prizes":[{"$type":"Payment","value":{"$type":"Cash"}},"""
            + """{"$type":"TimeSpan","value":60},{}],"pet":{"names":[],"$type":"cat"},"car":{"$type":"Van"}}""",
            json.Render(kinds, typeof(Kinds))!.ToJsonString());
        Assert.Equal("{}", json.Render(new Car(), typeof(Car))!.ToJsonString());
        Assert.Null(new DeclaredView(typeof(Kinds), typeof(PlainParcelGrain), "").ProblemAmong([], new()));
    }

    [Fact]
    public void Shape_OfAClassThatMayBeDerivedFrom_SaysThatItsRowsNameKinds()
    {
        var shape = new ViewJson(new()).ShapeOf(typeof(Kinds)).ToArray();

        Assert.Contains($"{typeof(Car)} names derived classes", shape);
        Assert.Contains($"{typeof(Pet)}.$type = cat: {typeof(Cat)}", shape);
    }

    protected override Task LoseWritesAsync(TestSite site) => Task.Run(site.LoseStore);

    [StateView("x; drop")]
    private sealed record Unfit(SortedSet<string> Sorted, Pet? Pet, Size Size, Odd? Odd)
    {
        public sealed record ParcelLine(string Sku);
    }

    private enum Size : byte
    {
        Small = 1,
    }

    [JsonDerivedType(typeof(Cat), "cat")]
    private abstract class Pet
    {
        public HashSet<string> Names { get; set; } = new(StringComparer.OrdinalIgnoreCase);
    }

    private sealed class Cat : Pet;

    [StateView("kinds")]
    private sealed record Kinds(Payment[] Payments, Prize[] Prizes, Pet Pet, Car Car);

    private closed record Payment;

    private sealed record Cash : Payment;

    private sealed record Voucher : Payment;

    private union Prize(Payment, TimeSpan);

    private record Car;

    private sealed record Van : Car;

    /// <summary>Equals null.</summary>
    private sealed class Odd
    {
        public static bool operator ==(Odd? one, Odd? other) => true;

        public static bool operator !=(Odd? one, Odd? other) => false;

        public override bool Equals(object? obj) => true;

        public override int GetHashCode() => 0;
    }
}
