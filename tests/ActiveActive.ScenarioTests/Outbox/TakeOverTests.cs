using ActiveActive.Arbitration;
using ActiveActive.Testing;
using ActiveActive.Tests.Habits;
using ActiveActive.Transactions;

namespace ActiveActive.Tests.Outbox;

/// <summary>S18 and S19: what a group's next holder finds, and what is left when all is delivered.</summary>
public sealed class TakeOverTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Site_LostBetweenAHandlersWriteAndItsAnswer_EachEventIsAppliedOnce(bool areTrimmed)
    {
        await using var sites = await Ledgers.StartAsync();
        var pairs = Ledgers.Forms.Select(form => (From: sites.B.Grains.Ledger(form.Data), To: sites.B.Grains.Ledger(form.Data))).ToArray();
        foreach (var (from, to) in pairs)
        {
            var written = new Signal();
            Ledgers.Handlers[to.GetGrainId()] = async (line, _, add) =>
            {
                await add(line);
                if (written.TrySetResult()) await new Signal().Task;
            };
            await from.AddAsync("one", to);
            await written.WaitAsync();
        }

        // Now, or tidying would later bring the cells into the log again.
        await OutboxOf(sites.A).Keeper.FlushAsync();
        // Behind a commit that never ends, the next events stay in their cells.
        _ = OutboxOf(sites.A).CommitAsync(
            "stuck", new([new(default, default, default, 0, default)], []), _ => new TaskCompletionSource<long?>().Task);
        foreach (var (from, to) in pairs) await from.AddAsync("two", to);
        var (held, end) = (OutboxOf(sites.A).Held, OutboxOf(sites.A).Held.Holder.Committed);
        if (areTrimmed) await PassAsync(sites, "the log to be trimmed", () => IsTrimmed(held, end));
        await sites.LoseAAsync();

        // Nobody calls the publishers.
        await PassAsync(sites, "the cells to be tidied", () => OutboxOf(sites.B).Keeper is { HasRecovered: true, Cells.IsEmpty: true });
        await sites.B.Grains.Ledger("changed").AddAsync("last", [.. pairs.Select(pair => pair.To)]);
        foreach (var (_, to) in pairs) Assert.Equal("one two last", await to.UpToAsync("last"));

        bool IsTrimmed(HeldGroup group, long place) =>
            EngineOf(sites.A).Read(_ => group.TrimmedEverywhere([sites.A.Id, sites.B.Id]) >= place);
    }

    [Fact]
    public async Task Transaction_CommittedButNeverToldToItsState_IsDeliveredByTheNextHolder()
    {
        await using var sites = await ScriptedSites.StartSharedAsync(silo => silo.AddIncomingFault(
            call => call.MethodName == nameof(ITransactionParticipant.FinishAsync) ? throw new TimeoutException() : call.Invoke()));
        var to = sites.B.Grains.Ledger("changed");

        await sites.B.Grains.Ledger("transactional").AddAsync("one", to);
        await sites.LoseAAsync();

        await PassAsync(sites, "the cells to be tidied", () => OutboxOf(sites.B).Keeper is { HasRecovered: true, Cells.IsEmpty: true });
        await sites.B.Grains.Ledger("changed").AddAsync("last", to);
        Assert.Equal("one last", await to.UpToAsync("last"));
    }

    [Fact]
    public async Task Events_AllDelivered_LeaveNothingAndKeepThePublishersETag()
    {
        await using var sites = await Ledgers.StartAsync();
        var (from, to, outbox) = (sites.A.Grains.Ledger("shared"), sites.A.Grains.Ledger("changed"), OutboxOf(sites.A));
        to.Break();
        await from.AddAsync($"one{new string('.', 10_000)}", to);
        await outbox.Keeper.FlushAsync();
        var queue = $"aa.outbox/{OutboxHead.KeyOf(to.GetGrainId())}|queue";
        string[] own = ["aa.outbox/group|head", queue, $"{queue}#0"];
        foreach (var name in own) Assert.False((await ReadAsync(name)).IsEmpty, name);

        to.Mend();
        await Until.AnswerAsync("the outbox to close", () => SkipAsync(own[0]), head => head.IsEmpty);

        foreach (var name in own) Assert.True((await ReadAsync(name)).IsEmpty, name);
        Assert.Same(Envelope.None, Envelope.Open(await ReadAsync($"{from.GetGrainId()}|lines")).Envelope);
        await from.AddAsync("two", to);
        Assert.False((await ReadAsync(own[0])).IsEmpty);
        Assert.Equal("one two", await to.UpToAsync("two"));

        async Task<ReadOnlyMemory<byte>> ReadAsync(string name) => (await EngineOf(sites.A).Cells.PeekAsync(outbox.Held, name)).State;

        Task<ReadOnlyMemory<byte>> SkipAsync(string name)
        {
            sites.Sites.Advance(TimeSpan.FromSeconds(1));
            return ReadAsync(name);
        }
    }

    [Fact]
    public async Task Outbox_WhileOlderReleasesMayReadTheState_IsRefused()
    {
        await using var sites = await Ledgers.StartAsync(("Strong:Format", "1"));
        var from = sites.A.Grains.Ledger("changed");

        var refusal = await Assert.ThrowsAsync<SiteUnavailableException>(() => from.AddAsync("one", from));

        Assert.Contains("Strong:Format=2", refusal.Message, StringComparison.Ordinal);
        Assert.Empty(await from.ReadAsync());
    }

    internal static GroupOutbox OutboxOf(TestSite site) => EngineOf(site).Outboxes.Of(EngineOf(site).FindHeld(new(0))!);

    private static OwnershipEngine EngineOf(TestSite site) => site.Services.GetRequiredService<StrongStateRuntime>().Engine;

    private static Task PassAsync(ScriptedSites sites, string what, Func<bool> holds) => Until.TrueAsync(what, () =>
    {
        sites.Sites.Advance(TimeSpan.FromSeconds(0.1));
        return holds();
    });
}
