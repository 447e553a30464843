using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Simulation.Strong;

/// <summary>
/// One site's store: a group log per group, each request atomic. Can be down, slow, and come back without its last writes.
/// </summary>
internal sealed class SimulatedStore(
    World world, SiteId site, int number, int groups, Mutant mutant, Invariants invariants, CellInvariants? cells)
{
    private readonly StoredGroup[] _groups =
        [.. Enumerable.Range(0, groups).Select(_ => new StoredGroup(StoreNumbers.Name($"{site}0", number)))];
    private readonly GroupState[] _states = [.. Enumerable.Range(0, groups).Select(_ => new GroupState())];
    private readonly bool[] _hasLost = new bool[groups];
    private readonly Dictionary<(GroupId, string Copy, string Cell), long> _staged = [];
    private int _life;

    public SiteId Site => site;

    public string Incarnation { get; private set; } = StoreNumbers.Name($"{site}0", number);

    public bool IsDown { get; set; }

    /// <summary>Extra delay of every request, in milliseconds.</summary>
    public double Slowness { get; set; }

    public InSyncMember Member => new(site, Incarnation);

    public GroupLog Log(GroupId group) => Group(group).Log;

    /// <summary>Only its log is used, unless the schedule has cells.</summary>
    public StoredGroup Group(GroupId group) => _groups[group.Value];

    /// <summary>Whether it has lost data since its last install.</summary>
    public bool HasLost(GroupId group) => _hasLost[group.Value];

    /// <summary>The grain states that the trimmed entries were folded into.</summary>
    public GroupState State(GroupId group) => _states[group.Value];

    /// <summary>Takes a request and answers, unless it is down when the request arrives or before the answer leaves.</summary>
    /// <param name="group">The group.</param>
    /// <param name="request">The request.</param>
    /// <param name="copied">The states that come with a copy.</param>
    /// <param name="answer">Takes the answer.</param>
    public void Take(GroupId group, StoreRequest request, GroupState? copied, Action<LogReply> answer)
    {
        if (IsDown) return;
        world.At(world.Between(0.1, 1 + Slowness), () =>
        {
            if (IsDown) return;
            var reply = cells is null ? Apply(group, request, copied) : ApplyWithCells(group, request);
            world.Note("store", reply.Confirmed,
                () => $"{site} {group} {request.Kind} {reply.Status} {request.Epoch} #{request.Id} after {request.After} "
                + $"+{request.Entries.Count} = {reply.Confirmed} committed {reply.Committed}");
            invariants.OnStore(this, group);
            if (!world.Mishap(0.003)) answer(reply);
        });
    }

    /// <summary>Takes a request to the cells.</summary>
    public void Take(GroupId group, StoreHolder holder, CellRequest request, Action<CellStanding?> answer) => Take(() =>
    {
        if (mutant == Mutant.LatePartPutsCellBack && request is ReceiveChanges part)
            request = part with { Cells = [.. part.Cells.Select(cell => AsNewest(group, part.Copy, cell))] };
        var standing = Group(group).Execute(holder, request);
        world.Note("cells", standing?.Copy?.Cursor ?? 0, () => $"{site} {group} {holder.Epoch} {request.GetType().Name}: {standing}");
        if (request is TidyCells) cells?.CheckContent(this, group);
        invariants.OnStore(this, group);
        return standing;
    }, answer);

    /// <summary>A small durable write, for the proof that the store still takes them.</summary>
    public void Probe(Action<string> answer) => Take(() => Incarnation, answer);

    /// <summary>Does something at the store, unless it is down.</summary>
    public void Take<T>(Func<T> work, Action<T> answer)
    {
        if (IsDown) return;
        world.At(world.Between(0.1, 1 + Slowness), () =>
        {
            if (!IsDown) answer(work());
        });
    }

    /// <summary>Restarts as a new incarnation, with only a prefix of its data and no fence.</summary>
    public void LoseTail()
    {
        if (mutant != Mutant.SameIncarnationAfterLoss) Incarnation = StoreNumbers.Name($"{site}{++_life}", number);
        for (var i = 0; i < _groups.Length; i++)
        {
            var had = _groups[i].Log.Copy();
            // The remaining data is a consistent snapshot: the states are never ahead of the log.
            var least = (int)Math.Max(0, Math.Max(_states[i].Place, _groups[i].Current.Newest) - had.Base);
            var kept = had with { Entries = [.. had.Entries.Take(world.Random.Next(least, had.Entries.Count + 1))], Committed = had.Base };
            _groups[i] = cells is not null && world.Chance(0.3) ? new(Incarnation) : _groups[i].AfterLoss(Incarnation, kept);
            _hasLost[i] = true;
            invariants.OnLostTail(this, new GroupId(i));
        }
    }

    /// <summary>Mutant: whichever version of a cell arrives last is kept.</summary>
    private StoredCell AsNewest(GroupId group, string copy, StoredCell cell)
    {
        var key = (group, copy, cell.Name);
        _staged[key] = Math.Max(cell.Place, _staged.GetValueOrDefault(key));
        return cell with { Place = _staged[key] };
    }

    private LogReply ApplyWithCells(GroupId group, StoreRequest request)
    {
        var (stored, wasReceiving) = (Group(group), Log(group).IsReceiving);
        if (mutant == Mutant.InstallOfIncompleteCopy && request.Completion is { } completion)
            stored.Execute(
                new(request.StoreIncarnation, request.Epoch, request.Nonce),
                new ReceiveChanges(completion.Copy, request.Copy.Base, 0, "", [], []));
        var reply = stored.Execute(request);
        if (request.Kind == StoreRequestKind.Install && wasReceiving && !stored.Log.IsReceiving) _hasLost[group.Value] = false;
        if (request.Kind is StoreRequestKind.Install or StoreRequestKind.Trim) cells?.CheckContent(this, group);
        return reply;
    }

    private LogReply Apply(GroupId group, StoreRequest request, GroupState? copied)
    {
        var log = Log(group);
        // Mutant: the store assumes that the sender is the expected one.
        if (mutant == Mutant.NoFence && request.Epoch <= log.FenceEpoch)
            request = request with { Epoch = log.FenceEpoch, Nonce = log.FenceNonce };
        if (mutant == Mutant.FenceWithoutNonce && request.Epoch == log.FenceEpoch)
        {
            if (request.Nonce != log.FenceNonce) Invariants.OnForeignNonce(site, group, request.Epoch);
            request = request with { Nonce = log.FenceNonce };
        }

        if (mutant == Mutant.AppendBehindForeignEntries && request.Kind == StoreRequestKind.Append && !log.IsReceiving
            && request.After <= log.Last && request.Epoch >= log.FenceEpoch)
        {
            // Mutant: the existing entries are assumed to be the sender's.
            var agreed = Math.Max(request.Committed, log.Base);
            LogEntry[] taken =
                [.. log.Entries.Where(e => e.Sequence > agreed && e.Sequence <= request.After)
                    .Select(e => e with { Epoch = request.Epoch })];
            request = request with { After = request.After - taken.Length, Entries = [.. taken, .. request.Entries] };
        }

        var before = log.Copy();
        var wasReceiving = log.IsReceiving;
        var reply = request.ApplyTo(log);
        // States advance before the log is trimmed; observers see both change at once.
        if (log.Base > before.Base && request.Kind == StoreRequestKind.Trim)
            foreach (var entry in before.Entries.Take((int)(log.Base - before.Base))) _states[group.Value].Apply(entry);
        if (mutant == Mutant.CopyBeforeReceipt && request.Kind == StoreRequestKind.Install && reply.Status == LogStatus.Gap)
        {
            // Mutant: the gap between the early copy and the first received entry goes unnoticed, and stays empty.
            LogEntry[] hole =
                [.. Enumerable.Range((int)request.Copy.Last + 1, 50).Select(i => new LogEntry(request.Epoch, i, default, default))];
            for (var length = 1; length <= hole.Length && reply.Status == LogStatus.Gap; length++)
                reply = (request with { Copy = request.Copy with { Entries = [.. request.Copy.Entries, .. hole.Take(length)] } }).ApplyTo(
                    log);
        }

        // An installed copy brings its states along; a late or repeated one does not.
        if (copied is not null && wasReceiving && !log.IsReceiving) _states[group.Value] = copied.Copy();

        return reply;
    }
}
