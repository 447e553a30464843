using ActiveActive.Replication;
using ActiveActive.Silo.Import;
using ActiveActive.Testing;
using ActiveActive.Tests.Strong;
using ActiveActive.Tests.Transactions;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;
using Orleans.Transactions;
using Orleans.Transactions.Abstractions;

namespace ActiveActive.Tests.Merging;

/// <summary>Grains start from the application's pre-migration data, whichever site has it and whichever is called.</summary>
public sealed class ImportTests
{
    private readonly Dictionary<SiteId, FormerStorage> _former = new() { [SiteId.Parse("a")] = new(), [SiteId.Parse("b")] = new() };

    private FormerStorage A => _former[SiteId.Parse("a")];

    private FormerStorage B => _former[SiteId.Parse("b")];

    [Theory, InlineData("a"), InlineData("b")]
    public async Task State_OfOneSite_IsThereInBoth(string asked)
    {
        await using var sites = await StartAsync();
        var id = sites.A.Grains.GetGrain<IMovedGrain>("ann").GetGrainId();
        A["Cart", id] = new Basket { Visits = 3, Lines = { ["tea"] = new Line("Green tea", 4.50m) { Quantity = 2 } } };
        A["Seats", sites.A.Grains.GetGrain<IMovedSeatsGrain>(id.Key.ToString()!).GetGrainId()] = new Seats { Free = 7 };
        var (first, other) = asked == "a" ? (sites.A, sites.B) : (sites.B, sites.A);

        Assert.Equal("3: tea 2", await first.Grains.GetGrain<IMovedGrain>("ann").Visit(0));
        Assert.Equal("5: tea 2", await first.Grains.GetGrain<IMovedGrain>("ann").Visit(2));
        Assert.Equal(6, await first.Grains.GetGrain<IMovedSeatsGrain>("ann").Take());
        await sites.SettledAsync(TestContext.Current.CancellationToken);

        Assert.Equal("5: tea 2", await other.Grains.GetGrain<IMovedGrain>("ann").Visit(0));
        Assert.Equal(5, await other.Grains.GetGrain<IMovedSeatsGrain>("ann").Take());
    }

    [Fact]
    public async Task States_OfBothSites_BecomeOne()
    {
        await using var sites = await StartAsync();
        var id = sites.A.Grains.GetGrain<IMovedGrain>("bob").GetGrainId();
        A["Cart", id] = new Basket { Visits = 3, Lines = { ["tea"] = new Line("Green tea", 4.50m) { Quantity = 2 } } };
        B["Cart", id] = new Basket
        {
            Visits = 3, Lines = { ["milk"] = new Line("Milk", 1) { Quantity = 1 }, ["tea"] = new Line("Green tea", 4.50m) { Quantity = 2 } }
        };

        var told = await Task.WhenAll(
            sites.A.Grains.GetGrain<IMovedGrain>("bob").Visit(1), sites.B.Grains.GetGrain<IMovedGrain>("bob").Visit(1));
        await sites.SettledAsync(TestContext.Current.CancellationToken);

        Assert.All(told, text => Assert.EndsWith(": milk 1, tea 2", text, StringComparison.Ordinal));
        Assert.Equal("5: milk 1, tea 2", await sites.A.Grains.GetGrain<IMovedGrain>("bob").Visit(0));
        Assert.Equal("5: milk 1, tea 2", await sites.B.Grains.GetGrain<IMovedGrain>("bob").Visit(0));
    }

    /// <summary>Some of them are owned by either site, and the other has their data.</summary>
    [Theory, InlineData("a"), InlineData("b")]
    public async Task Grains_OwnedInEitherSite_AreAllImportedFromOne(string asked)
    {
        await using var sites = await StartAsync();
        var (site, other) = asked == "a" ? (sites.A, B) : (sites.B, A);
        string[] keys = [.. Enumerable.Range(0, 40).Select(n => $"seat {n}")];
        foreach (var key in keys) other["Seats", site.Grains.GetGrain<IMovedSeatsGrain>(key).GetGrainId()] = new Seats { Free = 7 };

        var result = await site.Services.GetRequiredService<ImportDesk>()
            .ImportAsync("moved-seats", keys, TestContext.Current.CancellationToken);

        Assert.Equal((40, 0, 0), (result.Taken, result.Empty, result.Failed.Count));
        Assert.Equal(6, await site.Grains.GetGrain<IMovedSeatsGrain>(keys[0]).Take());
    }

    [Fact]
    public async Task State_RemovedSince_DoesNotComeAgain()
    {
        await using var sites = await StartAsync();
        A["Cart", sites.A.Grains.GetGrain<IMovedGrain>("eve").GetGrainId()] =
            new Basket { Lines = { ["tea"] = new Line("Green tea", 4.50m) } };
        await sites.A.Grains.GetGrain<IMovedGrain>("eve").Clear();
        await sites.SettledAsync(TestContext.Current.CancellationToken);
        var reads = A.Reads + B.Reads;

        await sites.A.StopAsync();
        await sites.A.StartAsync();

        Assert.Equal("10: ", await sites.A.Grains.GetGrain<IMovedGrain>("eve").Visit(0));
        Assert.Equal(reads, A.Reads + B.Reads);
    }

    [Fact]
    public async Task Storage_DoesNotAnswer_NothingIsChangedAndTheNextCallTriesAgain()
    {
        await using var sites = await StartAsync();
        var id = sites.A.Grains.GetGrain<IMovedGrain>("joe").GetGrainId();
        A["Cart", id] = new Basket { Visits = 3 };
        A["Seats", sites.A.Grains.GetGrain<IMovedSeatsGrain>(id.Key.ToString()!).GetGrainId()] = new Seats { Free = 7 };
        A.Trouble = new InvalidOperationException("its disk is full");

        var cart = await Assert.ThrowsAnyAsync<ActiveActiveException>(() => sites.A.Grains.GetGrain<IMovedGrain>("joe").Visit(1));
        var seats = await Assert.ThrowsAnyAsync<ActiveActiveException>(() => sites.A.Grains.GetGrain<IMovedSeatsGrain>("joe").Take());
        A.Trouble = null;

        Assert.Equal((CallOutcome.NotApplied, CallOutcome.NotApplied), (cart.Outcome, seats.Outcome));
        Assert.Contains("'Cart'", cart.Message, StringComparison.Ordinal);
        Assert.Contains("its disk is full", seats.Message, StringComparison.Ordinal);
        Assert.Equal("4: ", await sites.A.Grains.GetGrain<IMovedGrain>("joe").Visit(1));
        Assert.Equal(6, await sites.A.Grains.GetGrain<IMovedSeatsGrain>("joe").Take());
    }

    [Fact]
    public async Task State_OfOrleansTransactions_IsWhatTheyCommittedUnlessOneIsInDoubt()
    {
        await using var sites = await StartAsync();
        var (ann, bob) = (sites.A.Grains.GetGrain<IMovedAccount>("ann"), sites.A.Grains.GetGrain<IMovedAccount>("bob"));
        B["balance", ann.GetGrainId()] =
            new TransactionalStateRecord<Balance> { CommittedState = new() { Value = 7 }, CommittedSequenceId = 2 };
        A["balance", bob.GetGrainId()] =
            new TransactionalStateRecord<Balance> { CommittedSequenceId = 2, PendingStates = [new() { SequenceId = 3 }] };

        Assert.Equal(7, await Retry.UntilOwnedAsync(ann.Get));
        var refusal = await Assert.ThrowsAnyAsync<Exception>(bob.Get);
        Assert.Contains("in the middle of a transaction", refusal.ToString(), StringComparison.Ordinal);
    }

    private Task<TwoSites> StartAsync() => TwoSites.StartAsync(
        silo => silo.Services.AddKeyedSingleton<IGrainStorage>(
            "former", (provider, _) => _former[provider.GetRequiredService<ISiteIdentity>().Site]),
        cancellationToken: TestContext.Current.CancellationToken);
}
