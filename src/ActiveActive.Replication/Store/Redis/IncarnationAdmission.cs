using System.Globalization;
using ActiveActive.Store;
using StackExchange.Redis;

namespace ActiveActive.Replication;

/// <summary>
/// Compares the server's run id with the recorded one and settles the incarnation, before any script that writes state is loaded. Silos
/// that still carry the old incarnation are refused by every partition once this is done (G5, F12).
/// </summary>
internal sealed class IncarnationAdmission(ReplicatedKeys keys, Incarnations incarnations) : IStoreAdmission, IStoreAudit
{
    private static readonly StoreScript Admit = StoreScript.FromResource(typeof(IncarnationAdmission).Assembly, "incarnation-admit");
    private static readonly StoreScript Adopt = StoreScript.FromResource(typeof(IncarnationAdmission).Assembly, "partition-adopt");

    public Incarnations Incarnations => incarnations;

    /// <summary>This silo's fields in a hash of <see cref="WriteCounts"/>.</summary>
    public RedisValue[] CountFields { get; } = [.. Enumerable.Range(0, WriteCounts.Slots)
        .Select(slot => (RedisValue)string.Create(CultureInfo.InvariantCulture, $"{incarnations.Writer}.{slot}"))];

    /// <inheritdoc/>
    public Task<bool> HasAllAsync(IDatabase store) => incarnations.HasAllAsync(async partition => Array.ConvertAll(
        await store.HashGetAsync(keys.WriteCounts(partition), CountFields).ConfigureAwait(false),
        count => count.TryParse(out long number) ? number : 0));

    public async ValueTask<string?> AdmitAsync(StoreServerFacts facts, IStoreEvaluator store, CancellationToken cancellationToken)
    {
        if (facts.RunId.Length == 0) return "it reports no run_id, so a restart would go unnoticed: use redis-server or Garnet.";
        // Read before the store's own: a partition whose incarnation has changed by its turn was moved by a later admission, and must not
        // go back.
        var found = await Task.WhenAll(Enumerable.Range(0, keys.Count).Select(partition => AdoptAsync(store, partition)))
            .ConfigureAwait(false);
        var flushesFirst = StoreSettingsCheck.Durability(facts) == StoreDurability.PowerLoss;
        var (settled, refusal) = await incarnations.FindAsync(async asked => (string[]?)await store.EvaluateAsync(
            Admit, [keys.Identity],
            [facts.RunId, asked.Fresh, flushesFirst, facts.MayBePromoted, facts.ReplicationId, asked.Damaged, asked.Restored])
            .ConfigureAwait(false)).ConfigureAwait(false);
        if (settled is not { Value: var incarnation }) return refusal;
        cancellationToken.ThrowIfCancellationRequested();
        var adopted = await Task.WhenAll(
            found.Index().Where(p => p.Item != incarnation).Select(p => AdoptAsync(store, p.Index, p.Item, incarnation)))
            .ConfigureAwait(false);
        if (adopted.Any(i => i != incarnation)) throw new RedisException("it has since started a new incarnation.");
        incarnations.Settle(settled);
        return null;
    }

    private async Task<string> AdoptAsync(IStoreEvaluator store, int partition, params RedisValue[] change) =>
        (string)(await store.EvaluateAsync(Adopt, [keys.Partition(partition)], change).ConfigureAwait(false))!;
}
