using ActiveActive.Arbitration;
using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Tests.Habits;
using ActiveActive.Tests.Placement;
using ActiveActive.Tests.Sharing;

namespace ActiveActive.Tests.Locality;

/// <summary>S32.</summary>
public sealed class AffinityTests
{
    [Fact]
    public async Task LargeTenant_WithARuleInCode_RunsInEverySiloOfItsSite()
    {
        await using var sites = await GuestSites.StartAsync(silo => silo.Configure<StrongStateOptions>(o => o.Affinity = "prefix:/"));
        var (silos, grains) = (new HashSet<string>(), 0);

        await Until.AnswerAsync("the tenant's grains to run in two silos", async () =>
        {
            silos.Add(await sites.Get<IGrainFactory>(sites.Holder).Script<Declared>($"acme/{grains++}").AskAsync(async grain =>
                (await grain.IncrementAsync(), grain.GrainContext.Address.SiloAddress)));
            return silos.Count;
        }, count => count == 2);

        Assert.Equal([$"(1, {sites.AddressOf(0)})", $"(1, {sites.AddressOf(1)})"], silos);
    }

    [Fact]
    public async Task Silo_ThatHasStartedWithAnotherRule_GetsNothingFromAHolderAndEnds()
    {
        await using var sites = await SharedSites.StartAsync(("Strong:Groups", "2"), ("Strong:Affinity", "key"));
        var runtime = sites.A.Services.GetRequiredService<StrongStateRuntime>();
        var stranger = Enumerable.Range(0, 100).Select(key => GrainId.Create("cart", $"{key}")).First(id => runtime.GroupOf(id).Value == 1);
        await Until.TrueAsync("site a to serve", () => runtime.Find(new(0)) is { IsServedHere: true });
        var renewal = new Renewal(new(0), runtime.Find(new(0))!.Epoch, 1, HasLease: false)
        {
            Arriving = [new(stranger, ActivationId.NewId())],
        };

        Assert.Null(runtime.Guests.Renew(SiloAddress.New(System.Net.IPAddress.Loopback, 1, 1), [renewal])[0]);
        await Assert.ThrowsAsync<InvalidRequestException>(() => GroupRecordsGrain.Of(sites.A.Grains, new(0), 2).ReadAsync($"{stranger}|s"));

        var arbiter = sites.Sites.Sites.World.Arbiter;
        var rule = await arbiter.RequireEntryAsync(OwnershipKeys.Affinity, default);
        await arbiter.CommitAsync(ArbiterTransaction.Empty.Put(rule.Key, rule.Revision, "none"u8.ToArray()), default);
        await Until.TrueAsync("both silos to end", () => !sites.A.IsRunning && !sites.B.IsRunning);
    }
}
