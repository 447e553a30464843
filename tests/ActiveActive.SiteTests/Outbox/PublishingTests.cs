using System.Collections.Concurrent;
using ActiveActive.Arbitration;
using ActiveActive.Tests.Habits;
using ActiveActive.Tests.Sharing;

namespace ActiveActive.Tests.Outbox;

/// <summary>S18 and S19 while both sites are well.</summary>
public sealed class PublishingTests(LedgerSites fixture) : IClassFixture<LedgerSites>
{
    private readonly ILedger _to = fixture.Sites.B.Grains.Ledger("changed");
    private readonly Script<Owned> _owned = fixture.Sites.A.Grains.Script<Owned>(ScriptedSites.NewKey());

    private IGrainFactory Grains => fixture.Sites.A.Grains;

    [Theory]
    [MemberData(nameof(Ledgers.Forms), MemberType = typeof(Ledgers))]
    public async Task Change_ThatThrows_LeavesNeitherStateNorEvent(string form)
    {
        var from = Grains.Ledger(form);

        await from.AddAsync("one", _to);
        await Assert.ThrowsAsync<ConflictException>(() => from.AddAsync("refused", _to));
        await from.AddAsync("two", _to);

        Assert.Equal(["one two", "one two"], [await from.ReadAsync(), await _to.UpToAsync("two")]);
    }

    [Theory]
    [MemberData(nameof(Ledgers.Forms), MemberType = typeof(Ledgers))]
    public async Task Handler_ThrowsBeforeAndThenAfterItsWrite_AppliesTheEventOnce(string form)
    {
        var (from, to, seen) = (Grains.Ledger("changed"), Grains.Ledger(form), new ConcurrentQueue<OutboxDelivery>());
        Ledgers.Handlers[to.GetGrainId()] = async (line, delivery, add) =>
        {
            seen.Enqueue(delivery);
            await add(seen.Count == 1 ? "refused" : line);
            if (seen.Count == 2) await add("again");
        };

        await from.AddAsync("one", to);
        await from.AddAsync("two", to);

        Assert.Equal("one two", await to.UpToAsync("two"));
        Assert.Equal([2, 1], seen.CountBy(delivery => delivery).Select(count => count.Value));
        Assert.All(seen, delivery => Assert.Equal(from.GetGrainId(), delivery.Publisher));
    }

    [Fact]
    public async Task Events_OfManyGrainsAtOnce_ArriveOnceInEachGrainsOrder()
    {
        ILedger[] publishers = [.. Ledgers.Forms.SelectMany(form => Enumerable.Range(0, 3).Select(_ => Grains.Ledger(form.Data)))];

        await Task.WhenAll(publishers.Select(async (from, i) =>
        {
            for (var n = 0; n < 20; n++) await from.AddAsync($"{i}:{n}", _to);
        }));

        foreach (var (i, from) in publishers.Index())
            Assert.Equal(
                (await from.ReadAsync()).Split(' '),
                (await _to.UpToAsync($"{i}:19")).Split(' ').Where(line => line.StartsWith($"{i}:", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Operation_Retried_PublishesOnceAlthoughTheStateStaysEmpty()
    {
        for (var i = 0; i < 2; i++) await _owned.DoAsync(g => PublishAsync(g, "one", OperationId.Parse("id")));

        await AssertOnlyAsync("one last");
    }

    [Fact]
    public async Task Transaction_AbortedAfterItHasPublished_PublishesNothing()
    {
        await Assert.ThrowsAsync<Orleans.Transactions.OrleansTransactionAbortedException>(() => _owned.TransactAsync<int>(async g =>
        {
            await PublishAsync(g, "aborted");
            throw new ConflictException("no");
        }));
        await _owned.TransactAsync(async g =>
        {
            await PublishAsync(g, "one");
            await PublishAsync(g, "two");
            return await g.Other<Owned>("+").TransactAsync(other => other.IncrementAsync());
        });

        await AssertOnlyAsync("one two last");
    }

    [Fact]
    public async Task Event_TooLargeOrNotSerializable_FailsItsChangeAsNotApplied()
    {
        var large = await Assert.ThrowsAsync<StrongStateTooLargeException>(() => ChangeAsync(new string('.', 1 << 20)));
        var many = await Assert.ThrowsAsync<StrongStateTooLargeException>(() => ChangeAsync(new string('.', 1 << 19), times: 9));
        var unknown = await Assert.ThrowsAsync<StateNotKeptException>(() => ChangeAsync(new Signal()));
        await Assert.ThrowsAsync<ArgumentNullException>(() => ChangeAsync(null!));

        Assert.All<ActiveActiveException>([large, many, unknown], error => Assert.Equal(CallOutcome.NotApplied, error.Outcome));
        Assert.Equal("0", await _owned.ReadAsync(g => g.Sheet.Value.Count));
        await AssertOnlyAsync("last");

        Task ChangeAsync(object item, int times = 1) => _owned.DoAsync(g => g.Sheet.ChangeAsync(now =>
        {
            for (; now.Count < times; now.Count++) OutboxOf(g).Publish(_to, item);
        }));
    }

    [Fact]
    public async Task Event_WithoutAWriteOfStrongState_IsRefusedByName()
    {
        await RefusedAsync("needs a change", _owned.DoAsync(LooseAsync));
        await RefusedAsync("no write of its strong state followed", _owned.DoAsync(g => OutboxOf(g).CommitAsync(() => LooseAsync(g))));
        await RefusedAsync("needs a change", _owned.DoAsync(g => g.Sheet.ReadAsync(_ => LooseAsync(g).IsCompleted)));
        await RefusedAsync("only a grain with strong state", Grains.Script<MarkedLocal>("x").DoAsync(LooseAsync));
        await AssertOnlyAsync("last");

        Task LooseAsync(Scripted grain)
        {
            OutboxOf(grain).Publish(_to, "loose");
            return Task.CompletedTask;
        }

        static async Task RefusedAsync(string reason, Task call) =>
            Assert.Contains(reason, (await Assert.ThrowsAsync<InvalidOperationException>(() => call)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Event_ThatCannotBeRead_IsParkedAndCanBeDropped()
    {
        var outbox = Grains.GetGrain<IOutboxGrain>(0);
        await _owned.DoAsync(g => g.Sheet.ChangeAsync(
            _ => ChangeEvents.Running!.Add(new(default, _to.GetGrainId(), g.GetGrainId(), 0, "from another version"u8.ToArray()))));
        await _owned.DoAsync(g => PublishAsync(g, "behind"));

        var parked = await Backlogs.ParkedAsync(Grains, _to);
        Assert.Equal((2, ""), (parked.Events, await _to.ReadAsync()));
        Assert.Equal(0, (await outbox.DropAsync(null, "no such id")).Events);
        Assert.Equal(1, (await outbox.DropAsync(null, parked.First)).Events);

        await AssertOnlyAsync("behind last");
    }

    [Fact]
    public async Task StatelessWorker_Subscribes_GetsTheEvent()
    {
        var worker = Grains.Ledger("worker");
        Ledgers.Handlers[worker.GetGrainId()] = (line, _, _) => Task.Run(() => _to.AddAsync(line));

        await Grains.Ledger("shared").AddAsync("one", worker);

        Assert.Equal("one", await _to.UpToAsync("one"));
    }

    [Fact]
    public void Commits_EndingOutOfOrder_AreReleasedInOrderWithoutTheFailedOnes()
    {
        var order = new OutboxOrder(epoch: 3);
        OutboxEvent[] one = [new(default, default, default, 0, default)];
        var (first, second, third) = (order.Begin(one), order.Begin(one), order.Begin(one));

        Assert.Empty(order.End(third, isCommitted: true));
        Assert.Empty(order.End(second, isCommitted: false));
        Assert.Equal([new(3, 1), new(3, 3)], order.End(first, isCommitted: true).Select(released => released.Stamp));
    }

    private static IOutbox OutboxOf(Scripted grain) => grain.Services.GetRequiredService<IOutbox>();

    private Task PublishAsync(Owned grain, string line, OperationId id = default) =>
        grain.Sheet.ChangeAsync(_ => OutboxOf(grain).Publish(_to, line), id);

    private async Task AssertOnlyAsync(string lines)
    {
        await _owned.DoAsync(g => PublishAsync(g, "last"));
        Assert.Equal(lines, await _to.UpToAsync("last"));
    }
}
