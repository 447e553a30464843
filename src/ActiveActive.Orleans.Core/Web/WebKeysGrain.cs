using ActiveActive.Arbitration;
using Orleans.Concurrency;
using Orleans.Storage;

namespace ActiveActive.Silo.Web;

/// <inheritdoc cref="IWebKeysGrain"/>
/// <remarks>A worker that asks the group's holder, so that it works while that is still a silo of 0.2.0, which lacks this class.</remarks>
[StatelessWorker(1), GrainType(Type), Reentrant]
internal sealed class WebKeysGrain(ISiloContext engine) : Grain, IWebKeysGrain
{
    public const string Type = "aa.web-keys";

    private string Cell => StateRecord.CellOf(GrainContext.GrainId, "ring");

    private IStateRecords Group => GroupRecordsGrain.Of(GrainFactory, engine.GroupOf(GrainContext.GrainId), engine.Groups);

    /// <inheritdoc/>
    public async Task<SealedRing> ReadAsync()
    {
        var record = await Group.ReadAsync(Cell);
        return new(record.Bytes.IsEmpty ? [] : StorageForms.OpaqueIn(record.Bytes).ToArray(), record.ETag);
    }

    /// <inheritdoc/>
    public async Task<bool> TryReplaceAsync(SealedRing ring)
    {
        try
        {
            await Group.WriteAsync(Cell, [.. StorageForms.OpaqueMark, .. ring.Bytes], ring.ETag);
            return true;
        }
        catch (InconsistentStateException)
        {
            return false;
        }
    }
}
