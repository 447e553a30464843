using System.Runtime.ExceptionServices;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Simulation.Strong;

/// <summary>
/// One step of a join, made by the product's <see cref="GroupCopier"/>. Its calls are events, and may be lost, late or repeated.
/// </summary>
internal sealed class SimulatedCopy(StrongSimulation simulation, CellHost host, SiteId site, StoreRequest join) : ICopyEnds
{
    private readonly World _world = simulation.World;
    private readonly CellInvariants _checks = simulation.Cells!;
    private readonly GroupId _group = host.Held.Group;
    private readonly SimulatedStore _source = simulation.Store(host.Silo.Site);
    private readonly SimulatedStore _joiner = simulation.Store(site);
    private CellWrite? _soundAt;
    private CellStanding? _sourceStanding;
    private long _readUpTo;
    private bool _hasSent;

    private Mutant Mutant => simulation.Options.Mutant;

    private GroupHolder Holder => host.Held.Holder;

    public async Task RunAsync()
    {
        try
        {
            var isTwo = host.IsFormatTwo || _source.Group(_group).Standing.IsFormatTwo;
            var reply = await UnlessSilentAsync(isTwo ? new GroupCopier(this, join).RunAsync()
                : join.Kind == StoreRequestKind.Install ? InstallInFormatOneAsync() : BeginInFormatOneAsync());
            if (reply is not null) Holder.OnReply(site, join, reply, host.Silo.MachineNow);
            else if (isTwo) Holder.OnCopyFailed(site, join, host.Silo.MachineNow);
        }
        catch (Exception error)
        {
            // Nobody awaits this, so an event ends the schedule.
            _world.At(0, ExceptionDispatchInfo.Capture(error).Throw);
        }
    }

    public Task<LogReply> AskSourceAsync(StoreRequest request) =>
        CallAsync<LogReply>(_source, answer => _source.Take(_group, request, null, answer));

    public async Task<CellStanding?> AskSourceAsync(CellRequest request) =>
        (_sourceStanding = await CallAsync<CellStanding?>(_source, answer => _source.Take(_group, host.Held.Source, request, answer)))
        is { } standing ? Doctor(standing) : null;

    public async Task<ChangePage?> ReadChangesAsync(long after)
    {
        if (await ReadAsync(stored => stored.ReadChanges(after, _world.Random.Next(1, 5))) is not { } page) return null;
        _readUpTo = page.UpTo;
        return page with { Source = Doctor(page.Source) };
    }

    public Task<LogReply> AskJoinerAsync(StoreRequest request)
    {
        // Mutant: the log is read again, and nobody compares its base with the copy.
        if (Mutant == Mutant.InstallOfIncompleteCopy && request.Completion is not null)
            request = request with { Copy = _source.Log(_group).Copy().UpTo(request.After) };
        return CallAsync<LogReply>(_joiner, answer => _joiner.Take(_group, request, null, answer));
    }

    public async Task<CellStanding?> AskJoinerAsync(string incarnation, CellRequest request)
    {
        if (request is ReceiveChanges part)
        {
            CountPart(part);
            if (Mutant == Mutant.CursorPassesUnansweredPart) request = part with { Cursor = Math.Max(part.Cursor, _readUpTo) };
        }

        var holder = host.Held.Source with { Incarnation = incarnation };
        var (standing, soundAt) = await CallAsync<(CellStanding?, CellWrite?)>(
            _joiner, answer => _joiner.Take(_group, holder, request, found => answer((found, _checks.SoundBase(_joiner, _group)))));
        _soundAt = soundAt;
        return Mutant == Mutant.LineageIgnored && standing is not null
            ? standing with { Lineage = _source.Group(_group).Standing.Lineage } : standing;
    }

    public void OnBegun(BeginCopy copy)
    {
        _world.Note("copies", copy.Since, () => $"{_group} to {site}: {copy}");
        _checks.Count(copy.IsFull ? CellEvent.FullCopy : CellEvent.CopyOfChanges);
        if (copy.IsFull && Mutant == Mutant.None) _checks.OnFullCopy(_group, _soundAt, host.Last, _sourceStanding!);
    }

    public bool OnAdvanced() => Holder.OnCopyAdvanced(site, join.Attempt, host.Silo.MachineNow);

    private static async Task<LogReply?> UnlessSilentAsync(Task<LogReply?> step)
    {
        try
        {
            return await step;
        }
        catch (TimeoutException)
        {
            return null;
        }
    }

    private CellStanding Doctor(CellStanding source) => Mutant == Mutant.HorizonIgnored ? source with { Horizon = 0 } : source;

    private void CountPart(ReceiveChanges part)
    {
        if (part.Cells.Any(cell => cell.HasOnlyResults)) _checks.Count(CellEvent.SplitCell);
        if (_hasSent || join.Kind != StoreRequestKind.BeginJoin) return;
        _hasSent = true;
        if (!part.Copy.StartsWith($"{join.Epoch.Value}.", StringComparison.Ordinal)) _checks.Count(CellEvent.InheritedCopy);
        else if (part.Copy != $"{join.Epoch.Value}.{join.Attempt}") _checks.Count(CellEvent.ResumedCopy);
    }

    private async Task<LogReply?> BeginInFormatOneAsync() => await AskJoinerAsync(join);

    /// <summary>The log is read first, so the cells may be ahead of its base.</summary>
    private async Task<LogReply?> InstallInFormatOneAsync()
    {
        var fence = new StoreRequest(join.Id, StoreRequestKind.Fence, join.Epoch, join.Nonce) { StoreIncarnation = join.SourceIncarnation };
        if ((await AskSourceAsync(fence)).Log is not { } log
            || await ReadAsync(stored => stored.Standing.IsFormatTwo ? null : stored.Current.Cells.Values.ToArray()) is not { } cells)
            return null;
        var holder = host.Held.Source with { Incarnation = join.StoreIncarnation };
        var isReceived = await CallAsync<bool>(_joiner, answer => _joiner.Take(
            () => _joiner.Group(_group).IsHeldBy(holder) && _joiner.Group(_group).Receive(join.Epoch, join.Attempt, cells), answer));
        if (!isReceived || !OnAdvanced()) return null;
        _checks.Count(CellEvent.CopyInFormatOne);
        return await AskJoinerAsync(join with { Copy = log.UpTo(join.After) });
    }

    private Task<T?> ReadAsync<T>(Func<StoredGroup, T?> read) where T : class => CallAsync<T?>(_source, answer =>
        _source.Take(() => _source.Group(_group).IsHeldBy(host.Held.Source) ? read(_source.Group(_group)) : null, answer));

    /// <exception cref="TimeoutException">No answer came.</exception>
    private Task<T> CallAsync<T>(SimulatedStore store, Action<Action<T>> ask)
    {
        var (done, here, there) = (new TaskCompletionSource<T>(), host.Silo.Site.Value, store.Site.Value);
        var loss = simulation.Options.HasLossyCopies ? 0.15 : 0.02 * (simulation.Options.Seed % 2);
        // A copy of a few cells would be over before any write or fault could meet it.
        if (store == _source || !_world.Mishap(loss)) Send(_world.Mishap(0.3) ? _world.Between(0, 200) : 0);
        if (store == _joiner && _world.Mishap(0.2)) Send(_world.Between(0, 2_000));
        _world.At(
            (long)(simulation.Timings.JoinTimeout / 4).TotalMicroseconds, () => host.Silo.Run(() =>
            {
                if (!done.Task.IsCompleted) done.SetException(new TimeoutException());
            }));
        return done.Task;

        void Send(long delay) => _world.At(delay, () => simulation.Links.Send(here, there, () => ask(
            answer => simulation.Links.Send(there, here, () => host.Silo.Run(() => done.TrySetResult(answer))))));
    }
}
