using ActiveActive.Arbitration;
using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;
using StoreFault = ActiveActive.Arbitration.StoreFault;

namespace ActiveActive.Tests.FarSites;

/// <summary>S22: wherever the follower is stopped, a promotion serves exactly the states of a cut that the city has named.</summary>
public sealed class FollowerTests
{
    private const int Groups = 3;
    private static readonly SiteId Far = SiteId.Parse("c");

    private readonly ArbiterPair _arbiters = new(new VolatileArbiter(), new VolatileArbiter());
    private readonly VolatileStrongStore _store = new(Far);
    private int _terms;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private VolatileArbiter FarArbiter => (VolatileArbiter)_arbiters.Far;

    [Fact]
    public async Task Promotion_AfterAnyFaultsOfFollowersAndOfItself_ServesACutOfTheCity()
    {
        var promoted = 0;
        for (var seed = 1; seed <= 400; seed++) promoted += await new FollowerTests().RunAsync(seed) ? 1 : 0;

        Assert.InRange(promoted, 200, 400);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Follower_OnceFaultsEnd_CatchesUp(int seed)
    {
        var (random, city) = await CreateAsync(seed);
        await FollowWithFaultsAsync(random, city, rounds: 30);
        city.Work(200);
        (city.IsBusy, city.Failures) = (false, 0);
        InjectFaults(random, 0);

        var term = await BeginAsync(city);
        Assert.True(await term.FollowAsync(Stop) || await term.FollowAsync(Stop));

        Assert.Equal(city.States, await ServedAsync(await PromoteAsync()));
    }

    [Fact]
    public async Task Follower_Deposed_RecordsNoCut()
    {
        var (_, city) = await CreateAsync(1);
        city.IsBusy = false;
        var first = await BeginAsync(city);
        await first.FollowAsync(Stop);
        await BeginAsync(city);
        var kept = city.States;
        city.Work(20);

        await Assert.ThrowsAnyAsync<ActiveActiveException>(async () => _ = await first.FollowAsync(Stop) || await first.FollowAsync(Stop));

        Assert.Equal(kept, await ServedAsync(await PromoteAsync()));
    }

    [Fact]
    public async Task Promotion_StoreHasLostItsData_IsRefusedAndChangesNothing()
    {
        var (_, city) = await CreateAsync(1);
        city.IsBusy = false;
        await (await BeginAsync(city)).FollowAsync(Stop);
        _store.LoseData();

        var refusal = await Assert.ThrowsAsync<ConflictException>(PromoteAsync);

        Assert.Contains("restore a backup", refusal.Message);
        Assert.Equal(0, (await new FarRecords(FarArbiter).ReadAsync(Stop)).Authority.Generation);
    }

    [Fact]
    public async Task Follower_BeforeTheCityHasRecordedItsAffinityRule_DoesNotBegin()
    {
        var (_, city) = await CreateAsync(1);
        var rule = await _arbiters.City.RequireEntryAsync(OwnershipKeys.Affinity, Stop);
        await _arbiters.City.CommitAsync(ArbiterTransaction.Empty.Delete(rule.Key, rule.Revision), Stop);

        await Assert.ThrowsAsync<ConflictException>(() => BeginAsync(city));
    }

    /// <returns>False if no follower has recorded a cut.</returns>
    private async Task<bool> RunAsync(int seed)
    {
        var (random, city) = await CreateAsync(seed);
        await FollowWithFaultsAsync(random, city, rounds: random.Next(1, 25));
        for (var attempt = 0; ; attempt++)
        {
            InjectFaults(random, attempt < 3 ? 0.05 : 0);
            try
            {
                if ((await new FarRecords(FarArbiter).ReadAsync(Stop)).Cut is not { Groups.Count: > 0 }) return false;
                var cut = await PromoteAsync();
                InjectFaults(random, 0);
                FarArbiter.ApplyStraying();
                var named = city.Cuts.GetValueOrDefault(ModelCity.NameOf(cut.Groups.Select(group => (group.Place, group.Term))));
                Assert.Equal($"seed {seed}: {named}", $"seed {seed}: {await ServedAsync(cut)}");
                return true;
            }
            catch (ActiveActiveException error) when (attempt < 3 && error.Message.Contains("injected", StringComparison.Ordinal))
            {
                // The operator runs it again.
            }
        }
    }

    private async Task<(Random, ModelCity)> CreateAsync(int seed)
    {
        var groups = OwnershipOperations.Create(
            Enumerable.Range(0, Groups).Select(group => new GroupId(group)), [new(SiteId.Parse("a"), "city")], _ => SiteId.Parse("a"));
        await _arbiters.City.CommitAsync(groups.Put(OwnershipKeys.FormatTwo, ArbiterRevision.Absent, "{}"u8.ToArray()), Stop);
        await _arbiters.City.PutOnceAsync(OwnershipKeys.Affinity, RecordedAffinity.Encode(AffinityRule.None), Stop);
        var city = new ModelCity(Groups, new Random(-seed));
        city.Work(seed % 3 * 60);
        return (new Random(seed), city);
    }

    private async Task FollowWithFaultsAsync(Random random, ModelCity city, int rounds)
    {
        // The last follower but one may wake up.
        FollowerTerm?[] terms = [null, null];
        for (; rounds > 0; rounds--)
        {
            city.Work(random.Next(4) == 0 ? 60 : 5);
            city.Failures = random.Next(3) == 0 ? 0.1 : 0;
            InjectFaults(random, random.Next(2) == 0 ? 0.03 : 0);
            if (random.Next(10) == 0) (terms[0], terms[1]) = (terms[1], terms[0]);
            if (random.Next(5) == 0) FarArbiter.ApplyStraying();
            try
            {
                var term = terms[0] ??= await BeginAsync(city);
                if (!await term.FollowAsync(Stop)) await term.FollowAsync(Stop);
                await term.TidyAsync(1, TimeSpan.FromDays(1));
            }
            catch (CityUnavailableException)
            {
                // The term goes on.
            }
            catch (ActiveActiveException)
            {
                terms[0] = null;
            }
        }
    }

    /// <summary>Each group has a source of chance of its own, since groups are written concurrently.</summary>
    private void InjectFaults(Random random, double share)
    {
        Random[] chance = [.. Enumerable.Range(0, Groups + 1).Select(_ => new Random(random.Next()))];
        _store.OnRequest = (group, _) => Hits(group.Value) ? (StoreFault)chance[group.Value].Next(1, 3) : StoreFault.None;
        _store.OnCellRequest = (group, _) =>
        {
            if (Hits(group.Value)) throw new StoreException(CallOutcome.NotApplied, "injected");
        };
        FarArbiter.OnCall = _ => Hits(Groups) ? (ArbiterFault)chance[Groups].Next(1, 5) : ArbiterFault.None;

        bool Hits(int source) => chance[source].NextDouble() < share;
    }

    private async Task<FollowerTerm> BeginAsync(ModelCity city) => await FollowerTerm.BeginAsync(
        new(Far, "c-1", Groups, _arbiters, _store, city, TimeProvider.System), await new FarRecords(FarArbiter).ReadAsync(Stop),
        $"follower {++_terms}", Stop);

    private Task<FarCut> PromoteAsync() =>
        new FarPromotion(FarArbiter, Far, TimeSpan.Zero, TimeProvider.System).RunAsync(_store, "kim", "test", _ => { }, Stop);

    /// <summary>What the first holder after a promotion finds: the cells, and the whole log on top.</summary>
    private async Task<string> ServedAsync(FarCut cut)
    {
        var records = new SiteChanges([.. (await FarArbiter.ListAsync(OwnershipKeys.Root, Stop)).Entries]).Groups.ToArray();
        var groups = new List<IEnumerable<(string, ReadOnlyMemory<byte>)>>();
        foreach (var (number, record) in records.Index())
        {
            Assert.Equal([new InSyncMember(Far, cut.Incarnation)], record.InSync);
            var (group, holder) = (new GroupId(number), new FarStore(_store, new(cut.Incarnation, record.Epoch.Next, "holder"), Stop));
            var log = await holder.FenceAsync(group);
            var cells = await Task.WhenAll(_store.Cells(group).Select(name => holder.ReadAsync(group, name)));
            groups.Add([.. cells.Select(cell => (cell.Name, cell.State)),
                .. log.Entries.Select(entry => CommitBody.Decode(entry.Body)).Select(body => (body.Cell, body.State))]);
        }

        return ModelCity.Describe(groups);
    }
}
