using System.Reflection;
using ActiveActive.Arbitration;
using ActiveActive.Tests.Placement;
using Microsoft.Extensions.DependencyInjection;
using Orleans.CodeGeneration;
using Orleans.Concurrency;
using Orleans.Configuration;
using Orleans.Serialization.Invocation;

namespace ActiveActive.Tests.Strong;

/// <summary>S12: after a handover within a site, calls still go to the addresses that silos have cached.</summary>
public sealed class StaleAddressTests
{
    /// <summary>Many, since Orleans treats a grain's cached address differently in the silo that has its directory entry.</summary>
    private static readonly string[] Keys = [.. Enumerable.Range(0, 200).Select(key => $"{key}")];

    /// <summary>The request that Orleans has generated for <see cref="IStep.TellSiloAsync"/>.</summary>
    private static readonly Type TellSilo = typeof(IStep).Assembly.GetTypes().Single(type =>
        type.GetCustomAttributes<CompoundTypeAliasAttribute>()
            .Any(alias => alias.Components is [.., Type of, "TellSilo"] && of == typeof(IStep)));

    [Fact]
    public async Task Activation_CallsAnotherGrainThatHasMoved_Completes()
    {
        await using var sites = await GuestSites.StartAsync();
        var first = Misplace(sites, Step.Calling);
        Misplace(sites, Step.Called);

        var silo = await first.TellSiloAsync();

        Assert.Equal(sites.AddressOf(sites.Holder), silo);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Calls_FromTheHolderOrTheFormerOne_ReachTheGrains(bool isFromHolder)
    {
        await using var sites = await GuestSites.StartAsync();
        var caller = isFromHolder ? sites.Holder : sites.Guest;

        var silos = await Task.WhenAll(Keys.Select(key => Misplace(sites, key, caller).TellSiloAsync()));

        Assert.Equal(sites.AddressOf(sites.Holder), Assert.Single(silos.Distinct()));
    }

    [Fact]
    public async Task Redirect_OfARelayBesideTheHolder_ClearsTheCallersCache()
    {
        await using var sites = await GuestSites.StartAsync();

        var grains = await Task.WhenAll(Keys.Select(key => CallOnceAsync(sites, key)));

        // Orleans' lookup also reads the silo's own part of the directory, which has a relay until that has deactivated.
        await Until.TrueAsync("the holder to forget the relays", () => !grains.Any(one => IsCachedAtGuest(sites, sites.Holder, one)));
    }

    [Fact]
    public async Task Relay_ThatHasWithdrawn_LeavesItsOwnSilosCache()
    {
        await using var sites = await GuestSites.StartAsync();

        var grains = await Task.WhenAll(Keys.Select(key => CallOnceAsync(sites, key)));

        await Until.TrueAsync("the former holder to forget its relays", () => !grains.Any(one => IsCachedAtGuest(sites, sites.Guest, one)));
    }

    [Fact]
    public async Task OneWayCall_WhileAnotherGrainIsSlowToActivate_Arrives()
    {
        var steps = new Steps();
        // Either of Orleans' timeouts would end the wait too.
        var never = TimeSpan.FromHours(1);
        await using var sites = await GuestSites.StartAsync(silo => silo.Services.AddSingleton(steps)
            .PostConfigure<GrainCollectionOptions>(grains => grains.ActivationTimeout = never)
            .PostConfigure<SiloMessagingOptions>(calls => calls.ResponseTimeout = calls.SystemResponseTimeout = never));
        var (slow, other) = (Misplace(sites, Step.Slow), Misplace(sites, Step.Called));
        await slow.NotifyAsync();
        await steps.Activating.Task.WaitAsync(LastResort.Limit, TestContext.Current.CancellationToken);

        await other.NotifyAsync();

        Assert.Equal(Step.Called, await steps.Notified.Task.WaitAsync(LastResort.Limit, TestContext.Current.CancellationToken));
        steps.GoOn.SetResult();
    }

    /// <summary>
    /// The holder calls a stale address, and does not follow the redirect. A second attempt could meet the relay as it deactivates, and
    /// Orleans would then correct both caches by itself.
    /// </summary>
    private static async Task<GrainId> CallOnceAsync(GuestSites sites, string key)
    {
        var grain = (GrainReference)Misplace(sites, key);
        var orleans = sites.Sites.A.ServicesOf(sites.Holder).GetRequiredKeyedService<IGrainReferenceRuntime>(NotedCalls.Unfiltered);
        var request = (IInvokable)Activator.CreateInstance(TellSilo)!;
        await Assert.ThrowsAsync<NotOwnerException>(
            () => orleans.InvokeMethodAsync<SiloAddress>(grain, request, InvokeMethodOptions.None).AsTask());
        return grain.GrainId;
    }

    private static bool IsCachedAtGuest(GuestSites sites, int silo, GrainId grain) =>
        SiloInternals.LocatorsOf(sites.Sites.A.ServicesOf(silo))(grain.Type).TryLookupInCache(grain, out var cached)
        && sites.AddressOf(sites.Guest).Equals(cached.SiloAddress);

    /// <summary>A reference of a silo, by default the holder, which still has the grain's address beside the holder.</summary>
    private static IStep Misplace(GuestSites sites, string key, int? caller = null)
    {
        var silo = sites.Sites.A.ServicesOf(caller ?? sites.Holder);
        var grain = silo.GetRequiredService<IGrainFactory>().GetGrain<IStep>(key);
        SiloInternals.LocatorsOf(silo)(grain.GetGrainId().Type)
            .UpdateCache(grain.GetGrainId(), sites.AddressOf(sites.Guest));
        return grain;
    }

    [Alias("test.IStep")]
    public interface IStep : IGrainWithStringKey
    {
        [Alias("TellSilo")]
        Task<SiloAddress?> TellSiloAsync();

        [Alias("Notify"), OneWay]
        Task NotifyAsync();
    }

    public sealed class Steps
    {
        public TaskCompletionSource Activating { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource GoOn { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource<string> Notified { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    /// <summary>Its state makes it run only at its group's holder.</summary>
    [GrainType("test.step")]
    public sealed class Step : Grain, IStep
    {
        public const string Calling = "calling";
        public const string Called = "called";
        public const string Slow = "slow";

        public Step([StrongState("step")] IStrongState<Documentation.Readme.Show> state) => ArgumentNullException.ThrowIfNull(state);

        private Steps Steps => ServiceProvider.GetRequiredService<Steps>();

        public override async Task OnActivateAsync(CancellationToken cancellationToken)
        {
            if (this.GetPrimaryKeyString() == Calling) await GrainFactory.GetGrain<IStep>(Called).TellSiloAsync();
            if (this.GetPrimaryKeyString() != Slow) return;
            Steps.Activating.TrySetResult();
            await Steps.GoOn.Task.WaitAsync(cancellationToken);
        }

        public Task<SiloAddress?> TellSiloAsync() => Task.FromResult(GrainContext.Address.SiloAddress);

        public Task NotifyAsync()
        {
            Steps.Notified.TrySetResult(this.GetPrimaryKeyString());
            return Task.CompletedTask;
        }
    }
}
