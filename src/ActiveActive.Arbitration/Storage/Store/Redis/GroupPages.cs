using System.Globalization;
using System.Runtime.CompilerServices;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;
using StackExchange.Redis;

namespace ActiveActive.Arbitration;

/// <summary>Reads what lies beneath a group's log for a backup, in pages of a few megabytes, while it is written to.</summary>
internal sealed class GroupPages(ScriptedStore store, StrongKeys keys, GroupId group, string generation)
{
    private const int MostCells = 64;
    private const int BytesOfCells = 4 << 20;
    private const int MostBatches = 128;
    private const int MostRecords = 8_192;

    /// <summary>Every cell, also the empty ones: in format 1 they replace what an earlier reading found.</summary>
    public async IAsyncEnumerable<IEnumerable<BackupRecord>> CellsAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        // Only the cells read so far tell how large the next may be.
        for (var (after, most) = ("", 4); ;)
        {
            var names = await store.ReadRangeAsync(keys.Index(group, generation), after, most, cancellationToken: cancellationToken)
                .ConfigureAwait(false);
            var cells = await Task.WhenAll(names.Select(name => store.ReadAllAsync(keys.Cell(group, generation, name), cancellationToken)))
                .ConfigureAwait(false);
            yield return names.Zip(cells).Where(cell => cell.Second.Length > 0).Select(cell => new BackupRecord(
                BackupPart.Strong, group.Value, cell.First,
                [.. cell.Second.Select(field => new BackupField(field.Name.ToString(), (ReadOnlyMemory<byte>)field.Value))]));
            if (names.Count < most) yield break;
            var largest = cells.Max(cell => cell.Sum(field => field.Value.Length()));
            (after, most) = (names[^1], (int)Math.Clamp(BytesOfCells / (largest + 1), 1, Math.Min(4 * most, MostCells)));
        }
    }

    /// <summary>The results up to a position. Later ones are in the entries.</summary>
    public async IAsyncEnumerable<IEnumerable<BackupRecord>> BatchesAsync(
        long upTo, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var set = keys.Set(group, generation);
        var (records, batches) = (set[4], set[5]);
        while (await store.ReadHighestAsync(batches, 0, upTo, 0, MostBatches, cancellationToken).ConfigureAwait(false) is [_, ..] found)
        {
            long[] places = [.. found.Select(batch => (long)batch.Score)];
            var lists = await store.ReadAsync(
                records, [.. places.Select(place => string.Create(CultureInfo.InvariantCulture, $"b{place}"))], cancellationToken)
                .ConfigureAwait(false);
            var (reads, count) = (new List<Task<BackupRecord>>(), 0L);
            for (var i = 0; i < places.Length; i++)
            {
                if (!lists[i].IsNullOrEmpty) reads.Add(ReadBatchAsync(records, places[i], (byte[])lists[i]!, cancellationToken));
                count += lists[i].Length() / StoredRecord.KeyBytes;
                if (count < MostRecords && i < places.Length - 1) continue;
                yield return (await Task.WhenAll(reads).ConfigureAwait(false)).Where(batch => batch.Fields.Count > 1);
                (reads, count) = ([], 0);
            }

            upTo = places[^1] - 1;
        }
    }

    private async Task<BackupRecord> ReadBatchAsync(RedisKey records, long place, byte[] list, CancellationToken cancellationToken)
    {
        byte[][] wanted = [.. list.Chunk(StoredRecord.KeyBytes)];
        var values = await store.ReadAsync(records, [.. wanted], cancellationToken).ConfigureAwait(false);
        return StrongRecords.Batch(
            group.Value, place, wanted.Zip(values).Where(r => !r.Second.IsNull).Select(r => (r.First, (byte[])r.Second!)));
    }
}
