using System.Buffers;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.Conformance;

/// <summary>One attempt of a store to rejoin, by the real copier and over the real wire format, and what it took.</summary>
internal sealed class CellRejoin(CellSide source, CellSide joiner, long attempt) : ICopyEnds
{
    private readonly StrongStoreHandler _handler = new(joiner.Store);
    private int _parts;

    /// <summary>The link breaks at this part.</summary>
    public int BreaksAt { get; init; } = int.MaxValue;

    /// <summary>The holder dies once the store has installed the copy.</summary>
    public bool DiesAfterInstall { get; init; }

    /// <summary>Runs before each page is read.</summary>
    public Func<Task> Meanwhile { get; init; } = () => Task.CompletedTask;

    public List<string> Begun { get; } = [];

    /// <summary>Whether the store receives entries by now. The holder then puts off its trims.</summary>
    public bool IsInstalling { get; private set; }

    public int CellsSent { get; private set; }

    public int LargestCall { get; private set; }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <returns>Whether the store has joined.</returns>
    public async Task<bool> RunAsync()
    {
        var begin = new StoreRequest(1, StoreRequestKind.BeginJoin, source.Holder.Epoch, source.Holder.Nonce)
        {
            SourceIncarnation = source.Holder.Incarnation, Attempt = attempt, After = source.Last, Committed = source.Last,
        };
        if (await new GroupCopier(this, begin).RunAsync() is not { Status: LogStatus.Accepted } begun) return false;
        joiner.Holder = source.Holder with { Incarnation = begun.StoreIncarnation };
        IsInstalling = true;
        var install = begin with { Kind = StoreRequestKind.Install, StoreIncarnation = begun.StoreIncarnation, After = source.Last };
        if (await new GroupCopier(this, install).RunAsync() is not { Status: LogStatus.Accepted } installed) return false;
        joiner.Last = installed.Confirmed;
        return true;
    }

    public Task<LogReply> AskSourceAsync(StoreRequest request) => source.Store.ExecuteAsync(CellSide.Group, request, Cancellation);

    public Task<CellStanding?> AskSourceAsync(CellRequest request) =>
        source.Cells.ExecuteAsync(CellSide.Group, source.Holder, request, Cancellation);

    public async Task<ChangePage?> ReadChangesAsync(long after)
    {
        await Meanwhile();
        return await source.Cells.ReadChangesAsync(CellSide.Group, source.Holder, after, Cancellation);
    }

    public async Task<LogReply> AskJoinerAsync(StoreRequest request)
    {
        var reply = StoreCodec.DecodeReply(await CallAsync(StoreCodec.EncodeExecute(CellSide.Group, request)));
        return request.Kind == StoreRequestKind.Install && DiesAfterInstall ? throw new StoreException(CallOutcome.Unknown, "died") : reply;
    }

    public async Task<CellStanding?> AskJoinerAsync(string incarnation, CellRequest request)
    {
        if (request is ReceiveChanges && ++_parts >= BreaksAt) throw new StoreException(CallOutcome.NotApplied, "the link is cut");
        CellsSent += (request as ReceiveChanges)?.Cells.Count ?? 0;
        return StoreCodec.DecodeStanding(
            await CallAsync(StoreCodec.EncodeCells(CellSide.Group, source.Holder with { Incarnation = incarnation }, request)));
    }

    public void OnBegun(BeginCopy copy) => Begun.Add(copy.IsFull ? "full" : "changes");

    public bool OnAdvanced() => true;

    private async Task<ReadOnlyMemory<byte>> CallAsync(byte[] call)
    {
        var answer = new ArrayBufferWriter<byte>();
        LargestCall = Math.Max(LargestCall, call.Length);
        await _handler.HandleAsync(new(SiteId.Parse("a"), "a-1", call), answer, Cancellation);
        return answer.WrittenMemory;
    }
}
