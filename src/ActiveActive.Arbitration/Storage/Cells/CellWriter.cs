using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.Arbitration;

/// <summary>Puts one cell's entries into its group's log, as patches where that is cheaper. Thread-safe.</summary>
/// <param name="engine">The engine.</param>
/// <param name="held">The hold.</param>
/// <param name="stored">The cell as it was loaded.</param>
internal sealed class CellWriter(OwnershipEngine engine, HeldGroup held, StoredCell stored)
{
    /// <summary>The state in the cell's last entry, which the next patch builds on. Changed in the step that submits the entry.</summary>
    private volatile Written _last = new(stored.State, stored.Chain);

    /// <summary>Spares all but a cell's first write the engine's lock.</summary>
    private bool MayBePresumed => _last.State.IsEmpty;

    /// <summary>Every entry names a cell. This one deletes one that nobody has.</summary>
    public static async Task CommitWithoutStateAsync(OwnershipEngine engine, HeldGroup held, IReadOnlyList<StoredRecord> results)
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
    public async Task<long?> CommitAsync(OperationId operation, CommitBody body)
    {
        if (MayBePresumed && IsPresumed(body.Cell))
            body = await engine.Cells.Presumed.BeforeFirstWriteAsync(held, body).ConfigureAwait(false);
        while (true)
        {
            var entry = Encode(operation, body);

            // Outside the grain's turns: a busy grain must not sit on room that others wait for.
            var room = await engine.Windows.ForWriteAsync(held.Group, entry.Bytes.Length, engine.Format.IsTwo).ConfigureAwait(false);
            if (Submit(entry, room) is { } committed) return await committed;
            room.Dispose();
            if (entry.Before == _last) return null;
        }
    }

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
            var whole = Entry.Of(default, new(name, [], [], last.State) { Term = held.Term }, last, new(last.State, default));
            if (Submit(whole, room) is not { } committed) continue;
            await committed.ConfigureAwait(false);
            return true;
        }

        room.Dispose();
        return false;
    }

    private bool IsPresumed(string name)
    {
        lock (engine.Gate) return held.Presumed.Contains(name);
    }

    private Entry Encode(OperationId operation, CommitBody body)
    {
        var before = _last;
        if (!engine.Format.IsTwo) return Entry.Of(operation, body, before, new(body.State, default));
        var (patch, chain) = before.Chain.Next(before.State.Span, body.State.Span, engine.Format.MaxStateBytes);
        var logged = body with { Term = held.Term, IsPatch = patch is not null, State = patch is null ? body.State : patch };
        return Entry.Of(operation, logged, before, new(body.State, chain));
    }

    /// <returns>Null if the group is not served, or another entry of the cell came first.</returns>
    private Task<long>? Submit(Entry entry, StoreWindows.Room room)
    {
        Task<long>? committed = null;
        engine.Step(now =>
        {
            if (!engine.Machine.Serves(held.Group, now) || engine.Held.GetValueOrDefault(held.Group) != held) return;
            if (entry.Before != _last || held.Holder.Submit(entry.Operation, entry.Bytes, now) is not { } place) return;
            (committed, _last) = (held.AddPending(place, entry.Body, room), entry.After);
        }, held);
        return committed;
    }

    private sealed class Written(ReadOnlyMemory<byte> state, PatchChain chain)
    {
        public ReadOnlyMemory<byte> State => state;

        public PatchChain Chain => chain;
    }

    private sealed record Entry(OperationId Operation, byte[] Bytes, CommitBody Body, Written Before, Written After)
    {
        /// <summary>The hold keeps body and bytes until the entry is trimmed, so they share the state.</summary>
        public static Entry Of(OperationId operation, CommitBody body, Written before, Written after)
        {
            var bytes = body.Encode(out var state);
            return new(operation, bytes, body with { State = state }, before, after);
        }
    }
}
