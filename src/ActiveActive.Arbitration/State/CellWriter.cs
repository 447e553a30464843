using ActiveActive.Store;

namespace ActiveActive.Arbitration;

/// <summary>Puts one cell's entries into its group's log, as patches where that is cheaper. Thread-safe.</summary>
/// <param name="engine">The engine.</param>
/// <param name="held">The hold.</param>
/// <param name="stored">The cell as it was loaded.</param>
internal sealed class CellWriter(OwnershipEngine engine, HeldGroup held, StoredCell stored)
{
    private static readonly TimeSpan RoomPause = TimeSpan.FromMilliseconds(5);

    /// <summary>The state in the cell's last entry, which the next patch builds on. Changed in the step that submits the entry.</summary>
    private volatile Written _last = new(stored.State, stored.Chain);

    /// <summary>Commits an entry.</summary>
    /// <param name="operation">Names the entry.</param>
    /// <param name="body">The entry, with the whole state.</param>
    /// <param name="waitsForRoom">Whether to wait while too much is in flight. A large entry always does.</param>
    /// <returns>Its log index; null when the group is not served here now: known not applied.</returns>
    /// <exception cref="OverloadedException">Too much is in flight.</exception>
    public async Task<long?> CommitAsync(OperationId operation, CommitBody body, bool waitsForRoom)
    {
        var (began, options) = (engine.Clock.GetTimestamp(), engine.Options);
        var entry = Encode(operation, body);
        while (true)
        {
            if (TrySubmit(entry, out var committed)) return committed is null ? null : await committed;
            if (entry.Before != _last) entry = Encode(operation, body);
            else if ((waitsForRoom || HeldGroup.IsLarge(entry.Bytes.Length, engine.Format))
                && engine.Clock.GetElapsedTime(began) < options.Timings.Duration) await Task.Delay(RoomPause, engine.Clock);
            else throw new OverloadedException(
                $"group {held.Group} has {options.MaxUncommittedEntries} entries or {options.MaxUncommittedBytes} bytes in flight "
                + "(StrongStateOptions.MaxUncommittedEntries, MaxUncommittedBytes).",
                options.Timings.ResendEvery);
        }
    }

    private Entry Encode(OperationId operation, CommitBody body)
    {
        var before = _last;
        if (!engine.Format.IsTwo) return new(operation, body.Encode(), before, new(body.State, default));
        var (patch, chain) = before.Chain.Next(before.State.Span, body.State.Span, engine.Format.MaxStateBytes);
        var bytes = (body with { Term = held.Term, IsPatch = patch is not null, State = patch is null ? body.State : patch }).Encode();
        return new(operation, bytes, before, new(body.State, chain));
    }

    /// <returns>False if there is no room, or another entry of the cell came first.</returns>
    private bool TrySubmit(Entry entry, out Task<long>? committed)
    {
        var (task, fits) = (default(Task<long>), true);
        engine.Step(now =>
        {
            if (!engine.Machine.Serves(held.Group, now) || engine.Held.GetValueOrDefault(held.Group) != held) return;
            fits = entry.Before == _last && held.HasRoom(entry.Bytes.Length, engine.Options, engine.Format);
            if (!fits || held.Holder.Submit(entry.Operation, entry.Bytes, now) is not { } place) return;
            (task, _last) = (held.AddPending(place, entry.Bytes.Length, engine.Format), entry.After);
        }, held);
        committed = task;
        return fits;
    }

    private sealed class Written(ReadOnlyMemory<byte> state, PatchChain chain)
    {
        public ReadOnlyMemory<byte> State => state;

        public PatchChain Chain => chain;
    }

    private sealed record Entry(OperationId Operation, byte[] Bytes, Written Before, Written After);
}
