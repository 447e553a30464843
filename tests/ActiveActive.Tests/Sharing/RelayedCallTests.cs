using ActiveActive.Arbitration;
using ActiveActive.Tests.Habits;

namespace ActiveActive.Tests.Sharing;

/// <summary>S14: a call that passes a relay in the site that does not own the grain works as within one cluster.</summary>
public sealed class RelayedCallTests(SharedSites shared) : IClassFixture<SharedSites>
{
    private readonly ScriptedSites _sites = shared.Sites;
    private readonly string _key = ScriptedSites.NewKey();

    [Fact]
    public async Task GenericGrain_SeveralTypeArguments_EachIsReached()
    {
        await SwapAsync(7);
        await SwapAsync("seven");
        await SwapAsync<List<Pebble[]>>([[new(7)]]);
    }

    [Fact]
    public void GenericGrain_ArgumentIsInternalToAnotherAssembly_HasARelay() =>
        Assert.IsAssignableFrom<IDrawer<List<DeclaredState>>>(StrongRelay.Of(typeof(Drawer<List<DeclaredState>>)));

    [Fact]
    public async Task Call_IsNotAnswered_TimesOutAsInOrleans()
    {
        await SwapAsync(7);

        await Assert.ThrowsAsync<TimeoutException>(() => _sites.B.Grains.GetGrain<IDrawer<int>>(_key).JamAsync());
    }

    private async Task SwapAsync<T>(T value)
    {
        Assert.Equal(default, await _sites.B.Grains.GetGrain<IDrawer<T>>(_key).SwapAsync(value));
        Assert.Equal(value, await _sites.A.Grains.GetGrain<IDrawer<T>>(_key).SwapAsync(default));
    }
}

[GenerateSerializer, Alias("test.sharing.Pebble")]
internal sealed record Pebble([property: Id(0)] int Grams);

[Alias("test.sharing.IDrawer`1")]
public interface IDrawer<T> : IGrainWithStringKey
{
    [Alias("Swap")]
    Task<T?> SwapAsync(T? value);

    [Alias("Jam"), ResponseTimeout("00:00:00.050")]
    Task JamAsync();
}

[GrainType("test.sharing.Drawer`1")]
public sealed class Drawer<T> : Grain, IDrawer<T>
{
    private T? _value;

    public Task JamAsync() => new TaskCompletionSource().Task;

    public Task<T?> SwapAsync(T? value)
    {
        (_value, value) = (value, _value);
        return Task.FromResult(value);
    }
}
