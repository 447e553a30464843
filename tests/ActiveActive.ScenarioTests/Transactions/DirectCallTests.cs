using System.Collections.Concurrent;
using ActiveActive.Arbitration;
using ActiveActive.Tests.Strong;
using Orleans.CodeGeneration;
using Orleans.Runtime;
using static ActiveActive.Tests.Transactions.Bank;

namespace ActiveActive.Tests.Transactions;

/// <summary>The calls of a transaction go straight to the other site, and the application cannot tell.</summary>
public sealed class DirectCallTests
{
    [Fact]
    public async Task Transfer_AllOfWhichTheOtherSiteOwns_ActivatesNothingHere()
    {
        await using var bank = await StartAsync();
        var (a, b) = (bank.Sites.A, bank.Sites.B);
        var (ann, bob) = (bank.KeyAt(b), bank.KeyAt(b));
        await bank.KnownAsync();
        await Account(b, ann).Add(10);

        Assert.Equal(3, await TransferAsync(a, ann, bob, 7, bank.IdAt(b)));

        Assert.Equal((3, 7), await BalancesAsync(a, ann, bob));
        var silo = a.Services.GetRequiredService<ILocalSiloDetails>().SiloAddress;
        var here = await a.Grains.GetGrain<IManagementGrain>(0).GetDetailedGrainStatistics(types: null, [silo]);
        Assert.DoesNotContain(here, found => found.GrainId.Key.ToString() == ann || found.GrainId.Key.ToString() == bob);
    }

    [Fact]
    public async Task OutgoingFilter_OfTheApplication_SeesTheCallAndItsEndAndMayRefuseIt()
    {
        await using var bank = await StartAsync();
        var (a, ann) = (bank.Sites.A, bank.KeyAt(bank.Sites.B));
        await bank.KnownAsync();
        var seen = new ConcurrentQueue<string>();
        bank.Outgoing = async call =>
        {
            var isWatched = call.TargetId.Key.ToString() == ann && call.MethodName is "Add" or "Get";
            if (isWatched && call.MethodName == "Add" && call.Request.GetArgument(0) is 13L) throw new ConflictException("unlucky.");
            await call.Invoke();
            if (isWatched) seen.Enqueue($"{call.MethodName} {call.Result}");
        };

        await TransactionsOf(a).RunAsync(
            async () =>
            {
                await Account(a, ann).Add(5);
                return await Account(a, ann).Get();
            },
            cancellationToken: TestContext.Current.CancellationToken);
        await Assert.ThrowsAsync<ConflictException>(() => Account(a, ann).Add(13));

        Assert.Equal(["Add ", "Get 5"], seen);
        Assert.Equal(5, await Account(a, ann).Get());
    }

    [Theory]
    [InlineData("test.strong-account", InvokeMethodOptions.OneWay)]
    [InlineData("test.local-account", InvokeMethodOptions.None)]
    public async Task Call_OneWayOrOfAnOrdinaryGrain_GoesTheUsualWay(string type, InvokeMethodOptions options)
    {
        await using var bank = await StartAsync();
        await bank.KnownAsync();
        var grain = (GrainReference)bank.Sites.A.Grains.GetGrain<IAccount>(GrainId.Create(type, bank.KeyAt(bank.Sites.B, type)));

        Assert.Null(await bank.Sites.A.Services.GetRequiredService<DirectCalls>().TryCallAsync(grain, request: null!, options));
    }

    [Fact]
    public async Task Transfer_WhileTheLinkIsCut_IsNotAppliedAndSaysSo()
    {
        await using var bank = await StartAsync();
        var (a, b) = (bank.Sites.A, bank.Sites.B);
        var (ann, bob, id) = (bank.KeyAt(a), bank.KeyAt(b), bank.IdAt(a));
        await Account(a, ann).Add(10);
        await bank.KnownAsync();
        bank.Sites.Cut();

        var refusal = await Assert.ThrowsAnyAsync<ActiveActiveException>(() => TransferAsync(a, bob, ann, 0, id));

        Assert.Equal(CallOutcome.NotApplied, refusal.Outcome);
        bank.Sites.Heal();
        Assert.Equal(3, await Retry.UntilOwnedAsync(() => TransferAsync(a, ann, bob, 7, bank.IdAt(a))));
    }
}
