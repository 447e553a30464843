using ActiveActive.Testing;
using ActiveActive.Traffic;
using Orleans.Configuration;
using Orleans.Transactions;
using static ActiveActive.Tests.Transactions.Bank;

namespace ActiveActive.Tests.Transactions;

/// <summary>S8, S10, S11: transactions over grains of both sites, while nothing breaks.</summary>
public sealed class TransactionTests(Bank bank) : IClassFixture<Bank>
{
    private TestSite A => bank.Sites.A;

    private TestSite B => bank.Sites.B;

    [Theory, InlineData("a"), InlineData("b")]
    public async Task Attribute_OverGrainsOfBothSites_ChangesBothOrNeither(string caller)
    {
        var (site, ann, bob) = (caller == "a" ? A : B, bank.KeyAt(A), bank.KeyAt(B));
        await Account(site, ann).Add(10);

        var id = await Account(site, ann).Pay(Account(site, bob), 7);
        var aborted = await Assert.ThrowsAsync<OrleansTransactionAbortedException>(() => Account(site, ann).Pay(Account(site, bob), 7));

        Assert.IsType<ConflictException>(aborted.InnerException);
        Assert.Equal((3, 7), await BalancesAsync(B, ann, bob));
        Assert.True(await TransactionsOf(A).SettleAsync(OperationId.Parse(id)));
        Assert.False(await TransactionsOf(A).SettleAsync(OperationId.Parse(aborted.TransactionId)));
    }

    [Fact]
    public async Task Named_RepeatedInTheOtherSite_TakesEffectOnceAndAnswersAsAtFirst()
    {
        var (ann, bob, id) = (bank.KeyAt(A), bank.KeyAt(B), bank.IdAt(B));
        await Account(A, ann).Add(10);

        Assert.Equal((false, 0), await TransactionsOf(A).SettleAsync<long>(id));
        Assert.Equal(3, await TransferAsync(A, ann, bob, 7, id));
        Assert.Equal(3, await TransferAsync(B, ann, bob, 7, id));

        await Assert.ThrowsAsync<ConflictException>(() => TransferAsync(B, ann, bob, 1, id));
        await Assert.ThrowsAsync<ConflictException>(() => TransactionsOf(B).SettleAsync<Balance>(id));
        Assert.Equal((true, 3), await TransactionsOf(B).SettleAsync<long>(id));
        Assert.Equal((3, 7), await BalancesAsync(A, ann, bob));
    }

    /// <summary>The retry finds too little because the first attempt took it. That must not be its result.</summary>
    [Fact]
    public async Task Named_RepeatedWhileTheFirstIsUnderWay_BothAnswerWithTheOneCommit()
    {
        var (ann, bob, id) = (bank.KeyAt(A), bank.KeyAt(B), bank.IdAt(A));
        await Account(A, ann).Add(10);
        var stop = bank.StopAt(nameof(IAccount.Add), ann);
        var repeat = TransferAsync(B, ann, bob, 7, id);
        await stop.Reached;

        Assert.Equal(3, await TransferAsync(A, ann, bob, 7, id));
        stop.GoOn();

        Assert.Equal(3, await repeat);
        Assert.Equal((3, 7), await BalancesAsync(A, ann, bob));
    }

    [Fact]
    public async Task Settle_WhileItIsUnderWay_EndsIt()
    {
        var (ann, bob, id) = (bank.KeyAt(A), bank.KeyAt(B), bank.IdAt(B));
        await Account(A, ann).Add(10);
        var stop = bank.StopAt("PrepareAsync", bob, isAfter: true);
        var transfer = TransferAsync(A, ann, bob, 7, id);
        await stop.Reached;

        Assert.Equal((false, 0), await TransactionsOf(B).FindAsync<long>(id));
        Assert.False(await TransactionsOf(B).SettleAsync(id));
        stop.GoOn();

        Assert.Equal(TransactionRefusal.Interrupted, (await Assert.ThrowsAsync<TransactionRefusedException>(() => transfer)).Reason);
        Assert.Equal((10, 0), await BalancesAsync(A, ann, bob));
        Assert.Equal(3, await TransferAsync(A, ann, bob, 7, id));
    }

    /// <summary>Locks do not end by time here, so only the rule for deadlocks can end it.</summary>
    [Fact]
    public async Task Deadlock_OfTwoSites_EndsAndBothCommit()
    {
        var (ann, bob) = (bank.KeyAt(A), bank.KeyAt(B));
        await Task.WhenAll(Account(A, ann).Add(10), Account(A, bob).Add(10));
        var stops = new[] { bank.StopAt(nameof(IAccount.Add), ann, isAfter: true), bank.StopAt(nameof(IAccount.Add), bob, isAfter: true) };
        var transfers = Task.WhenAll(TransferAsync(A, ann, bob, 1), TransferAsync(B, bob, ann, 5));
        await Task.WhenAll(stops.Select(stop => stop.Reached));

        Array.ForEach(stops, stop => stop.GoOn());
        await transfers;

        Assert.Equal((14, 6), await BalancesAsync(A, ann, bob));
    }

    [Fact]
    public async Task Transfers_OfManyAtOnce_KeepTheSumInEveryLook()
    {
        var (ann, bob) = (bank.KeyAt(A), bank.KeyAt(B));
        await Task.WhenAll(Account(A, ann).Add(1_000), Account(A, bob).Add(1_000));

        await Task.WhenAll(Enumerable.Range(0, 6).Select(caller => Task.Run(async () =>
        {
            var site = caller % 2 == 0 ? A : B;
            for (var i = 0; i < 10; i++)
            {
                await TransferAsync(site, ann, bob, 1 + caller);
                var (first, second) = await BalancesAsync(site, ann, bob);
                Assert.Equal(2_000, first + second);
            }
        })));

        Assert.Equal((790, 1_210), await BalancesAsync(A, ann, bob));
    }

    /// <summary>The commit is acknowledged before the state learns of it.</summary>
    [Fact]
    public async Task OrdinaryCalls_OfAPreparedState_SeeTheCommit()
    {
        var key = bank.KeyAt(B, "test.mixed");
        var mixed = A.Grains.GetGrain<IMixed>(key);
        var stop = bank.StopAt("FinishAsync", key);

        Assert.Equal((1, 1), await TransactionsOf(A).RunAsync(async () => (await mixed.Use("add"), await mixed.Use("read"))));
        await stop.Reached;

        Assert.Equal(1, await mixed.Peek());
        Assert.Equal(2, await mixed.Use("add"));
        stop.GoOn();
        await mixed.EndActivationAsync();
        Assert.Equal(2, await mixed.Peek());
    }

    /// <summary>
    /// A plain read does not see unprepared changes. If the read state were unlocked by then, a write to it could be ordered after the
    /// transaction, and a later read before it.
    /// </summary>
    [Fact]
    public async Task State_ThatWasOnlyRead_StaysLockedUntilTheOthersArePrepared()
    {
        var (read, written) = (bank.KeyAt(A, "test.mixed"), bank.KeyAt(B, "test.mixed"));
        var (release, prepare) = (bank.StopAt("ReleaseAsync", read), bank.StopAt("PrepareAsync", written, isAfter: true));
        var transaction = TransactionsOf(A).RunAsync(
            async () => await A.Grains.GetGrain<IMixed>(read).Use("read") + await A.Grains.GetGrain<IMixed>(written).Use("add"),
            bank.IdAt(A), TestContext.Current.CancellationToken);

        await prepare.Reached;
        var wasReleased = release.Token.IsCancellationRequested;
        release.GoOn();
        prepare.GoOn();

        Assert.Equal((false, 1), (wasReleased, await transaction));
    }

    [Fact]
    public async Task OrdinaryCall_ThatHasWrittenAndIsThenRefused_IsUnknown()
    {
        var (key, other) = (bank.KeyAt(A, "test.mixed"), bank.KeyAt(A, "test.mixed"));
        var mixed = A.Grains.GetGrain<IMixed>(key);
        var (between, prepare) = (bank.StopAt(nameof(IMixed.Peek), other), bank.StopAt("PrepareAsync", key, isAfter: true));
        var ordinary = mixed.AddAndPeek(A.Grains.GetGrain<IMixed>(other));
        await between.Reached;
        var transaction = TransactionsOf(A).RunAsync(() => mixed.Use("add"), cancellationToken: TestContext.Current.CancellationToken);
        await prepare.Reached;

        between.GoOn();
        var failure = await Record.ExceptionAsync(() => ordinary);
        prepare.GoOn();

        Assert.Equal(2, await transaction);
        Assert.IsType<OutcomeUnknownException>(failure);
        // The calls of a transaction that was aborted have applied nothing.
        await Assert.ThrowsAsync<TransactionRefusedException>(() => mixed.RunRefused(A.Grains.GetGrain<IMixed>(other)));
    }

    [Fact]
    public async Task Change_AfterItsTransactionHasEnded_IsRefusedAndNotSwallowed()
    {
        var mixed = A.Grains.GetGrain<IMixed>(bank.KeyAt(A, "test.mixed"));
        await mixed.AddLater();

        var refusal = await Assert.ThrowsAsync<OrleansBrokenTransactionLockException>(mixed.Later);

        Assert.Contains("has ended", Assert.IsType<TransactionRefusedException>(refusal.InnerException).Message, StringComparison.Ordinal);
        Assert.Equal(1, await mixed.Peek());
    }

    /// <summary>Together they are several times what a group takes at once.</summary>
    [Fact]
    public async Task States_LargeAndOfFewGroups_AreAllPrepared()
    {
        string[] many = [.. Enumerable.Range(0, MostStates).Select(_ => bank.KeyAt(A))];
        foreach (var key in many) await Account(A, key).Note(60_000);

        await TransactionsOf(A).RunAsync(
            async () =>
            {
                foreach (var key in many) await Account(A, key).Add(1);
                return 0;
            },
            bank.IdAt(A), TestContext.Current.CancellationToken);

        Assert.Equal((1, 1), await BalancesAsync(B, many[0], many[^1]));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Commit_WhoseCallBreaks_IsFoundOutAndTakesEffectOnce(bool isDecided)
    {
        var (ann, bob, id) = (bank.KeyAt(A), bank.KeyAt(B), bank.IdAt(B));
        await Account(A, ann).Add(10);
        var stop = bank.StopAt("CommitAsync", isAfter: isDecided);
        stop.Break();

        Assert.Equal(3, await TransferAsync(A, ann, bob, 7, id));

        await stop.Reached;
        Assert.Equal((3, 7), await BalancesAsync(A, ann, bob));
    }

    [Fact]
    public async Task Commit_WhoseCoordinatorStaysSilent_IsInDoubtAndCanBeAskedFor()
    {
        var ann = bank.KeyAt(A);
        bank.StopAt("CommitAsync", isAfter: true).Break();
        bank.StopAt("SettleAsync").Break();

        var doubt = await Assert.ThrowsAsync<OrleansTransactionInDoubtException>(() => Account(A, ann).Add(10));

        Assert.IsType<OutcomeUnknownException>(doubt.InnerException);
        Assert.True(await TransactionsOf(B).SettleAsync(OperationId.Parse(doubt.TransactionId)));
        Assert.Equal(10, await Account(B, ann).Get());
    }

    [Theory]
    [InlineData("replicated", "replicated state 'replicated' of test.mixed/")]
    [InlineData("replicated write", "replicated state 'replicated' of test.mixed/")]
    [InlineData("persistent", "IPersistentState 'persistent' of test.mixed/")]
    [InlineData("persistent write", "IPersistentState 'persistent' of test.mixed/")]
    [InlineData("value", "use ReadAsync")]
    [InlineData("add once", "Give the id to the whole transaction")]
    public async Task State_ThatCannotTakePart_IsRefusedByName(string how, string told)
    {
        var (ann, mixed) = (bank.KeyAt(A), A.Grains.GetGrain<IMixed>(bank.KeyAt(B, "test.mixed")));

        var refusal = await RefusedAsync(ann, () => mixed.Use(how));

        Assert.Equal(TransactionRefusal.CannotTakePart, refusal.Reason);
        Assert.Contains(told, refusal.Message, StringComparison.Ordinal);
        await mixed.Use(how); // outside a transaction it is as it was
    }

    [Fact]
    public async Task OrleansOwnState_AloneOrBesideStrongState_WorksOrIsRefused()
    {
        var (one, other) = (A.Grains.GetGrain<ILocalAccount>(bank.KeyAt(A)), A.Grains.GetGrain<ILocalAccount>(bank.KeyAt(A)));
        await one.Add(10);
        await one.Pay(other, 7);

        var refusal = await RefusedAsync(bank.KeyAt(B), () => one.Add(1));

        Assert.Contains("[TransactionalState(\"balance\")] of test.local-account/", refusal.Message, StringComparison.Ordinal);
        Assert.Equal((3, 7), (await one.Get(), await other.Get()));
    }

    [Fact]
    public async Task Committer_BesideStrongState_IsRefusedByName()
    {
        var refusal = await RefusedAsync(bank.KeyAt(A), A.Grains.GetGrain<ICommitting>(bank.KeyAt(A)).Ring);

        Assert.Contains("[TransactionCommitter(\"Till\")] of test.committing/", refusal.Message, StringComparison.Ordinal);
        Assert.False(A.Services.GetRequiredKeyedService<Till>(nameof(Till)).HasRung);
    }

    [Fact]
    public async Task Transaction_TooLarge_IsRefusedAndSaysWhichLimit()
    {
        string[] many = [.. Enumerable.Range(0, MostStates).Select(_ => bank.KeyAt(B))];

        var states = await RefusedAsync(bank.KeyAt(A), () => Task.WhenAll(many.Select(key => Account(A, key).Add(1))));
        var bytes = await RefusedAsync(bank.KeyAt(A), () => Account(A, many[0]).Note(5_000_000));

        Assert.Equal((TransactionRefusal.TooLarge, TransactionRefusal.TooLarge), (states.Reason, bytes.Reason));
        Assert.Contains("Strong:MaxTransactionStates", states.Message, StringComparison.Ordinal);
        Assert.Contains("Strong:MaxStateBytes", bytes.Message, StringComparison.Ordinal);
        Assert.Equal((0, 0), await BalancesAsync(B, many[0], many[^1]));
    }

    [Fact]
    public async Task Result_TooLargeToRemember_IsRefused()
    {
        var ann = bank.KeyAt(A);

        var refusal = await Assert.ThrowsAsync<TransactionRefusedException>(() => TransactionsOf(A).RunAsync(
            async () =>
            {
                await Account(A, ann).Add(1);
                return new string('x', 70_000);
            },
            bank.IdAt(B), TestContext.Current.CancellationToken));

        Assert.Equal(TransactionRefusal.TooLarge, refusal.Reason);
        Assert.Equal(0, await Account(A, ann).Get());
    }

    [Fact]
    public async Task Work_ThatSwallowsAFailureOrWritesWhereItMayOnlyRead_Aborts()
    {
        var ann = bank.KeyAt(B);

        await Assert.ThrowsAsync<OrleansReadOnlyViolatedException>(() => Account(A, ann).Cheat());
        await Assert.ThrowsAsync<ConflictException>(() => TransactionsOf(A).RunAsync(
            async () =>
            {
                await Account(A, ann).Add(1);
                await Account(A, ann).Add(-2).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                return 0;
            },
            cancellationToken: TestContext.Current.CancellationToken));

        Assert.Equal(0, await Account(A, ann).Get());
    }

    /// <summary>Its first calls go to the wrong site, and are redirected within the transaction.</summary>
    [Fact]
    public async Task TransactionClient_OfAnApplicationThatCallsBothSites_Commits()
    {
        var (ann, bob) = (bank.KeyAt(A), bank.KeyAt(B));
        var builder = WebApplication.CreateSlimBuilder(
        [
            "--urls=http://127.0.0.1:0", "--Gateway:Site=a", "--Clusters:a=", "--Clusters:b=", $"--Gateway:CallTimeout={LastResort.Limit}",
            $"--Gateway:AttemptTimeout={LastResort.Limit}", "--Gateway:ProbeTimeout=1m", "--Gateway:BusyLimit=1",
        ]);
        builder.Logging.ClearProviders();
        builder.Services.AddActiveActiveClient(builder.Configuration, (site, client) =>
        {
            var silo = (site == A.Id ? A : B).Services.GetRequiredService<ILocalSiloDetails>();
            client.Configure<ClusterOptions>(o => o.ClusterId = silo.ClusterId).UseStaticClustering(silo.GatewayAddress.Endpoint);
        });
        await using var app = builder.Build();
        await app.StartAsync(TestContext.Current.CancellationToken);
        var grains = app.Services.GetRequiredService<IMultiClusterClient>();
        foreach (var site in new[] { A, B })
            await grains.WaitForSiteAsync(site.Id, LastResort.Limit, TestContext.Current.CancellationToken);

        await app.Services.GetRequiredService<ITransactionClient>().RunTransaction(TransactionOption.Create, async () =>
        {
            await grains.GetGrain<IStrongAccount>(ann).Add(1);
            await grains.GetGrain<IStrongAccount>(bob).Add(2);
        });

        Assert.Equal((1, 2), await BalancesAsync(A, ann, bob));
    }

    /// <summary>Any other would take a grain type, such as <c>coordinator</c>, from the application.</summary>
    [Fact]
    public void GrainClasses_OfTheLibrary_HaveTypesOfItsOwn() => Assert.All(
        typeof(ActiveActive.Arbitration.Coordinator).Assembly.GetTypes().Where(type => type.IsClass && type.IsAssignableTo(typeof(IGrain)))
            .Where(type => !type.IsAssignableTo(typeof(GrainReference))),
        type => Assert.True(type.IsDefined(typeof(GrainTypeAttribute), inherit: false), $"{type} is a grain class without [GrainType]"));

    /// <summary>Changes an account first, which has to be undone.</summary>
    private async Task<TransactionRefusedException> RefusedAsync(string account, Func<Task> then)
    {
        var refusal = await Assert.ThrowsAsync<TransactionRefusedException>(() => TransactionsOf(A).RunAsync(async () =>
        {
            await Account(A, account).Add(1);
            await then();
            return 0;
        }));
        Assert.Equal((CallOutcome.NotApplied, 0), (refusal.Outcome, await Account(B, account).Get()));
        return refusal;
    }
}
