using System.Buffers.Binary;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.Simulation.Strong;

/// <summary>
/// The grains and the housekeeping of one hold, around the product's <see cref="HeldGroup"/>: loads, changes and deletes cells, trims and
/// tidies the stores.
/// </summary>
internal sealed class CellHost
{
    private const int Names = 12;
    private const int RetentionMilliseconds = 8_000;

    private readonly StrongSimulation _simulation;
    private readonly World _world;
    private readonly CellInvariants _checks;
    private readonly StrongStateOptions _options;
    private readonly long _turnsAt;
    private readonly long _skew;
    private readonly Dictionary<string, (ReadOnlyMemory<byte> State, PatchChain Chain)> _loaded = [];
    private bool _hasRecovered;

    public CellHost(StrongSimulation simulation, SimulatedSilo silo, HeldGroup held)
    {
        (_simulation, _world, _checks, Silo, Held) = (simulation, simulation.World, simulation.Cells!, silo, held);
        _options = new() { Timings = simulation.Timings, TrimEvery = TimeSpan.FromMilliseconds(_world.Random.Next(50, 600)) };
        // Each silo learns of the new format in its own time, and has its own wall clock.
        (_turnsAt, _skew) = (simulation.TurnsAt == 0 ? 0 : simulation.TurnsAt + _world.Between(0, 4_000), _world.Random.Next(500));
        Every(20, 120, () => Held.Trim(Silo.MachineNow, _options));
        // So few writes never fill a log, which is then trimmed at once, even during an install.
        if (_world.Chance(0.5)) Every(50, 600, () => Held.Holder.OnCheckpointed(Silo.Site, Held.Holder.Committed));
        Every(20, 400, WriteSome);
        Every(200, 1_200, Tidy);
    }

    public SimulatedSilo Silo { get; }

    public HeldGroup Held { get; }

    /// <summary>The end of this holder's log.</summary>
    public CellWrite Last { get; private set; } = CellWrite.Root;

    public bool IsFormatTwo => _world.Now >= _turnsAt;

    private CellHistory History => _checks.History(Held.Group);

    private long WallClock => (_world.Now / 1_000) + _skew;

    /// <returns>Whether nothing else is to be done about it.</returns>
    public bool Take(HolderOutput output)
    {
        if (output is not HolderRecovered) NoteHeartbeats();
        switch (output)
        {
            case SendToStore { Request.Kind: StoreRequestKind.BeginJoin or StoreRequestKind.Install } join:
                _ = new SimulatedCopy(_simulation, this, join.Site, join.Request).RunAsync();
                return true;
            case SendToStore send:
                History.OnSent(send.Request);
                return false;
            case HolderRecovered recovered:
                Held.OnRecovered(recovered.Log);
                Last = History.EndOf(recovered.Log);
                _hasRecovered = true;
                return true;
            case HolderCommitted committed:
                Held.OnCommitted(committed.Entries);
                foreach (var entry in committed.Entries)
                {
                    _checks.OnAcknowledged(Held.Holder, entry);
                    _simulation.Invariants.OnAcknowledged(Held.Group, entry.Operation);
                }

                return true;
            case HolderClosed:
                Held.Dispose();
                return false;
            default:
                return true;
        }
    }

    public void OnReply(SiteId site, StoreRequest request, LogReply reply)
    {
        if (request.Kind == StoreRequestKind.Trim && reply.Status == LogStatus.Accepted) Held.OnTrimmed(site, Silo.Site, reply.Confirmed);
    }

    /// <summary>The entries that the holder has made by itself.</summary>
    private void NoteHeartbeats()
    {
        while (_hasRecovered && Last.Place < Held.Holder.Last)
            History.AddHeartbeat(Held.Term, Last = new(Last, Heartbeat.Cell) { IsFormatTwo = true });
    }

    private void Every(double from, double to, Action action) => _world.At(_world.Between(from, to), () => Silo.Run(() =>
    {
        if (Held.Holder.Phase == HolderPhase.Closed) return;
        action();
        Every(from, to, action);
    }));

    private void WriteSome()
    {
        if (!Silo.WouldRead(Held.Group)) return;
        NoteHeartbeats();
        if (Held.Holder.Committed == Held.Holder.Last && _world.Chance(0.3)) _loaded.Clear();
        // A few cells are busy, and the others keep a mistake for long enough to be copied.
        do Write($"cell{_world.Random.Next(1 + _world.Random.Next(Names))}");
        while (_world.Chance(0.4));
    }

    private void Write(string name)
    {
        if (!_loaded.ContainsKey(name) && !TryLoad(name)) return;
        var (before, operation) = (_loaded[name], OperationId.Parse($"{Held.Holder.Epoch.Value}-{Last.Place + 1}"));
        var (state, isInCell) = (Change(before.State), !IsFormatTwo || _world.Chance(0.1));
        // Some are so large that their cell is copied in parts.
        var result = new byte[isInCell && IsFormatTwo && _simulation.Options.Seed % 8 == 0 ? 150_000 : 16];
        BinaryPrimitives.WriteInt64LittleEndian(result, WallClock);
        _world.Random.NextBytes(result.AsSpan(8, 8));
        var kept = Last.Cells.GetValueOrDefault(name)?.Results ?? [];
        var forgets = kept.Count > 2 || (kept.Count > 0 && _world.Chance(0.2));
        var (key, results) = (StoredRecord.KeyOf(name, operation), forgets ? kept.RemoveAt(0) : kept);
        var (patch, chain) = IsFormatTwo ? before.Chain.Next(BaseFor(name, before.State).Span, state) : default;
        var body = new CommitBody(name, isInCell ? [new(operation, result)] : [], forgets ? [kept[0].Operation] : [], patch ?? state)
        {
            Term = IsFormatTwo ? Held.Term : null,
            IsPatch = patch is not null,
            Records = isInCell ? [] : [new(key, result)],
        };
        if (Held.Holder.Submit(operation, body.Encode(), Silo.MachineNow) is null) return;
        _loaded[name] = (state, chain);
        History.Add(operation, Last = new(Last, name)
        {
            State = state,
            Results = isInCell ? results.Add((operation, WallClock, result)) : results,
            Record = isInCell ? null : (key, WallClock, result),
            IsFormatTwo = IsFormatTwo,
        });
        if (patch is not null || state.Length == 0) _checks.Count(patch is null ? CellEvent.Deletion : CellEvent.Patch);
        _world.Note("writes", Last.Place, () => $"{Held.Group} {operation} {name}: {body.State.Length} of {state.Length} bytes");
    }

    /// <summary>Mutant: the last committed state, although a later one is in flight.</summary>
    private ReadOnlyMemory<byte> BaseFor(string name, ReadOnlyMemory<byte> submitted) =>
        _simulation.Options.Mutant == Mutant.PatchOnWrongBase
            ? Last.At(Held.Holder.Committed).Cells.GetValueOrDefault(name)?.State : submitted;

    private byte[] Change(ReadOnlyMemory<byte> before)
    {
        if (!before.IsEmpty && _world.Chance(0.2)) return [];
        var isSmallChange = before.Length >= PatchChain.LeastState && _world.Chance(0.85);
        var fresh = new byte[isSmallChange || _world.Chance(0.3) ? _world.Random.Next(1, 40) : PatchChain.LeastState + 200];
        _world.Random.NextBytes(fresh);
        if (!isSmallChange) return fresh;
        var at = _world.Random.Next(before.Length - 40);
        return [.. before.Span[..at], .. fresh, .. before.Span[(at + _world.Random.Next(40))..]];
    }

    private bool TryLoad(string name)
    {
        var store = _simulation.Store(Silo.Site);
        if (store.IsDown || !store.Group(Held.Group).IsHeldBy(Held.Source)) return false;
        var cell = Held.Tail.Of(name).Aggregate(
            store.Group(Held.Group).Current.Cells.GetValueOrDefault(name) ?? StoredCell.None(name),
            (stored, entry) => stored.After(entry.Place, entry.Body));
        if (CellInvariants.Difference(cell, Last.Cells.GetValueOrDefault(name)) is { } difference)
            throw new InvariantBrokenException($"I11 {Held.Group}: loaded from {store.Member}, {difference}");
        cell = cell.Whole();
        _loaded[name] = (cell.State, cell.Chain);
        return true;
    }

    private void Tidy()
    {
        if (!IsFormatTwo || Held.Holder.Phase != HolderPhase.Serving) return;
        var tidy = new TidyCells(WallClock - RetentionMilliseconds, Held.TrimmedEverywhere(_simulation.Sites), _simulation.MostGraves);
        _checks.OnExpiring(tidy.ExpiredUpTo);
        foreach (var (site, incarnation) in Held.Holder.Required)
            _simulation.Links.Send(Silo.Site.Value, site.Value,
                () => _simulation.Store(site).Take(Held.Group, Held.Source with { Incarnation = incarnation }, tidy, _ => { }));
    }
}
