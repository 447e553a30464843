using ActiveActive.Arbitration;
using ActiveActive.Tests.Habits;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Concurrency;
using Orleans.Configuration;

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
        Assert.IsAssignableFrom<IDrawer<List<DeclaredState>>>(
            StrongRelay.Of(typeof(Drawer<List<DeclaredState>>), new(new ServiceCollection())));

    [Fact]
    public async Task Call_IsNotAnswered_TimesOutAsInOrleans()
    {
        await SwapAsync(7);

        await Assert.ThrowsAsync<TimeoutException>(() => _sites.B.Grains.GetGrain<IDrawer<int>>(_key).JamAsync());
    }

    [Fact]
    public async Task Call_OutlastsItsCallersTimeout_IsNotCancelledInTheGrain()
    {
        var drawer = _sites.B.Grains.GetGrain<IDrawer<int>>(_key);
        await SwapAsync(7);

        await Assert.ThrowsAsync<TimeoutException>(() => drawer.HoldBrieflyAsync(7, CancellationToken.None));

        // A second timeout ends after that of the owner's site for the first call.
        await Assert.ThrowsAsync<TimeoutException>(drawer.JamAsync);
        Assert.Equal(7, await drawer.PeekAsync());
    }

    [Fact]
    public async Task Call_CancelledByAClient_IsCancelledInTheGrain()
    {
        var silo = _sites.B.Services.GetRequiredService<ILocalSiloDetails>();
        using var host = new HostBuilder().UseOrleansClient(client =>
            client.Configure<ClusterOptions>(o => o.ClusterId = silo.ClusterId).UseStaticClustering(silo.GatewayAddress.Endpoint)).Build();
        await host.StartAsync();
        using var patience = new CancellationTokenSource();
        var drawer = host.Services.GetRequiredService<IGrainFactory>().GetGrain<IDrawer<int>>(_key);
        var call = drawer.HoldAsync(7, patience.Token);
        await Until.AnswerAsync("the call to run", drawer.PeekAsync, held => held == 7);

        await patience.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        await Until.AnswerAsync("the grain to let go", drawer.PeekAsync, held => held == 0);
        await host.StopAsync();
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

    /// <summary>Has the value until the call is cancelled.</summary>
    [Alias("Hold"), ResponseTimeout("01:00:00")]
    Task HoldAsync(T value, CancellationToken cancellationToken);

    /// <summary>The same, for a caller that does not wait.</summary>
    [Alias("HoldBriefly"), ResponseTimeout("00:00:01")]
    Task HoldBrieflyAsync(T value, CancellationToken cancellationToken);

    [Alias("Peek"), AlwaysInterleave]
    Task<T?> PeekAsync();
}

[GrainType("test.sharing.Drawer`1")]
public sealed class Drawer<T> : Grain, IDrawer<T>
{
    private T? _value;

    public Task JamAsync() => new TaskCompletionSource().Task;

    public Task<T?> PeekAsync() => Task.FromResult(_value);

    public Task HoldBrieflyAsync(T value, CancellationToken cancellationToken) => HoldAsync(value, cancellationToken);

    public async Task HoldAsync(T value, CancellationToken cancellationToken)
    {
        _value = value;
        try
        {
            await JamAsync().WaitAsync(cancellationToken);
        }
        finally
        {
            _value = default;
        }
    }

    public Task<T?> SwapAsync(T? value)
    {
        (_value, value) = (value, _value);
        return Task.FromResult(value);
    }
}
