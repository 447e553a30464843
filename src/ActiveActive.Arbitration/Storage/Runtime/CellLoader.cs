using System.Text;
using ActiveActive.Protocol.Ownership;
using Microsoft.Extensions.Logging;
using Orleans.Runtime;

namespace ActiveActive.Arbitration;

/// <summary>
/// Loads the cells of held groups: from the own store and the log's tail, or from another store if the own has lost one. Thread-safe.
/// </summary>
internal sealed partial class CellLoader(IStateHost engine, ILogger logger)
{
    /// <summary>The longest name that an entry of the log can hold.</summary>
    private const int MaxNameBytes = ushort.MaxValue;

    private readonly OtherCopies _others = new(engine, logger);

    public PresumedStates Presumed => field ??= new(engine, _others, logger);

    /// <summary>
    /// Finds or loads a cell for a facet, and decodes its state before anyone relies on it: a failure now is known not applied.
    /// </summary>
    /// <exception cref="ActiveActiveException">The group is not served here, the store did not answer, or the state cannot be read; not
    /// applied.</exception>
    public async Task<StrongCell<T>> AttachAsync<T>(GroupId group, string name, IStrongStateCodec codec) where T : class, new()
    {
        var cell = await AttachAsync(group, name, (held, stored) => new StrongCell<T>(held, engine, codec, stored)).ConfigureAwait(false);
        try
        {
            _ = cell.Value;
            if (cell.ParticipantIfAny?.Prepared is { } prepared) cell.Decode(Envelope.Open(prepared.After).State);
            return cell;
        }
        catch (FormatException error)
        {
            cell.Release();
            throw Unreadable(group, name, error);
        }
    }

    /// <summary>The same for a cell of which only the bytes are used.</summary>
    public Task<StrongCell> AttachAsync(GroupId group, string name) =>
        AttachAsync(group, name, (held, stored) => new StrongCell(held, engine, stored));

    public StateUnreadableException Unreadable(GroupId group, string name, FormatException error)
    {
        // The other stores in the set have it too, each from the log rather than from this store.
        var other = engine.Reports.Find(group)?.InSync.FirstOrDefault(s => s.Site != engine.Site)?.Site;
        LogUnreadableState(logger, group, name, engine.Site, error.Message);
        return new(
            $"the state {name} of group {group} cannot be read from the store of site {engine.Site}: {error.Message} "
            + (other is { } site
                ? $"Site {site} has a copy of its own: 'activeactive ownership move {site} --group {group.Value}' "
                + $"hands the group over to it." : "No other site has a copy: restore the store from a backup."));
    }

    public HeldRecords RecordsOf(HeldGroup held, bool resumes = false) => new(engine, held) { Resumes = resumes };

    /// <summary>This silo's hold of a group, once it is served.</summary>
    /// <exception cref="ActiveActiveException">It is not; not applied.</exception>
    public async ValueTask<HeldGroup> WhenServedAsync(GroupId group)
    {
        var found = engine.FindHeld(group);
        if (found is null && (await engine.Locator.LocateAsync(group)).Whereabouts == GroupWhereabouts.Here)
            found = engine.FindHeld(group);
        if (found is not { } held) throw engine.Locator.Redirect(group);
        while (!engine.Serves(held) && !await engine.WaitAsync(held))
        {
            if (!IsArriving(held)) throw engine.Locator.Refusal(group);
            // A gateway would take more silence for a lost call; told this, it asks again.
            if (RequestContext.Get(StrongGroups.NotForwarded) is not null)
                throw new NotOwnerException(group, engine.Site, engine.Silo, held.Token.Epoch).BeforeCall();
        }

        return held;
    }

    /// <summary>Reads a cell without keeping it. It has at least what was committed before the call.</summary>
    public async Task<StoredCell> PeekAsync(HeldGroup held, string name) =>
        (await ReadAsync(held, name, from: null).ConfigureAwait(false)).Cell;

    /// <summary>Writes a cell to all stores as one of them has it (S28).</summary>
    /// <returns>False if it is in memory with another value, which its grain goes on from.</returns>
    public async Task<bool> TryRepairAsync(HeldGroup held, string name, InSyncMember good)
    {
        var cell = await LoadBorrowedAsync(held, name, good).ConfigureAwait(false);
        try
        {
            if (good.Site == engine.Site) return await cell.Writer.TryRewriteAsync(name, expected: null).ConfigureAwait(false);
            var (right, _) = await ReadAsync(held, name, good).ConfigureAwait(false);
            return await cell.Writer.TryRewriteAsync(name, right.State).ConfigureAwait(false);
        }
        finally
        {
            cell.Release();
        }
    }

    /// <summary>Uses a cell of whatever type. If it has to be loaded for that, its grain waits until it has left memory again.</summary>
    public async Task<TResult> BorrowAsync<TResult>(HeldGroup held, string name, Func<StrongCell, Task<TResult>> use)
    {
        var cell = await LoadBorrowedAsync(held, name).ConfigureAwait(false);
        try
        {
            return await use(cell).ConfigureAwait(false);
        }
        finally
        {
            cell.Release();
        }
    }

    private async Task<StrongCell> LoadBorrowedAsync(HeldGroup held, string name, InSyncMember? from = null)
    {
        StrongCell? cell = null;
        while (cell is null) cell = await LoadAsync(held, name, Borrow, from).ConfigureAwait(false);
        return cell;

        StrongCell Borrow(HeldGroup hold, StoredCell stored) =>
            new(hold, engine, stored) { Borrowed = new(TaskCreationOptions.RunContinuationsAsynchronously) };
    }

    private async Task<TCell> AttachAsync<TCell>(GroupId group, string name, Func<HeldGroup, StoredCell, TCell> create)
        where TCell : StrongCell
    {
        if (name.Length > MaxNameBytes / 3 && Encoding.UTF8.GetByteCount(name) is > MaxNameBytes and var bytes)
            throw new InvalidRequestException(
                "key", $"the id of a grain with strong state and the state's name have {bytes} bytes, and {MaxNameBytes} are allowed.");
        try
        {
            var held = await WhenServedAsync(group).ConfigureAwait(false);
            await engine.Format.WhenKnownAsync().ConfigureAwait(false);
            while (true)
            {
                if (await LoadAsync(held, name, create).ConfigureAwait(false) is not { } found) continue;
                if (found.GetType() == typeof(TCell) && found.Borrowed is null) return (TCell)found;
                found.Release();
                await (found.Borrowed?.Task ?? throw new InvalidOperationException($"the state {name} is used as two different types."))
                    .ConfigureAwait(false);
            }
        }
        catch (FormatException error)
        {
            throw Unreadable(group, name, error);
        }
    }

    /// <returns>Null if another load of the cell came first, and has been released again.</returns>
    private async Task<StrongCell?> LoadAsync(
        HeldGroup held, string name, Func<HeldGroup, StoredCell, StrongCell> create, InSyncMember? from = null)
    {
        if (held.Cells.UseOrLoad(name, out var load) is { } known) return known;
        StrongCell cell;
        Finding finding;
        try
        {
            (var stored, finding) = await ReadAsync(held, name, from).ConfigureAwait(false);
            if (held.IsClosed) throw engine.Locator.Redirect(held.Group);
            cell = create(held, stored);
            cell.Users = finding == Finding.WasLost ? 2 : 1;
        }
        catch (Exception)
        {
            held.Cells.EndLoad(name, load!, loaded: null);
            throw;
        }

        var used = held.Cells.EndLoad(name, load!, cell, isPresumed: finding == Finding.PresumedNew);
        if (used == cell && finding == Finding.WasLost) GiveBackAsync(cell).Ignore();
        return used;
    }

    /// <summary>If this fails, the next load or the scrub finds the same.</summary>
    private async Task GiveBackAsync(StrongCell cell)
    {
        try
        {
            if (await cell.Writer.TryRewriteAsync(cell.Name, expected: null).ConfigureAwait(false))
                engine.Reports.OnRepaired(1, cell.Held.Group, cell.Name, $"site {engine.Site} lacks it");
        }
        finally
        {
            cell.Release();
        }
    }

    /// <summary>A cell as committed, and how it was found.</summary>
    private async Task<(StoredCell Cell, Finding Finding)> ReadAsync(HeldGroup held, string name, InSyncMember? from)
    {
        // Taken before the cell is read, so no entry can slip through. None is added while the cell is not in use.
        var tail = held.Tail.Of(name);
        if (from is not null)
            return (Continue((await _others.ReadAsync(held, from, name).ConfigureAwait(false)).Whole(), tail), Finding.Known);
        var isInTail = tail.Exists(entry => !entry.Body.IsPatch);
        StoredCell own;
        try
        {
            own = await ReadOwnAsync(held, name).ConfigureAwait(false) ?? throw engine.Locator.Redirect(held.Group);
        }
        catch (FormatException)
        {
            // Patches were added to a state that had vanished.
            if (await _others.FindAsync(held, name).ConfigureAwait(false) is not ({ } whole, _)) throw;
            return (Continue(whole, tail), isInTail ? Finding.Known : Finding.WasLost);
        }

        if (!own.IsDeleted || isInTail) return (Continue(own, tail), Finding.Known);
        var (other, isSure) = await _others.FindAsync(held, name).ConfigureAwait(false);
        if (other is not null && other.Place >= own.Place) return (Continue(other, tail), Finding.WasLost);
        // A grave has the position of the deletion.
        return (Continue(own, tail), isSure || own.Place > 0 ? Finding.Known : Finding.PresumedNew);
    }

    /// <summary>A stored cell with the entries that its store has yet to trim.</summary>
    private static StoredCell Continue(StoredCell stored, List<(long Place, CommitBody Body)> tail)
    {
        if (tail.Count == 0) return stored;
        var results = stored.Results.ToDictionary();
        foreach (var (place, body) in tail)
        {
            foreach (var operation in body.Forgotten) results.Remove(operation);
            foreach (var result in body.Results) results[result.Operation] = result.Record;
            stored = stored.After(place, body);
        }

        return stored.Whole() with { Results = [.. results] };
    }

    /// <summary>
    /// Whether a hold is young enough to be worth waiting for. After a site has stopped, recovery takes until its store has left the
    /// in-sync set.
    /// </summary>
    private bool IsArriving(HeldGroup held) => engine.Read(silo => held.Holder.Phase <= HolderPhase.Serving && !held.IsClosed
        && silo.Now - held.Since < engine.Options.Timings.Duration + engine.Options.Timings.StallTolerance
        && engine.HasLease(held) && engine.Options.ServingWait > TimeSpan.Zero);

    /// <returns>Null if the hold has ended.</returns>
    private async Task<StoredCell?> ReadOwnAsync(HeldGroup held, string name)
    {
        try
        {
            using var room = await engine.Windows.ForReadAsync(held.Source.Incarnation).ConfigureAwait(false);
            held.OwnershipLost.ThrowIfCancellationRequested();
            return await engine.Stores.Own.ReadCellAsync(held.Group, held.Source, name, held.OwnershipLost).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (held.OwnershipLost.IsCancellationRequested)
        {
            return null;
        }
    }

    private enum Finding
    {
        Known,

        /// <summary>The own store lacks it, and another has it.</summary>
        WasLost,

        /// <summary>The own store lacks it, and another could not be asked.</summary>
        PresumedNew,
    }

    [LoggerMessage(EventId = 13, Level = LogLevel.Error,
        Message =
            "group {Group}: the state {State} cannot be read from the store of site {Site}; its calls fail, other states are unaffected: "
            + "{Reason}")]
    private static partial void LogUnreadableState(ILogger logger, GroupId group, string state, SiteId site, string reason);
}
