using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.Arbitration;

/// <summary>A store as one writer uses it that is no group's holder: a follower, or a promotion. Thread-safe.</summary>
/// <remarks>Every method may be repeated, and may throw <see cref="StoreException"/> or <see cref="FarStoreRefusedException"/>.</remarks>
internal sealed class FarStore(IStrongStore store, StoreHolder writer, CancellationToken cancellationToken)
{
    private const int GroupsAtOnce = 32;

    private ICellStore Cells => (ICellStore)store;

    /// <summary>Does something for several groups at a time. It ends only when all that has begun has ended.</summary>
    public static Task ForEachAsync<T>(IEnumerable<T> groups, Func<T, Task> act) =>
        Parallel.ForEachAsync(groups, new ParallelOptions { MaxDegreeOfParallelism = GroupsAtOnce }, (group, _) => new(act(group)));

    /// <summary>
    /// Makes the group's log if there is none, raises its fence, and finishes a merge. A copy that is being received stays.
    /// </summary>
    public async Task<CellStanding> SettleAsync(GroupId group)
    {
        while (true)
        {
            var standing = await Cells.ExecuteAsync(group, writer with { Incarnation = "" }, TidyCells.Nothing, cancellationToken)
                .ConfigureAwait(false);
            if (standing?.Incarnation != writer.Incarnation) throw Refused(group, "to settle its cells");
            if (standing.IsSettled) return standing;
        }
    }

    public async Task<CellStanding> ChangeAsync(GroupId group, CellRequest request) =>
        await Cells.ExecuteAsync(group, writer, request, cancellationToken).ConfigureAwait(false) ?? throw Refused(group, "cells");

    /// <summary>Raises the fence, drops a copy that is being received, and returns the log.</summary>
    public async Task<LogCopy> FenceAsync(GroupId group) =>
        (await ExecuteAsync(group, Request(StoreRequestKind.Fence)).ConfigureAwait(false)).Log!;

    /// <summary>From now on entries are kept beside the log, until a copy is installed beneath them.</summary>
    public Task BeginReceivingAsync(GroupId group, long attempt) =>
        ExecuteAsync(group, Request(StoreRequestKind.BeginJoin) with { Attempt = attempt });

    /// <summary>Appends entries that do not count yet.</summary>
    /// <param name="group">The group.</param>
    /// <param name="entries">Consecutive.</param>
    public async Task AppendAsync(GroupId group, IEnumerable<LogEntry> entries)
    {
        foreach (var some in entries.Select(entry => entry with { Epoch = writer.Epoch }).Chunk(AppendLimits.Default.MaxEntries))
            await ExecuteAsync(group, Request(StoreRequestKind.Append) with { After = some[0].Sequence - 1, Entries = some })
                .ConfigureAwait(false);
    }

    /// <summary>Brings a group's cells to its position in a recorded cut.</summary>
    public async Task ApplyAsync(GroupId group, CutGroup cut)
    {
        if (cut.Copy is { } copy)
        {
            var install = Request(StoreRequestKind.Install) with
            {
                Attempt = copy.Attempt,
                After = copy.Base,
                Copy = new(copy.Base, writer.Epoch, [], copy.Base),
                Completion = new(copy.Id, copy.Base, copy.Base == 0 ? Lineage.Empty : Lineage.Empty.With(copy.Term, copy.Base)),
            };
            // A later join begins only once this one is installed.
            await ExecuteAsync(group, install, alsoGood: LogStatus.StaleJoin).ConfigureAwait(false);
            await SettleAsync(group).ConfigureAwait(false);
        }

        await ExecuteAsync(group, Request(StoreRequestKind.Append) with { After = cut.Place, Committed = cut.Place, Trim = cut.Place })
            .ConfigureAwait(false);
        for (var place = -1L; place != cut.Place;)
        {
            var trimmed = await ExecuteAsync(group, Request(StoreRequestKind.Trim) with { Trim = cut.Place }).ConfigureAwait(false);
            place = trimmed.Confirmed > place ? trimmed.Confirmed : throw Refused(group, $"to trim its log to {cut.Place}");
        }
    }

    /// <summary>Fences a group whose cells are at a position, and drops the entries after it.</summary>
    /// <remarks>A log cannot be shortened, but an entry of a later epoch replaces the rest. This one deletes a cell that nobody
    /// has.</remarks>
    public async Task EndAtAsync(GroupId group, long place)
    {
        var log = await FenceAsync(group).ConfigureAwait(false);
        if (log.Base != place) throw Refused(group, $"to end at {place}");
        if (log.Last == place) return;
        var nothing = new CommitBody("promotion", [], [], default) { Term = CommitBody.TermOf(writer.Epoch, writer.Nonce) };
        await AppendAsync(group, [new LogEntry(writer.Epoch, place + 1, default, nothing.Encode())]).ConfigureAwait(false);
    }

    /// <exception cref="FormatException">It is damaged.</exception>
    public async Task<StoredCell> ReadAsync(GroupId group, string cell) =>
        await store.ReadCellAsync(group, writer, cell, cancellationToken).ConfigureAwait(false) ?? throw Refused(group, "a read");

    public async Task<ChangePage> ReadChangesAsync(GroupId group, long after) =>
        await Cells.ReadChangesAsync(group, writer, after, cancellationToken).ConfigureAwait(false) ?? throw Refused(group, "a read");

    private static FarStoreRefusedException Refused(GroupId group, string what) =>
        new($"the store refused {what} for group {group}: it has lost data, or somebody else writes to it.");

    private StoreRequest Request(StoreRequestKind kind) =>
        new(1, kind, writer.Epoch, writer.Nonce) { StoreIncarnation = writer.Incarnation };

    private async Task<LogReply> ExecuteAsync(GroupId group, StoreRequest request, LogStatus alsoGood = LogStatus.Accepted)
    {
        var reply = await store.ExecuteAsync(group, request, cancellationToken).ConfigureAwait(false);
        return reply.Status == LogStatus.Accepted || reply.Status == alsoGood
            ? reply : throw Refused(group, $"{request.Kind} ({reply.Status})");
    }
}

/// <summary>The store has answered, and does not have what its writer left there.</summary>
[GenerateSerializer, Alias("aa.FarStoreRefused")]
internal sealed class FarStoreRefusedException(string message)
    : ActiveActiveException(ErrorSlugs.Conflict, CallOutcome.NotApplied, message);
