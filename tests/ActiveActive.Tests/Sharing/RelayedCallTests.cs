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

    private async Task SwapAsync<T>(T value)
    {
        using var source = new GrainCancellationTokenSource();
        Assert.Equal(default, await _sites.B.Grains.GetGrain<IDrawer<T>>(_key).SwapAsync(value, source.Token));
        Assert.Equal(value, await _sites.A.Grains.GetGrain<IDrawer<T>>(_key).SwapAsync(default, source.Token));
    }
}

[GenerateSerializer, Alias("test.sharing.Pebble")]
internal sealed record Pebble([property: Id(0)] int Grams);

[Alias("test.sharing.IDrawer`1")]
public interface IDrawer<T> : IGrainWithStringKey
{
    /// <summary>A call with such a token always passes the relay, as a client's does.</summary>
    [Alias("Swap")]
    Task<T?> SwapAsync(T? value, GrainCancellationToken token);
}

[GrainType("test.sharing.Drawer`1")]
public sealed class Drawer<T> : Grain, IDrawer<T>
{
    private T? _value;

    public Task<T?> SwapAsync(T? value, GrainCancellationToken token)
    {
        (_value, value) = (value, _value);
        return Task.FromResult(value);
    }
}
