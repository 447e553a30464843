using ActiveActive.Arbitration;
using ActiveActive.Conformance;
using ActiveActive.Tests.Habits;
using ActiveActive.Tests.Outbox;
using ActiveActive.Tests.Sharing;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime.Placement;

namespace ActiveActive.Tests.Placement;

/// <summary>Adds to <see cref="ScriptedSites"/>: site a has two silos, and its group moves between them only when told.</summary>
public sealed class GuestSites : IAsyncLifetime
{
    internal ScriptedSites Sites { get; private set; } = null!;

    internal Action<ISiloBuilder>? Configure { get; init; }

    /// <summary>The number of the silo that holds the group.</summary>
    internal int Holder { get; private set; }

    internal int Guest => 1 - Holder;

    /// <summary>Calls from the other site.</summary>
    internal IGrainFactory Grains => Sites.B.Grains;

    internal static async Task<GuestSites> StartAsync(Action<ISiloBuilder>? configure = null)
    {
        var sites = new GuestSites { Configure = configure };
        await sites.InitializeAsync();
        return sites;
    }

    public async ValueTask InitializeAsync()
    {
        Sites = await ScriptedSites.StartSharedAsync(silo =>
        {
            ScriptedSites.WithoutRebalancing(silo).AddLedgers().UseTransactions().AddMemoryGrainStorage(Paged.Provider);
            Configure?.Invoke(silo);
        });
        await Sites.A.AddSiloAsync();
        foreach (var silo in (int[])[0, 1])
            await Until.TrueAsync("each silo to know the others", () =>
            {
                var engine = RuntimeOf(silo).Engine;
                return engine.Read(own => own.Machine.OtherSilos(own.Now).Count()) == 2 && Get<DeployedClasses>(silo).InSite.Length == 2;
            });
    }

    public ValueTask DisposeAsync() => Sites.DisposeAsync();

    internal T Get<T>(int silo)
        where T : notnull => Sites.A.ServicesOf(silo).GetRequiredService<T>();

    internal StrongStateRuntime RuntimeOf(int silo) => Get<StrongStateRuntime>(silo);

    internal SiloAddress AddressOf(int silo) => Get<ILocalSiloDetails>(silo).SiloAddress;

    /// <summary>Has Orleans activate in a silo what a call reaches.</summary>
    internal async Task<T> InAsync<T>(int silo, Func<Task<T>> call)
    {
        RequestContext.Set(IPlacementDirector.PlacementHintKey, AddressOf(silo));
        return await call();
    }

    internal async Task<TGrain> ActivateAsync<TGrain>(int silo, Script<TGrain> script)
        where TGrain : Scripted
    {
        TGrain grain = null!;
        await InAsync(silo, () => script.ReadAsync(g => grain = g));
        Assert.Equal(AddressOf(silo), grain.GrainContext.Address.SiloAddress);
        return grain;
    }

    /// <summary>Hands the group to the other silo of site a.</summary>
    internal async Task SwapAsync()
    {
        await Get<IGrainFactory>(Holder).GetGrain<IStrongGroupGrain>(0).HandOverAsync(Sites.A.Id).WaitAsync(LastResort.Limit);
        Holder = Guest;
        await Until.TrueAsync("the other silo to serve", () => RuntimeOf(Holder).Find(new(0)) is { IsServedHere: true });
    }
}
