using ActiveActive.Silo;

namespace ActiveActive.Tests.Silo;

/// <summary>Site-local state is reported once, when the silo starts.</summary>
public sealed class SiteLocalStatesTests
{
    [Theory]
    [InlineData(typeof(InTheConstructor), "first second")]
    [InlineData(typeof(OfTheBaseClass), "Inherited")]
    [InlineData(typeof(OneMeant), "second")]
    [InlineData(typeof(AllMeant), "")]
    [InlineData(typeof(Meant), "")]
    [InlineData(typeof(None), "")]
    public void State_OfOrleansOwn_IsToldUnlessItIsMeant(Type grain, string expected) =>
        Assert.Equal(expected, string.Join(' ', SiteLocalStates.Find(grain).Select(found => found.State)));

    /// <summary>The shop's own, and those of tests, say what they mean.</summary>
    [Fact]
    public void Shop_KeepsNothingByMistake() =>
        Assert.Empty(typeof(global::Shop.Grains.ShopGrainsHosting).Assembly.GetTypes()
            .Where(t => t is { IsClass: true, IsAbstract: false } && typeof(IGrain).IsAssignableFrom(t)).SelectMany(SiteLocalStates.Find));

    private sealed class Inherited;

    private sealed class InTheConstructor(
        [PersistentState("first")] IPersistentState<Inherited> first,
        [PersistentState("second", "elsewhere")] IPersistentState<Inherited> second)
        : Grain
    {
        public (object, object) States => (first, second);
    }

    private sealed class OfTheBaseClass : Grain<Inherited>;

    private sealed class OneMeant(
        [SiteLocal, PersistentState("first")] IPersistentState<Inherited> first,
        [PersistentState("second")] IPersistentState<Inherited> second)
        : Grain
    {
        public (object, object) States => (first, second);
    }

    [SiteLocal]
    private sealed class AllMeant([PersistentState("first")] IPersistentState<Inherited> first) : Grain
    {
        public object State => first;
    }

    [SiteLocal]
    private sealed class Meant : Grain<Inherited>;

    private sealed class None(IGrainFactory grains) : Grain
    {
        public object Grains => grains;
    }
}
