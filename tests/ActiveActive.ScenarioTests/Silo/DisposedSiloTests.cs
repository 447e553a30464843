using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using ActiveActive.Silo;
using ActiveActive.Testing;
using Microsoft.AspNetCore.Builder;

namespace ActiveActive.Tests.Silo;

/// <summary>An application's tests build hundreds of silos in one process.</summary>
public sealed class DisposedSiloTests
{
    private readonly ConcurrentQueue<WeakReference> _silos = new();

    [Fact]
    public async Task Application_ThatIsDropped_IsNotKeptByTheProcess()
    {
        Drop();

        await UntilCollectedAsync();
    }

    [Fact]
    public async Task Sites_ThatHaveServed_AreNotKeptByTheProcess()
    {
        await Task.Run(async () =>
        {
            await using var sites = await TwoSites.StartAsync(Watch);
            await sites.B.Grains.GetGrain<IVotes>("tea").Cast(OperationId.Parse("ann"));
            await sites.SettledAsync();
            await sites.A.StopAsync();
        });

        await UntilCollectedAsync();
    }

    [Theory]
    [InlineData(ServiceLifecycleStage.RuntimeGrainServices)]
    [InlineData(ServiceLifecycleStage.Active)]
    public async Task Sites_ThatFailedToStart_AreNotKeptByTheProcess(int stage)
    {
        await Task.Run(async () =>
        {
            await Assert.ThrowsAsync<InvalidDataException>(() => TwoSites.StartAsync(silo =>
            {
                Watch(silo);
                silo.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(new FailsAt(stage));
            }));
        });

        await UntilCollectedAsync();
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void Drop()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        _silos.Enqueue(new(builder.AddActiveActiveSilo(Watch)));
    }

    /// <summary>Its services hold the settings, and those hold what the site has in memory.</summary>
    private void Watch(ISiloBuilder silo)
    {
        var closure = silo.Services.Single(service => service.ServiceType == typeof(SiloSettings)).ImplementationFactory!.Target!;
        _silos.Enqueue(new(closure.GetType().GetFields().Select(held => held.GetValue(closure)).OfType<SiloSettings>().Single()));
    }

    private Task UntilCollectedAsync()
    {
        Assert.Equal(2, _silos.Count);
        return Until.HoldsAsync("the silos to be collected", () =>
        {
            GC.Collect();
            return Task.FromResult(_silos.Any(silo => silo.IsAlive) ? "one is reachable" : null);
        });
    }

    private sealed class FailsAt(int stage) : ILifecycleParticipant<ISiloLifecycle>
    {
        public void Participate(ISiloLifecycle lifecycle) =>
            lifecycle.Subscribe(nameof(FailsAt), stage, _ => throw new InvalidDataException());
    }
}
