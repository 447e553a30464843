using System.Text;
using System.Text.Json;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Tests.FarSites;

/// <summary>S24.</summary>
public sealed class LostWritesTests
{
    private const string Term = "0123456789ab";

    [Fact]
    public async Task Transaction_PreparedBeforeTheCutAndCommittedAfterIt_IsListedWithItsStates()
    {
        var (committed, aborted) = (Guid.NewGuid(), Guid.NewGuid());
        var ledger = new TransactionLedger { Unfinished = [new(committed, [new("account", "ann", "s"), new("account", "bob", "s")])] };

        var lost = await ListAsync(
            cut: 1, ("account/ann|s", Prepared(committed)), ("account/bob|s", Prepared(committed)), ("account/eve|s", Prepared(aborted)),
            ("aa.transactions/0|ledger", JsonSerializer.SerializeToUtf8Bytes(ledger)));

        Assert.Equal(
            [("account/ann|s", true), ("account/bob|s", true), ("account/eve|s", false)],
            lost.Where(state => state.Transaction is not null).Select(state => (state.Cell, state.IsCertain)).Order());

        static byte[] Prepared(Guid attempt) => new PreparedState(attempt, 0, "1"u8.ToArray(), "2"u8.ToArray()).Encode();
    }

    [Fact]
    public async Task Journal_ChangedAfterTheCut_IsListedAsItsEvents()
    {
        var lost = await ListAsync(
            cut: 0, ("diary/ann|log", LogHead.EmptyAt(7).Append(["{\"a\":1}"u8.ToArray(), new byte[] { 9 }]).Head.Encode()));

        Assert.Equal("""{"from":7,"entries":[{"a":1},"CQ=="]}""", Encoding.UTF8.GetString(Assert.Single(lost).Value.Span));
    }

    private static async Task<LostState[]> ListAsync(long cut, params (string Cell, byte[] State)[] writes)
    {
        var store = new VolatileStrongStore(SiteId.Parse("a"));
        var writer = new FarStore(store, new((await store.PrepareAsync([new(0)], default))!, new(1), "holder"), default);
        await writer.AppendAsync(
            new(0), writes.Select((write, i) =>
                new LogEntry(new(1), i + 1, default, new CommitBody(write.Cell, [], [], write.State) { Term = Term }.Encode())));
        await writer.ApplyAsync(new(0), new(writes.Length, Term));
        var promoted = new FarState(new(2, AuthorityState.Far) { Epoch = new(9) }, new("", default, "") { Groups = [new(cut, Term)] });
        return await new LostWrites(new Dictionary<SiteId, IStrongStore> { [store.Site] = store }, promoted).ListAsync(default)
            .ToArrayAsync();
    }
}
