using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;
using static ActiveActive.PostgreSql.Columns;

namespace ActiveActive.PostgreSql;

/// <summary>Carries out requests to the logs of groups, by the rules of <see cref="GroupLog"/> (S3). Thread-safe.</summary>
internal sealed class PostgresLogs
{
    /// <summary>A fence and a trim take two round trips, and begin again if somebody else came in between.</summary>
    private const int MostAttempts = 4;

    private const int PageBytes = 4 << 20;

    private static readonly LogData NothingToTrim = new("", 0, 0, 0, 0, 0, 0, false, false, "", false, "", []);

    private readonly PostgresCalls _store;

    /// <remarks>One batch at a time: over a second connection, a group's next append could overtake the one before.</remarks>
    public PostgresLogs(PostgresCalls store) => (_store, Appends) = (store, new(AppendAsync, atOnce: 1));

    public AppendLane Appends { get; }

    public async Task<LogReply> ExecuteAsync(GroupId group, StoreRequest request, string life, CancellationToken cancellationToken)
    {
        var (holder, copy, completion) = (HolderData.Of(group, request), request.Copy, request.Completion);
        if (request.Kind is StoreRequestKind.Fence or StoreRequestKind.Trim)
            return await RepeatAsync(holder, request, cancellationToken).ConfigureAwait(false);
        if (request.Kind == StoreRequestKind.Append)
            return (await Appends.AppendAsync([new(group, request)], cancellationToken).ConfigureAwait(false))[0];
        var reply = request.Kind switch
        {
            StoreRequestKind.BeginJoin => await _store.WriteAsync<ReplyData>(
                "SELECT aa.begin_join($1, $2)", [holder with { Life = life }, request.Attempt], cancellationToken).ConfigureAwait(false),
            _ => await _store.WriteAsync<ReplyData>(
                "SELECT aa.install($1, $2, $3, $4, $5, $6, $7, $8, $9, $10)",
                [
                    holder, request.Attempt, request.After, copy.Base, copy.BaseEpoch.Value, copy.Committed, EntryData.Of(copy.Entries),
                    completion?.Copy ?? "", completion?.Horizon ?? 0, completion?.Lineage.Text ?? "",
                ],
                cancellationToken).ConfigureAwait(false),
        };
        return reply!.ToReply();
    }

    /// <inheritdoc cref="IStrongInspection.ReadLogsAsync"/>
    public Task<List<LogData?>> ReadAsync(int first, long[] known, long bytes, CancellationToken cancellationToken) => _store.ReadAsync(
        "SELECT CASE WHEN l.life IS NOT NULL THEN l END FROM aa.read_logs($1, $2, $3) l", [first, known, bytes], First<LogData>,
        cancellationToken);

    private async Task<LogReply> RepeatAsync(HolderData holder, StoreRequest request, CancellationToken cancellationToken)
    {
        for (var attempt = 0; attempt < MostAttempts; attempt++)
        {
            var asking = request.Kind == StoreRequestKind.Fence
                ? FenceAsync(holder, cancellationToken) : TrimAsync(holder, request.Trim, cancellationToken);
            if (await asking.ConfigureAwait(false) is { } reply) return reply;
        }

        throw new StoreException(CallOutcome.Unknown, $"the log of group {holder.Grp} changed during each of {MostAttempts} attempts.");
    }

    private async Task<LogReply?> FenceAsync(HolderData holder, CancellationToken cancellationToken)
    {
        var reply =
            (await _store.WriteAsync<ReplyData>("SELECT aa.fence($1)", [holder], cancellationToken).ConfigureAwait(false))!.ToReply();
        if (reply.Status != LogStatus.Accepted) return reply;
        if (await ReadFencedAsync(holder, cancellationToken).ConfigureAwait(false) is not { IsReceiving: false } log
            || (log.Life, log.Epoch) != (holder.Life, holder.Epoch)) return null;
        return new(
            LogStatus.Accepted, log.Life, log.Last, new(log.Entries is [.., var last] ? last.Epoch : log.BaseEpoch), log.Committed,
            new(log.Base, new(log.BaseEpoch), log.EntriesAfter(0), log.Committed));
    }

    private async Task<LogData?> ReadFencedAsync(HolderData holder, CancellationToken cancellationToken)
    {
        try
        {
            // In pages: a whole log may take longer than a call may, and the group would never be taken over.
            for (LogData? log = null; ;)
            {
                var known = (log?.Base + log?.Entries.Length) ?? 0;
                var page = (await ReadAsync(holder.Grp, [known], PageBytes, cancellationToken).ConfigureAwait(false))[0];
                if (page is null || page.Installs != (log ?? page).Installs || page.Last < known) return null;
                log = page with { Entries = [.. log?.Entries.Skip((int)(page.Base - log.Base)) ?? [], .. page.Entries] };
                if (log.Base + log.Entries.Length == log.Last) return log;
                if (page.Entries is []) return null;
            }
        }
        catch (StoreException error)
        {
            throw new StoreException(CallOutcome.Unknown, $"the log of group {holder.Grp} is fenced, but unread: {error.Message}", error);
        }
    }

    private async Task<LogReply?> TrimAsync(HolderData holder, long upTo, CancellationToken cancellationToken)
    {
        var log = (upTo == 0 ? null : await _store.ReadAsync<LogData>(
            "SELECT l FROM aa.read_logs($1, '{0}', $2, $3, $4) l WHERE l.life IS NOT NULL",
            [holder.Grp, GroupLog.MaxTrimBytes, upTo, GroupLog.MaxTrim], cancellationToken).ConfigureAwait(false))
            ?? NothingToTrim;
        Fold fold;
        try
        {
            fold = Fold.Of(log);
        }
        catch (FormatException error)
        {
            throw new StoreException(CallOutcome.NotApplied, $"the log of group {holder.Grp} cannot be trimmed: {error.Message}", error);
        }

        return (await _store.WriteAsync<ReplyData>(
            "SELECT aa.trim_log($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11)",
            [
                holder, upTo, log.Installs, log.Base, log.IsFormatTwo, log.Base + log.Entries.Length,
                log.Entries.LastOrDefault()?.Epoch ?? 0,
                fold.IsFormatTwo, fold.Lineage.Text, fold.Cells, fold.Batches,
            ],
            cancellationToken).ConfigureAwait(false))?.ToReply();
    }

    private async Task<LogReply[]> AppendAsync(IReadOnlyList<GroupAppend> batch)
    {
        // By group, so that two silos lock their rows in the same order.
        int[] order = [.. Enumerable.Range(0, batch.Count).OrderBy(i => batch[i].Group.Value)];
        var append = new Statement<ReplyData[]?>(
            "SELECT aa.append_all($1)", [Array.ConvertAll(order, i => DataOf(batch[i]))], First<ReplyData[]>, Writes: true);
        var replies = (await _store.SendAsync(append with { IsUrgent = true }, default).ConfigureAwait(false))[0]!;
        Array.Sort(order, replies);
        return Array.ConvertAll(replies, reply => reply.ToReply());
    }

    private static AppendData DataOf(GroupAppend append)
    {
        var request = append.Request;
        return new(HolderData.Of(append.Group, request), request.After, request.Committed, request.Trim, EntryData.Of(request.Entries));
    }
}
