using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.Arbitration;

/// <summary>Puts one cell's entries into its group's log, as patches where that is cheaper. Thread-safe.</summary>
/// <param name="engine">The engine.</param>
/// <param name="held">The hold.</param>
/// <param name="stored">The cell as it was loaded.</param>
internal sealed class CellWriter(IStateHost engine, HeldGroup held, StoredCell stored)
{
    /// <summary>The state in the cell's last entry, which the next patch builds on. Changed in the step that submits the entry.</summary>
    private volatile Written _last = new(stored.State, stored.Chain);

    /// <summary>Spares all but a cell's first write a lock.</summary>
    private bool MayBePresumed => _last.State.IsEmpty;

    /// <summary>Every entry names a cell. This one deletes one that nobody has.</summary>
    public static async Task CommitWithoutStateAsync(IStateHost engine, HeldGroup held, IReadOnlyList<StoredRecord> results)
    {
        var body = new CommitBody("nothing", [], [], default) { Records = results };
        if (await new CellWriter(engine, held, StoredCell.None(body.Cell)).CommitAsync(default, body).ConfigureAwait(false) is null)
            throw engine.Locator.Refusal(held.Group);
    }

    /// <summary>Commits an entry, once there is room for it.</summary>
    /// <param name="operation">Names the entry.</param>
    /// <param name="body">The entry, with the whole state.</param>
    /// <returns>Its log index; null when the group is not served here now: known not applied.</returns>
    /// <exception cref="OverloadedException">It could not wait.</exception>
    public Task<long?> CommitAsync(OperationId operation, CommitBody body) =>
        MayBePresumed && held.Cells.IsPresumed(body.Cell) ? CommitPresumedAsync(operation, body) : LogAsync(operation, body);

    /// <summary>Commits the state of the cell's last entry again, whole.</summary>
    /// <param name="name">The cell.</param>
    /// <param name="expected">What that must be; null for whatever it is.</param>
    /// <returns>False if it is another, or the group is not served.</returns>
    public async Task<bool> TryRewriteAsync(string name, ReadOnlyMemory<byte>? expected)
    {
        var room = await engine.Windows.ForWriteAsync(held.Group, _last.State.Length, engine.Format.IsTwo).ConfigureAwait(false);
        for (Written? last = null; last != _last;)
        {
            last = _last;
            if (expected is { } right && !right.Span.SequenceEqual(last.State.Span)) break;
            var whole = new Entry(default, new(name, [], [], last.State) { Term = held.Term }, last, new(last.State, default));
            if (TrySubmit(whole, room) is not { } committed) continue;
            await committed.ConfigureAwait(false);
            return true;
        }

        room.Dispose();
        return false;
    }

    private async Task<long?> CommitPresumedAsync(OperationId operation, CommitBody body) =>
        await LogAsync(operation, await engine.Cells.Presumed.BeforeFirstWriteAsync(held, body).ConfigureAwait(false))
            .ConfigureAwait(false);

    private Task<long?> LogAsync(OperationId operation, CommitBody body)
    {
        var entry = Encode(operation, body);
        var room = engine.Windows.ForWriteAsync(held.Group, entry.Bytes.Length, engine.Format.IsTwo);
        return room.IsCompletedSuccessfully ? SubmitAsync(entry, body, room.Result) : WaitForRoomAsync(entry, body, room);
    }

    /// <summary>Outside the grain's turns: a busy grain must not sit on room that others wait for.</summary>
    private async Task<long?> WaitForRoomAsync(Entry entry, CommitBody body, ValueTask<StoreWindows.Room> room) =>
        await SubmitAsync(entry, body, await room.ConfigureAwait(false)).ConfigureAwait(false);

    private Task<long?> SubmitAsync(Entry entry, CommitBody body, StoreWindows.Room room)
    {
        if (TrySubmit(entry, room) is { } committed) return committed;
        room.Dispose();
        return entry.Before == _last ? Task.FromResult<long?>(null) : LogAsync(entry.Operation, body);
    }

    private Entry Encode(OperationId operation, CommitBody body)
    {
        var before = _last;
        if (!engine.Format.IsTwo) return new(operation, body, before, new(body.State, default));
        var (patch, chain) = before.Chain.Next(before.State.Span, body.State.Span, engine.Format.MaxStateBytes, body.Kept);
        var logged = body with { Term = held.Term, IsPatch = patch is not null, State = patch is null ? body.State : patch };
        return new(operation, logged, before, new(body.State, chain));
    }

    /// <returns>Null if the group is not served, or another entry of the cell came first.</returns>
    private Task<long?>? TrySubmit(Entry entry, StoreWindows.Room room) =>
        engine.Step((this, entry, room), static (silo, submitted) => submitted.Item1.Submit(silo, submitted.entry, submitted.room), held);

    private Task<long?>? Submit(SiloView silo, Entry entry, StoreWindows.Room room)
    {
        if (!silo.Machine.Serves(held.Group, silo.Now) || silo.Held.GetValueOrDefault(held.Group) != held) return null;
        if (entry.Before != _last || held.Holder.Submit(entry.Operation, entry.Bytes, silo.Now) is not { } place) return null;
        _last = entry.After;
        return held.AddPending(place, entry.Body, room);
    }

    private sealed class Written(ReadOnlyMemory<byte> state, PatchChain chain)
    {
        public ReadOnlyMemory<byte> State => state;

        public PatchChain Chain => chain;
    }

    private readonly struct Entry
    {
        public Entry(OperationId operation, CommitBody body, Written before, Written after)
        {
            (Operation, Before, After) = (operation, before, after);
            Bytes = body.Encode(out var state);

            // The hold keeps body and bytes until the entry is trimmed, so they share the state.
            Body = body with { State = state };
        }

        public OperationId Operation { get; }

        public byte[] Bytes { get; }

        public CommitBody Body { get; }

        public Written Before { get; }

        public Written After { get; }
    }
}
