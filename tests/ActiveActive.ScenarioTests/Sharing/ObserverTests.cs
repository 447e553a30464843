using System.Collections.Concurrent;
using ActiveActive.Arbitration;
using ActiveActive.Tests.Habits;

namespace ActiveActive.Tests.Sharing;

/// <summary>S14: observers, and calls from the site that does not own the grain, behave as in one cluster.</summary>
public sealed class ObserverTests(SharedSites shared) : IClassFixture<SharedSites>
{
    private readonly ScriptedSites _sites = shared.Sites;
    private readonly string _key = ScriptedSites.NewKey();
    private readonly BulletinReader _reader = new();

    [Fact]
    public async Task Observer_NestedAndStored_HearsEachOwnerOnceAndCanLeave()
    {
        var (atA, atB) = (_sites.A.Grains.GetGrain<IBulletin>(_key), _sites.B.Grains.GetGrain<IBulletin>(_key));
        var reference = _sites.B.Grains.CreateObjectReference<IBulletinReader>(_reader);
        await atB.JoinAsync(new(reference));

        for (var round = 0; round < 3; round++)
        {
            if (round > 0) await _sites.HandOverAsync();
            await atA.PostAsync(round);
            Assert.Equal(round, await _reader.NextAsync());
            var returned = Assert.Single(await atA.SeatsAsync()).Reader;
            Assert.Equal("object", await returned.NameAsync());
            Assert.False(await atA.JoinAsync(new(returned)));
        }

        Assert.True(await atB.LeaveAsync(reference));
    }

    [Fact]
    public async Task Observer_TaggedByAnOlderSilo_EqualsThePlainOne()
    {
        var reference = _sites.B.Grains.CreateObjectReference<IBulletinReader>(_reader);

        var stored = _sites.A.Grains.GetGrain<IBulletinReader>(GrainId.Create("aa.other-site", $"b/{reference.GetGrainId()}"));

        Assert.Equal(reference, stored);
        Assert.Equal("object", await stored.NameAsync());
        Assert.False(_sites.A.Services.GetRequiredService<ObserverIds>().HasOlderSilos);
    }

    [Fact]
    public Task Observer_OfNoSite_FailsAsInOrleans() => Assert.ThrowsAsync<ClientNotAvailableException>(
        () => _sites.A.Grains.GetGrain<IBulletinReader>(GrainId.Parse("sys.client/gone+1")).NameAsync());

    [Fact]
    public async Task ObservingGrain_SiteLocalAndNested_IsCalledInItsSite()
    {
        var far = await _sites.OwnerAsync() == _sites.A ? _sites.B : _sites.A;
        var bulletin = far.Grains.GetGrain<IBulletin>(_key);
        var reader = far.Grains.Script<LocalReader>(_key).Grain.AsReference<IBulletinReader>();

        await bulletin.JoinAsync(new(reader));

        Assert.Equal([$"{far.Id}"], await bulletin.NamesAsync());
        Assert.Equal(reader, Assert.Single(await bulletin.SeatsAsync()).Reader);
        await _sites.HandOverAsync();
        Assert.Equal([$"{far.Id}"], await bulletin.NamesAsync());
    }

    /// <summary>With one silo a site: between two silos, Orleans itself reorders calls that are not awaited.</summary>
    [Fact]
    public async Task Calls_FromTheOtherSite_KeepTheirOrder()
    {
        await using var sites = await SharedSites.StartAsync();
        var bulletin = sites.B.Grains.GetGrain<IBulletin>(_key);
        await bulletin.JoinAsync(new(sites.B.Grains.CreateObjectReference<IBulletinReader>(_reader)));

        await Task.WhenAll(Enumerable.Range(0, 100).Select(bulletin.PostAsync));
        for (var number = 0; number < 100; number++) Assert.Equal(number, await _reader.NextAsync());
    }

    [Fact]
    public async Task Calls_FromTheOtherSite_KeepContextAndCancellationAndPassEachFilterOnce()
    {
        var seen = new ConcurrentQueue<string>();
        Task Note(string way, IGrainCallContext call)
        {
            if (call.MethodName is nameof(IBulletin.NamesAsync) or nameof(IBulletinReader.NameAsync)) seen.Enqueue(way);
            return call.Invoke();
        }

        await using var sites = await ScriptedSites.StartAsync(
            silo => ScriptedSites.WithoutRebalancing(silo).AddMemoryGrainStorage(Paged.Provider)
                .AddOutgoingGrainCallFilter(call => Note("out", call)).AddIncomingGrainCallFilter(call => Note("in", call)),
            silos: 2, ("Sharing:Default", "Strong"));
        var bulletin = sites.B.Grains.GetGrain<IBulletin>(_key);
        await bulletin.JoinAsync(new(sites.B.Grains.CreateObjectReference<IBulletinReader>(_reader)));

        await bulletin.PostAsync(1);
        Assert.Equal(1, await _reader.NextAsync());
        await bulletin.NamesAsync();
        Assert.Equal(["out", "in", "out", "in"], seen);

        RequestContext.Set("who", "ann");
        using var stop = new CancellationTokenSource();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () =>
        {
            await foreach (var who in bulletin.FollowAsync(stop.Token))
            {
                Assert.Equal("ann", who);
                await stop.CancelAsync();
            }
        });
        Assert.Equal(-1, await _reader.NextAsync());
    }

    [Fact]
    public async Task Call_ToATypeThatIsSiteLocalAtTheOwner_IsRefusedByName()
    {
        await using var sites = await ScriptedSites.StartAsync();
        await sites.B.StopAsync(TestContext.Current.CancellationToken);
        sites.B.Settings["Sharing:Default"] = "Strong";
        await sites.B.StartAsync(TestContext.Current.CancellationToken);
        if (await sites.OwnerAsync() != sites.A) await sites.HandOverAsync();

        var refusal = await Assert.ThrowsAsync<ConflictException>(() => sites.B.Grains.Script<InField>(_key).ReadAsync(g => ++g.Count));

        Assert.Contains("Sharing settings differ: grain type 'test.InField'", refusal.Message, StringComparison.Ordinal);
        Assert.Equal("0", await sites.A.Grains.Script<InField>(_key).ReadAsync(g => g.Count));
    }
}
