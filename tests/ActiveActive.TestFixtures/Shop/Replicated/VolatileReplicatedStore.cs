using System.Collections.Concurrent;
using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using ActiveActive.Store;

namespace ActiveActive.Tests.Shop;

/// <summary>
/// One site's replicated store in memory, with injectable faults. Like the real script, it checks version and incarnation and writes
/// atomically. Thread-safe.
/// </summary>
public sealed class VolatileReplicatedStore(SiteId site)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<(GrainId Grain, string State), GrainRecord> _records = [];
    private readonly ConcurrentDictionary<string, ConcurrentQueue<WriteFault>> _faults = new();
    private readonly ConcurrentDictionary<string, (int After, int Times)> _unreadable = new();
    private readonly ConcurrentDictionary<string, int> _writes = new();
    private ulong _lives;

    public SiteId Site => site;

    public static string Incarnation => "i1";

    public static ReplicatedKeys Keys { get; } = new("volatile");

    /// <summary>The number of writes of this state and key.</summary>
    public int WritesOf(string state, string key) => _writes.GetValueOrDefault($"{state}/{key}");

    /// <summary>Injects a fault into the next write of this state and key; several faults queue up.</summary>
    public void Arm(string state, string key, WriteFault fault) => _faults.GetOrAdd($"{state}/{key}", _ => new()).Enqueue(fault);

    /// <summary>Fails a number of reads of this state and key, after letting some succeed.</summary>
    public void ArmRead(string state, string key, int after = 0, int times = 1) => _unreadable[$"{state}/{key}"] = (after, times);

    /// <summary>Every state there is, as another site would be sent it.</summary>
    public IReadOnlyList<(GrainId Grain, string State, GrainRecord Record)> All()
    {
        lock (_gate) return [.. _records.Select(r => (r.Key.Grain, r.Key.State, r.Value))];
    }

    internal GrainLife TakeLife()
    {
        lock (_gate) return new GrainLife(site, Incarnation, ++_lives);
    }

    internal GrainRecord Read(GrainId grain, string state)
    {
        var name = $"{state}/{grain.Key}";
        lock (_gate)
        {
            if (_unreadable.TryGetValue(name, out var armed))
            {
                _unreadable[name] = armed.After > 0 ? (armed.After - 1, armed.Times) : (0, armed.Times - 1);
                if (armed is { After: 0, Times: > 0 }) throw new StoreException(CallOutcome.NotApplied, "not read, as armed");
            }

            return _records.GetValueOrDefault((grain, state), GrainRecord.None);
        }
    }

    internal GrainCommit Write(GrainId grain, string state, GrainWrite write)
    {
        var name = $"{state}/{grain.Key}";
        _writes.AddOrUpdate(name, 1, (_, n) => n + 1);
        var fault = _faults.TryGetValue(name, out var armed) && armed.TryDequeue(out var next) ? next : WriteFault.None;
        switch (fault)
        {
            case WriteFault.NotSent: throw new StoreException(CallOutcome.NotApplied, "not sent, as armed");
            case WriteFault.Lost: throw new StoreException(CallOutcome.Unknown, "lost, as armed");
            case WriteFault.LostAndLate: throw new NotSupportedException();
        }

        var commit = Commit(grain, state, write);
        return fault == WriteFault.AppliedUnconfirmed
            ? throw new StoreException(CallOutcome.Unknown, "applied without an answer, as armed") : commit;
    }

    private GrainCommit Commit(GrainId grain, string state, GrainWrite write)
    {
        lock (_gate)
        {
            var found = _records.GetValueOrDefault((grain, state), GrainRecord.None);
            if (write.Incarnation != Incarnation) return new GrainCommit(GrainCommitStatus.NewIncarnation, write.ExpectedVersion, 0);
            if (found.Version != write.ExpectedVersion) return new GrainCommit(GrainCommitStatus.Conflict, found.Version, 0);
            var next = found with { Version = found.Version + 1, Schema = write.Schema, State = write.State };
            if (write.Conflicts is { Slots.Count: > 0 } conflicts)
                next = next with
                {
                    Conflicts =
                    [.. found.Conflicts.ExceptBy(conflicts.Slots.Select(s => s.Slot), c => c.Slot), .. conflicts.Slots],
                    ConflictCount = conflicts.Count
                };
            if (write.Pending is { } pending)
            {
                next = next with
                {
                    Life = write.Life,
                    Delta = pending.Delta,
                    From = pending.From,
                    To = pending.To,
                    Since = pending.Since,
                    Shipped = found.Life == write.Life ? found.Shipped : 0,
                    Operations = [.. found.Operations.Where(o => write.Operations.All(w => w.Slot != o.Slot)), .. write.Operations],
                    OperationCount = write.OperationCount,
                };
            }

            _records[(grain, state)] = next;
            return new GrainCommit(GrainCommitStatus.Committed, next.Version, next.Shipped);
        }
    }
}
