using System.Buffers.Binary;
using ActiveActive.Protocol.Ownership;
using ActiveActive.SiteLink;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Arbitration;

/// <summary>
/// Keeps a state that was served as new, while another store could not be asked, from overwriting a copy that only that store has (S28).
/// Thread-safe.
/// </summary>
/// <remarks>
/// If the copy turns up before the first write, the group's grains start anew from it. Otherwise that write leaves a record, by which the
/// store's rejoining knows to keep its copy under another name.
/// </remarks>
internal sealed partial class PresumedStates(IStateHost engine, OtherCopies others, ILogger logger)
{
    /// <summary>Follows the name of the state that a copy was kept of.</summary>
    public const string KeptSuffix = "#kept";

    private const int AskedAtOnce = 16;

    private static readonly OperationId Mark = OperationId.Parse("aa.served-as-new");
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>Prepares the first entry of such a state.</summary>
    /// <exception cref="SiteUnavailableException">Another store has the state; not applied.</exception>
    public async Task<CommitBody> BeforeFirstWriteAsync(HeldGroup held, CommitBody body)
    {
        switch (await CheckAsync(held, body.Cell).ConfigureAwait(false))
        {
            case true:
                return body;
            case false:
                // Not a refusal for which the write would wait: the group cannot start anew until its call has ended.
                throw new SiteUnavailableException(
                    $"the state {body.Cell} was served as new, but another site's store has it. Nothing was changed. Try again: its grain "
                    + "is about to start from that copy.");
        }

        var (joiners, committed) = (held.Joiners.ToArray(), held.Tail.End);
        // A store that is rejoining may get this entry from the log, and not in a copy.
        foreach (var (site, incarnation) in joiners.Where(joiner => engine.Stores.IsConnected(joiner.Key)))
            await KeepAsync(held, new(site, incarnation), new() { [body.Cell] = committed })
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var place = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(place, committed);
        var mark = StoredResult.Create(Mark, engine.Clock.GetUtcNow(), place);
        return body with { Records = [.. body.Records, new(StoredRecord.KeyOf(body.Cell, Mark), mark.Record)] };
    }

    /// <summary>Keeps the copies that a page of changes would overwrite in a rejoining store.</summary>
    /// <exception cref="ActiveActiveException">They may not be kept, and the page must not be sent.</exception>
    public async Task BeforeCopyAsync(HeldGroup held, InSyncMember joiner, ChangePage page)
    {
        var names = page.Cells.DistinctBy(cell => cell.Name).ToDictionary(cell => StoredRecord.KeyOf(cell.Name, Mark), cell => cell.Name);
        if (names.Count == 0) return;
        var marks = await held.Results.FindAsync(engine, held, names.Keys).ConfigureAwait(false);
        await KeepAsync(held, joiner, marks.ToDictionary(
            mark => names[mark.Key], mark => BinaryPrimitives.ReadInt64LittleEndian(new StoredResult(Mark, mark.Value.Value).Result.Span)))
            .ConfigureAwait(false);
    }

    /// <summary>Looks such states up once the other stores are back, so that no grain goes on reading one as empty.</summary>
    /// <param name="restart">Ends a group's activations, and has it loaded anew.</param>
    /// <param name="stopping">Ends it.</param>
    public Task RunAsync(Func<GroupId, Task> restart, CancellationToken stopping) =>
        new Periodic(LookEvery, engine.Clock).RunAsync(async stop =>
        {
            var groups = engine.Read(silo => silo.Held.Values.ToArray());
            foreach (var held in groups.Where(held => held is { IsServing: true, Cells.Presumed: not [] } && others.ReachesAll(held)))
                if (!await CheckAllAsync(held).WaitAsync(stop).ConfigureAwait(false))
                    await restart(held.Group).WaitAsync(stop).ConfigureAwait(false);
        }, stopping);

    /// <summary>A cell of the group itself gets a name that nothing reads.</summary>
    private static string KeptNameOf(GroupId group, string cell, int number) =>
        (StateRecord.TryParseCell(cell, out _, out _) ? cell : StateRecord.CellOf(GrainId.Create("aa.kept", $"{group.Value}"), cell))
        + KeptSuffix + (number > 1 ? $"{number}" : "");

    /// <returns>False if one is not new.</returns>
    private async Task<bool> CheckAllAsync(HeldGroup held)
    {
        try
        {
            foreach (var some in held.Cells.Presumed.Chunk(AskedAtOnce))
            {
                var verdicts = await Task.WhenAll(some.Select(name => CheckAsync(held, name))).ConfigureAwait(false);
                if (verdicts.Contains(false)) return false;
                if (verdicts.Contains(null)) break;
            }
        }
        catch (ActiveActiveException)
        {
            // The hold has ended, or too much waits: the next look goes on.
        }

        return true;
    }

    /// <returns>Whether the state is really new; null if that is still unknown.</returns>
    private async Task<bool?> CheckAsync(HeldGroup held, string name)
    {
        var (copy, isSure) = await others.FindAsync(held, name, asksSilent: true).ConfigureAwait(false);

        // It has been written meanwhile, so the copy may be that write.
        if (!held.Cells.IsPresumed(name)) return true;
        if (copy is null && isSure) held.Cells.OnCertain(name);
        if (copy is not null) LogFound(logger, name, held.Group);
        return copy is not null ? false : isSure ? true : null;
    }

    /// <param name="held">The hold.</param>
    /// <param name="joiner">The store.</param>
    /// <param name="begun">For each state, a position before its first write. An older copy is not one of its versions.</param>
    private async Task KeepAsync(HeldGroup held, InSyncMember joiner, Dictionary<string, long> begun)
    {
        foreach (var names in begun.Keys.Chunk(AskedAtOnce))
        {
            var read = new CopyRead(held.Group, held.Source, Least: 0) { Names = names };
            foreach (var copy in (await ReadAsync(joiner, read).ConfigureAwait(false))?.Cells ?? [])
                if (!copy.State.IsEmpty && copy.Place <= begun[copy.Name])
                    await StoreAsideAsync(held, joiner.Site, copy).ConfigureAwait(false);
        }
    }

    private async Task<ChangePage?> ReadAsync(InSyncMember joiner, CopyRead read)
    {
        try
        {
            return await engine.Stores.ReadAsync(joiner, read, Patience).ConfigureAwait(false);
        }
        catch (SiteLinkException error) when (error.Error == SiteLinkError.UnknownHandler)
        {
            return null; // an earlier release, whose store must still be able to rejoin
        }
    }

    private async Task StoreAsideAsync(HeldGroup held, SiteId site, StoredCell copy)
    {
        // Only the state: its events and its prepared transaction must not take effect a second time.
        ReadOnlyMemory<byte> state;
        try
        {
            var whole = copy.Whole().State;
            state = Envelope.Open(PreparedState.TryDecode(whole)?.Before ?? whole).State;
        }
        catch (FormatException)
        {
            return; // it is no good copy either
        }

        using var records = engine.Cells.RecordsOf(held);
        for (var number = 1; !state.IsEmpty; number++)
        {
            var name = KeptNameOf(held.Group, copy.Name, number);
            var there = (await records.ReadAsync(name).ConfigureAwait(false)).Bytes;
            if (there.Span.SequenceEqual(state.Span)) return;
            if (!there.IsEmpty) continue;
            await records.SeedAsync(name, state.ToArray()).ConfigureAwait(false);
            engine.Metrics.Kept();
            LogKept(logger, copy.Name, held.Group, site, name);
            return;
        }
    }

    [LoggerMessage(63, LogLevel.Error,
        "{Name} of group {Group} was served as new while another store was away, which has it: the group's grains start anew")]
    private static partial void LogFound(ILogger logger, string name, GroupId group);

    [LoggerMessage(64, LogLevel.Error,
        "{Name} of group {Group} was written as new while the store of site {Site} was away, which had it: that copy is kept as {Kept}")]
    private static partial void LogKept(ILogger logger, string name, GroupId group, SiteId site, string kept);
}
