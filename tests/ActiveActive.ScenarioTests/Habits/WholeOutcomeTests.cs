using ActiveActive.Replication;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Transactions;

namespace ActiveActive.Tests.Habits;

/// <summary>S5: the outcome that a call reports is true of all of it, in any kind of grain.</summary>
public sealed class WholeOutcomeTests(ScriptedSites sites) : IClassFixture<ScriptedSites>
{
    private readonly string _key = ScriptedSites.NewKey();

    [Fact]
    public async Task OrdinaryGrain_ACallOfItsOwnIsRefused_SaysUnknown() =>
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => sites.A.Grains.Script<Bare>(_key).DoAsync(RefusedCallAsync));

    [Fact]
    public async Task Grain_CatchesTheRefusalAndThrowsItsOwn_IsBelievedUnlessItHasWritten()
    {
        static async Task VouchAsync(Merging grain, bool writes)
        {
            if (writes) await grain.Sheet.ChangeAsync(now => { now.Lines.Add("written"); });
            throw new SiteUnavailableException((await Record.ExceptionAsync(() => RefusedCallAsync(grain)))!.Message);
        }

        var grain = sites.A.Grains.Script<Merging>(_key);

        await Assert.ThrowsAsync<SiteUnavailableException>(() => grain.DoAsync(g => VouchAsync(g, writes: false)));
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => grain.DoAsync(g => VouchAsync(g, writes: true)));
    }

    /// <summary>What it has waited for may have been a payment.</summary>
    [Theory]
    [InlineData(false, typeof(OverloadedException))]
    [InlineData(true, typeof(OutcomeUnknownException))]
    public async Task OwnWrite_IsRefused_IsNotAppliedOnlyIfTheMethodWaitedForNothingBefore(bool waits, Type told)
    {
        static Sheet Refuse(Sheet _) => throw new OverloadedException("as asked for", TimeSpan.Zero);

        await Assert.ThrowsAsync(told, () => sites.A.Grains.Script<Owned>(_key).DoAsync(async g =>
        {
            if (waits) await Task.Yield();
            await g.Sheet.ChangeAsync(Refuse);
        }));
    }

    [Theory]
    [InlineData(false, CallOutcome.NotApplied)]
    [InlineData(true, CallOutcome.Unknown)]
    public async Task Conflict_OfALaterStep_KeepsItsTypeAndTellsTheWholeOutcome(bool hasWritten, CallOutcome outcome)
    {
        var conflict = await Assert.ThrowsAsync<ConflictException>(() => sites.B.Grains.Script<Bare>(_key).DoAsync(async g =>
        {
            if (hasWritten) await g.Other<Owned>().AskAsync(other => other.IncrementAsync());
            await g.Other<Owned>("-2").DoAsync(_ => throw new ConflictException("not enough."));
        }));

        Assert.Equal((outcome, "not enough."), (conflict.Outcome, conflict.Message));
    }

    [Fact]
    public async Task Transaction_CommittedThroughOrleansClient_CountsAsAWrite() =>
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => sites.B.Grains.Script<Bare>(_key).DoAsync(async g =>
        {
            await g.Services.GetRequiredService<ITransactionClient>().RunTransaction(
                TransactionOption.Create, () => g.Other<Owned>().TransactAsync(other => other.IncrementAsync()));
            throw new SiteUnavailableException("as asked for");
        }));

    /// <summary>S10: it would wait for its own lock, and run again.</summary>
    [Fact]
    public async Task Transaction_MakesAnOrdinaryWriteToAStateItHasLocked_IsRefusedByName()
    {
        var grain = sites.B.Grains.Script<Owned>(_key);

        var refusal = await Assert.ThrowsAsync<TransactionRefusedException>(
            () => sites.B.Services.GetRequiredService<IStrongTransactions>().RunAsync(
                async () => await grain.TransactAsync(g => g.IncrementAsync()) + await grain.AskAsync(g => g.IncrementAsync())));

        Assert.Equal(TransactionRefusal.CannotTakePart, refusal.Reason);
        Assert.Equal("0", await grain.ReadAsync(g => g.Sheet.Value.Count));
    }

    [Fact]
    public async Task OwnerIsLost_TransactionsAreTransientAndCallsNameNoRedirect()
    {
        await using var own = await ScriptedSites.StartAsync();
        var (grain, bare) = (own.B.Grains.Script<Owned>(_key), own.B.Grains.Script<Bare>(_key));
        await own.A.KillAsync();

        await Assert.ThrowsAsync<OwnerUnreachableException>(() => grain.AskAsync(g => g.IncrementAsync()));
        await Assert.ThrowsAsync<OrleansTransactionTransientFailureException>(() => grain.TransactAsync(g => g.IncrementAsync()));
        await Assert.ThrowsAsync<OrleansTransactionTransientFailureException>(
            () => bare.TransactAsync(g => g.Other<Owned>().TransactAsync(other => other.IncrementAsync())));
    }

    /// <summary>S9: the period is a year, so only a retry can bring the second tick.</summary>
    [Theory]
    [InlineData(nameof(TransactionRefusedException))]
    [InlineData(nameof(OrleansTransactionTransientFailureException))]
    [InlineData(nameof(TimeoutException))]
    public async Task Tick_IsInterrupted_IsRetried(string by)
    {
        await using var own = await ScriptedSites.StartAsync();
        var ticks = 0;
        Scripted.Ticks[_key] = g => Interlocked.Increment(ref ticks) > 1 ? Task.CompletedTask : by switch
        {
            nameof(TimeoutException) => g.Other<Bare>().DoAsync(_ => throw new TimeoutException()),
            nameof(TransactionRefusedException) => throw new TransactionRefusedException(TransactionRefusal.Interrupted, "as asked for"),
            _ => throw new OrleansTransactionTransientFailureException("id", "as asked for"),
        };

        await own.A.Grains.Script<Owned>(_key).DoAsync(
            g => g.Services.GetRequiredService<IStrongReminders>().RegisterAsync(g, "yearly", TimeSpan.Zero, TimeSpan.FromDays(365)));

        await Until.TrueAsync("the second tick", () =>
        {
            own.A.Clock.Skew += TimeSpan.FromSeconds(10);
            return Volatile.Read(ref ticks) == 2;
        });
    }

    private static Task RefusedCallAsync(Scripted grain) =>
        grain.Other<Bare>("-2").DoAsync(_ => throw new OwnerUnreachableException("as asked for"));
}
