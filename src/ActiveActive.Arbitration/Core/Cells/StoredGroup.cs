using System.Globalization;
using ActiveActive.Arbitration;

namespace ActiveActive.Protocol.Ownership;

/// <summary>
/// Everything that a store has of one group: the <see cref="GroupLog"/>, the cells and records beneath it, and a copy that it is receiving.
/// The reference model for the store's scripts. Not thread-safe.
/// </summary>
internal sealed class StoredGroup(string incarnation)
{
    private (Epoch Epoch, long Number) _join;
    private (Epoch Epoch, long Number) _lastCopy;
    private CellSet _received = new();
    private CellSet _staged = new();
    private StagedCopy? _copy;
    private Lineage _lineage = Lineage.Empty;
    private long _horizon;
    private bool _isFormatTwo;
    private bool _hasLostData;

    public GroupLog Log { get; private set; } = new(incarnation);

    public CellSet Current { get; private set; } = new();

    /// <summary>How often a copy has replaced or changed <see cref="Current"/>.</summary>
    public int Installs { get; private set; }

    public CellStanding Standing => new(incarnation, Log.Base, _lineage, _horizon)
    {
        IsFormatTwo = _isFormatTwo,
        IsSettled = _isFormatTwo,
        IsSound = _isFormatTwo && !_hasLostData && Current.Newest <= Log.Base,
        Copy = _copy,
    };

    /// <summary>Whether somebody is the holder that the log knows. Nobody else may read.</summary>
    public bool IsHeldBy(StoreHolder holder) =>
        holder.Incarnation == incarnation && Log.FenceEpoch == holder.Epoch && Log.FenceNonce == holder.Nonce;

    /// <summary>The group in a store that came back as another incarnation, without its fence and the end of its log.</summary>
    public StoredGroup AfterLoss(string next, LogCopy left)
    {
        var log = new GroupLog(next);
        log.BeginJoin(default, string.Empty, 1);
        log.Install(next, default, string.Empty, 1, 0, left);
        return new(next)
        {
            Log = log, Current = Current, _lineage = _lineage, _horizon = _horizon, _isFormatTwo = _isFormatTwo, _hasLostData = true,
        };
    }

    public LogReply Execute(StoreRequest request)
    {
        var before = request.Kind == StoreRequestKind.Trim ? Log.Copy() : null;
        var wasReceiving = Log.IsReceiving;
        // An install that cannot be complete is answered like one whose log is too short.
        var reply = (request.Completion is null || Completes(request) ? request : request with { After = long.MaxValue }).ApplyTo(Log);
        if (reply.Status != LogStatus.Accepted) return reply;
        switch (request.Kind)
        {
            case StoreRequestKind.Fence:
                DropCopy();
                break;
            case StoreRequestKind.BeginJoin when _join != (request.Epoch, request.Attempt):
                (_join, _received) = ((request.Epoch, request.Attempt), new());
                break;
            case StoreRequestKind.Trim:
                Fold(before!);
                break;
            case StoreRequestKind.Install when wasReceiving:
                Install(request.Completion);
                break;
        }

        return reply;
    }

    /// <param name="holder">Who asks; without an incarnation, of whichever the store is.</param>
    /// <param name="request">The request.</param>
    /// <returns>Null if it was refused.</returns>
    public CellStanding? Execute(StoreHolder holder, CellRequest request)
    {
        var meant = holder.Incarnation.Length == 0 ? incarnation : holder.Incarnation;
        if (Log.Trim(meant, holder.Epoch, holder.Nonce, 0).Status != LogStatus.Accepted) return null;
        BecomeFormatTwo(Log.Copy());
        switch (request)
        {
            case TidyCells tidy:
                Current.Expire(tidy.ExpiredUpTo);
                _horizon = Math.Max(_horizon, Current.ForgetGraves(tidy, Log.Base));
                break;
            case BeginCopy begin:
                if (_lastCopy.CompareTo((holder.Epoch, begin.Attempt)) >= 0) return null;
                (_lastCopy, _staged) = ((holder.Epoch, begin.Attempt), new());
                _copy = new(
                    string.Create(CultureInfo.InvariantCulture, $"{holder.Epoch.Value}.{begin.Attempt}"), begin.IsFull, begin.Since,
                    begin.IsFull ? 0 : begin.Since, begin.Since, begin.Term);
                break;
            case ReceiveChanges part:
                if (_copy?.Id != part.Copy) return null;
                if (part.Reach > _copy.Reach) _copy = _copy with { Reach = part.Reach, Term = part.Term };
                foreach (var cell in part.Cells) _staged.Put(cell);
                foreach (var batch in part.Batches) _staged.Put(batch);
                _copy = _copy with { Cursor = Math.Max(_copy.Cursor, part.Cursor) };
                break;
        }

        return Standing;
    }

    /// <returns>Null unless the group is in format 2, or if a cell is ahead of the base, so that the last page would lack it.</returns>
    public ChangePage? ReadChanges(long after, int most)
    {
        var (upTo, cells, batches) = Current.Changes(after, Log.Base, most);
        return _isFormatTwo && (upTo < Log.Base || Current.Newest <= Log.Base) ? new(Standing, upTo, cells, batches) : null;
    }

    /// <summary>Takes cells of a copy in format 1, which belongs to one attempt to join.</summary>
    public bool Receive(Epoch epoch, long attempt, IEnumerable<StoredCell> cells)
    {
        if (!Log.IsReceiving || _join != (epoch, attempt)) return false;
        foreach (var cell in cells) _received.Add(cell);
        return true;
    }

    /// <summary>The cells must be exactly those beneath the log that comes with them.</summary>
    private bool Completes(StoreRequest install) =>
        _copy is { } copy && copy.Id == install.Completion?.Copy && copy.Cursor == install.Copy.Base && copy.Reach <= copy.Cursor
        && (copy.IsFull || Log.Base <= copy.Cursor);

    private void Install(CopyCompletion? completion)
    {
        if (completion is null) (Current, _isFormatTwo, _lineage, _horizon) = (_received, false, Lineage.Empty, 0);
        else if (_copy!.IsFull) (Current, _lineage, _horizon) = (_staged, completion.Lineage, completion.Horizon);
        else
        {
            Current.Put(_staged);
            (_lineage, _horizon) = (completion.Lineage, Math.Max(_horizon, completion.Horizon));
        }

        (_received, _hasLostData, Installs) = (new(), false, Installs + 1);
        DropCopy();
    }

    private void Fold(LogCopy before)
    {
        var trimmed = before.Entries.Take((int)(Log.Base - before.Base)).Select(entry => (entry, body: CommitBody.Decode(entry.Body)))
            .ToArray();
        if (trimmed.Any(item => item.body.Term is not null)) BecomeFormatTwo(before);
        foreach (var (entry, body) in trimmed)
        {
            Current.Apply(entry.Sequence, body);
            if (_isFormatTwo) _lineage = _lineage.With(body.Term ?? Lineage.TermOf(entry.Epoch), entry.Sequence);
        }
    }

    private void BecomeFormatTwo(LogCopy log)
    {
        if (_isFormatTwo) return;
        (_isFormatTwo, _lineage) = (true, log.Base == 0 ? Lineage.Empty : Lineage.Empty.With(Lineage.TermOf(log.BaseEpoch), log.Base));
    }

    private void DropCopy() => (_copy, _staged) = (null, new());
}
