using ActiveActive.Protocol.Replication;

namespace ActiveActive.Simulation.Replicated;

/// <summary>The archive of operations, and patches.</summary>
internal sealed partial class SimulatedStore
{
    /// <summary>operations-archive, which runs before its commit, whatever becomes of that.</summary>
    public bool Archive(GrainWrite write) => Update(write.Incarnation, content => content with
    {
        Archive = content.Archive.SetItems(
            write.Eviction!.Operations.Select(slot => KeyValuePair.Create((write.Key, slot.Operation), slot))),
    });

    public OperationSlot[] LookUp(string grain, IEnumerable<UInt128> operations)
    {
        OperationSlot[] found =
            [.. operations.Where(o => Content.Archive.ContainsKey((grain, o))).Select(o => Content.Archive[(grain, o)])];
        simulation.FoundInArchive += found.Length;
        return simulation.Options.Mutant != ReplicatedMutant.OperationForgottenEarly
            ? found : Array.FindAll(found, slot => Content.Grains.GetValueOrDefault(grain)?.Archived.Newest - slot.At < 5_000);
    }

    /// <summary>Adds a write's operations and its state to a grain.</summary>
    private (StoreContent Content, GrainRecord Record) Keep(GrainRecord record, GrainWrite write)
    {
        var content = Content;
        foreach (var slot in write.Operations)
        {
            // S5. A grain that is removed forgets its operations.
            if (write.Key[0] != 't' && content.Committed.Contains((write.Key, slot.Operation)))
                throw new InvariantBrokenException($"S5: operation {slot.Operation} of {write.Key} was applied twice at {site}");
            content = content with { Committed = content.Committed.Add((write.Key, slot.Operation)) };
        }

        record = record with
        {
            Operations = [.. record.Operations.Where(o => !write.Operations.Any(w => w.Slot == o.Slot)), .. write.Operations],
            OperationCount = write.Operations.Count > 0 ? write.OperationCount : record.OperationCount,
            Archived = write.Eviction?.Mark ?? record.Archived,
        };
        var stored = new StoredState(write.State, []);
        if (write.Patch is { } patch)
        {
            simulation.Patches++;
            stored = content.Stored[write.Key];
            stored = stored with { Patches = [.. stored.Patches.Take(patch.Number - 1), patch.Bytes] };
        }
        else if (write.ReplacedPatches != record.Patches.Count && simulation.Options.Mutant == ReplicatedMutant.None)
        {
            throw new InvariantBrokenException($"a whole write of {write.Key} at {site} left patches behind");
        }

        var (state, patches) = PutTogether(write.Key, stored);
        if (!state.Span.SequenceEqual(write.State.Span))
            throw new InvariantBrokenException($"G1: the patches of {write.Key} at {site} give another state than was written");
        return (content with { Stored = content.Stored.SetItem(write.Key, stored) }, record with { State = state, Patches = patches });
    }

    private (ReadOnlyMemory<byte> State, StoredPatches Patches) PutTogether(string grain, StoredState stored)
    {
        try
        {
            return StatePatch.Apply(stored.Whole, stored.Patches);
        }
        catch (FormatException error)
        {
            throw new InvariantBrokenException($"G1: {grain} at {site} cannot be read: {error.Message}");
        }
    }
}
