using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.Arbitration;

/// <summary>Writes one group's <see cref="StrongRecords"/> into a store. Not thread-safe.</summary>
/// <remarks>In format 2, cells and results are installed as a full copy at the position where their reading began. A cell may be ahead of
/// that, or already deleted. The entries are then appended and trimmed, which never takes a cell back and ends each at its last entry.
/// </remarks>
/// <param name="store">The store.</param>
/// <param name="group">The group.</param>
/// <param name="holder">The restore, as the store knows it.</param>
/// <param name="attempt">The first attempt to join. Each reading in format 2 takes the next.</param>
internal sealed class GroupRestore(IStrongStore store, GroupId group, StoreHolder holder, long attempt)
{
    private const int CellsAtOnce = 32;
    private const int EntriesAtOnce = 256;
    private const int BytesAtOnce = 256 << 10;

    /// <summary>Replaces the entries' own terms, so that no store of another history is taken to have a part of this one.</summary>
    private readonly string _term = CommitBody.TermOf(holder.Epoch, $"{holder.Nonce} {holder.Incarnation} {attempt}");

    private long _readings;
    private long _place;

    /// <summary>The copy that is not yet installed.</summary>
    private string? _copy;

    /// <summary>Why the store may refuse, and what to do then.</summary>
    public string Advice { get; init; } = "it restarted, or holds unrelated strong state. Empty it, and start the restore again.";

    public bool IsFormatTwo => _readings > 0;

    private ICellStore Cells => store as ICellStore ?? throw new BackupException(
        $"it has strong state in format 2, which a {store.GetType().Name} cannot keep: restore it into a {nameof(RedisStrongStore)}.");

    public Task BeginAsync(CancellationToken cancellationToken) => ExecuteAsync(Request(StoreRequestKind.BeginJoin), cancellationToken);

    /// <exception cref="BackupException">The records make no sense.</exception>
    /// <exception cref="StoreException">The store did not carry it out.</exception>
    public async Task WriteAsync(IEnumerable<BackupRecord> records, CancellationToken cancellationToken)
    {
        try
        {
            foreach (var (kind, run) in Runs(records))
                await (kind switch
                {
                    StrongRecordKind.Beginning => BeginCopyAsync(StrongRecords.PlaceOf(run[^1]), cancellationToken),
                    StrongRecordKind.Cell => ReceiveAsync([.. run.Select(StrongRecords.CellOf)], [], cancellationToken),
                    StrongRecordKind.Batch => ReceiveAsync([], [.. run.Select(StrongRecords.BatchOf)], cancellationToken),
                    StrongRecordKind.Entry => ApplyAsync(run, cancellationToken),
                    _ => EndAt(StrongRecords.PlaceOf(run[^1])),
                }).ConfigureAwait(false);
        }
        catch (Exception error) when (error is FormatException or OverflowException)
        {
            throw new BackupException($"group {group} of strong state is damaged in it: {error.Message} Use another backup.");
        }
    }

    public Task FinishAsync(CancellationToken cancellationToken) =>
        IsFormatTwo ? CompleteCopyAsync(cancellationToken) : ExecuteAsync(Install(), cancellationToken);

    /// <summary>Consecutive records of one kind, as many as go into one request.</summary>
    private static IEnumerable<(StrongRecordKind Kind, List<BackupRecord> Run)> Runs(IEnumerable<BackupRecord> records)
    {
        var (kind, run, bytes) = (default(StrongRecordKind), new List<BackupRecord>(), 0);
        foreach (var record in records)
        {
            var next = StrongRecords.KindOf(record);
            if (run.Count > 0
                && (next != kind || bytes >= BytesAtOnce || run.Count == (kind == StrongRecordKind.Cell ? CellsAtOnce : EntriesAtOnce)))
            {
                yield return (kind, run);
                (run, bytes) = ([], 0);
            }

            run.Add(record);
            (kind, bytes) = (next, bytes + record.Fields.Sum(field => field.Value.Length));
        }

        if (run.Count > 0) yield return (kind, run);
    }

    private async Task BeginCopyAsync(long place, CancellationToken cancellationToken)
    {
        (_readings, _place) = (_readings + 1, place);
        await BeginAsync(cancellationToken).ConfigureAwait(false);
        var begin = new BeginCopy(attempt + _readings, IsFull: true, place, _term);
        _copy = (await Cells.ExecuteAsync(group, holder, begin, cancellationToken).ConfigureAwait(false))?.Copy?.Id
            ?? throw Refused("a copy");
    }

    private async Task ReceiveAsync(StoredCell[] cells, RecordBatch[] batches, CancellationToken cancellationToken)
    {
        if (_copy is null && (IsFormatTwo || batches.Length > 0)) throw new FormatException("a record is out of order.");
        var isTaken = _copy is null
            ? await store.ReceiveCellsAsync(group, holder, attempt, cells, cancellationToken).ConfigureAwait(false)
            : await Cells.ExecuteAsync(group, holder, new ReceiveChanges(_copy, _place, _place, _term, cells, batches), cancellationToken)
                .ConfigureAwait(false) is not null;
        if (!isTaken) throw Refused("a state");
    }

    private async Task CompleteCopyAsync(CancellationToken cancellationToken)
    {
        if (_copy is null) return;
        // Moves the cursor of a copy without any cell.
        await ReceiveAsync([], [], cancellationToken).ConfigureAwait(false);
        await ExecuteAsync(Install() with { Completion = new(_copy, _place, Lineage.Empty.With(_term, 1)) }, cancellationToken)
            .ConfigureAwait(false);
        _copy = null;
    }

    private async Task ApplyAsync(List<BackupRecord> run, CancellationToken cancellationToken)
    {
        LogEntry[] entries =
        [
            .. run.Select(record => new LogEntry(
                holder.Epoch, StrongRecords.PlaceOf(record), default, (StrongRecords.BodyOf(record) with { Term = _term }).Encode())),
        ];
        if (!IsFormatTwo || entries.Index().Any(e => e.Item.Sequence != _place + 1 + e.Index))
            throw new FormatException($"the entry after {_place} is missing.");
        await CompleteCopyAsync(cancellationToken).ConfigureAwait(false);
        var last = entries[^1].Sequence;
        await ExecuteAsync(Request(StoreRequestKind.Append) with { Committed = last, Trim = last, Entries = entries }, cancellationToken)
            .ConfigureAwait(false);
        var trim = Request(StoreRequestKind.Trim) with { Trim = last };
        _place = (await ExecuteAsync(trim, cancellationToken).ConfigureAwait(false)).Confirmed;
        if (_place != last) throw Refused("to trim the log");
    }

    private Task EndAt(long place)
    {
        if (IsFormatTwo && place != _place) throw new FormatException($"its log ends at {_place}, not at {place}.");
        _place = place;
        return Task.CompletedTask;
    }

    private StoreRequest Install() => Request(StoreRequestKind.Install) with { Copy = new LogCopy(_place, holder.Epoch, [], _place) };

    private StoreRequest Request(StoreRequestKind kind) =>
        new(1, kind, holder.Epoch, holder.Nonce) { StoreIncarnation = holder.Incarnation, Attempt = attempt + _readings, After = _place };

    private async Task<LogReply> ExecuteAsync(StoreRequest request, CancellationToken cancellationToken)
    {
        var reply = await store.ExecuteAsync(group, request, cancellationToken).ConfigureAwait(false);
        return reply.Status == LogStatus.Accepted ? reply : throw Refused($"{request.Kind} ({reply.Status})");
    }

    private StoreException Refused(string what) =>
        new(CallOutcome.NotApplied, $"the store refused {what} of group {group.Value}: {Advice}");
}
