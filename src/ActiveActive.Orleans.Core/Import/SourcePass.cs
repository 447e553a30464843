using System.IO.Hashing;
using System.Text;
using ActiveActive.Arbitration;

namespace ActiveActive.Silo.Import;

/// <summary>One pass over the rows of an <see cref="ImportSource"/>, a batch at a time. Not thread-safe.</summary>
internal sealed class SourcePass(ImportSource source, ImportPass resumed, ImportSources sources, RowImports rows, TimeProvider time)
{
    /// <summary>The keys that one listing keeps. It ends before they are imported, or a query would stay open for hours.</summary>
    private const int MostKeys = 250_000;

    /// <summary>A provider's pool of connections also serves the grains that are being called.</summary>
    private const int AtOnce = 8;

    /// <summary>How long a group may be unowned: as long as a lost site holds on to it.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(500);

    private Queue<(StoredKey Key, ulong Hash)> _listed = [];
    private bool _isListedToTheEnd;

    public ImportPass Progress { get; private set; } = resumed;

    /// <summary>Imports the next rows. One that fails holds up no other.</summary>
    /// <returns>How many there were; 0 at the end.</returns>
    /// <exception cref="InvalidRequestException">They cannot be listed.</exception>
    /// <exception cref="Exception">Whatever the provider's listing throws.</exception>
    public async Task<int> StepAsync(int most, CancellationToken cancellationToken)
    {
        if (_listed.Count == 0 && !_isListedToTheEnd) await ListAsync(cancellationToken);
        List<(StoredKey Key, ulong Hash)> batch = [];
        while (batch.Count < most && _listed.TryDequeue(out var next)) batch.Add(next);
        if (batch is []) return 0;
        var (digest, obstacle) = (Progress.Digest, Progress.Obstacle);
        var options = new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(batch, options, async (row, stop) =>
        {
            try
            {
                if (await ImportAsync(row.Key, stop) is { } eTag) Interlocked.Add(ref digest, HashOf($"{row.Key.Key}\n{eTag}"));
            }
            catch (Exception error) when (error is not OutOfMemoryException && !stop.IsCancellationRequested)
            {
                Interlocked.CompareExchange(ref obstacle, Operations.ConcernLog.Cut(error.Message), null);
            }
        });
        Progress = new() { Cursor = batch[^1].Hash, Rows = Progress.Rows + batch.Count, Digest = digest, Obstacle = obstacle };
        return batch.Count;
    }

    private static ulong HashOf(string text) => XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(text));

    /// <summary>Keeps the keys with the least hashes after the cursor. A listing has no order, and may name a key twice.</summary>
    private async Task ListAsync(CancellationToken cancellationToken)
    {
        var least = new SortedSet<(ulong Hash, string Key, bool IsSure)>();
        _isListedToTheEnd = true;
        await foreach (var key in sources.ListAsync(source, isUnattended: true, cancellationToken))
        {
            var hash = HashOf(key.Key);
            if (hash <= Progress.Cursor || !least.Add((hash, key.Key, key.IsSure)) || least.Count <= MostKeys) continue;
            least.Remove(least.Max);
            _isListedToTheEnd = false;
        }

        _listed = new(least.Select(one => (new StoredKey(one.Key, one.IsSure), one.Hash)));
    }

    private async Task<string?> ImportAsync(StoredKey key, CancellationToken cancellationToken)
    {
        for (var began = time.GetTimestamp(); ; await Task.Delay(RetryPause, time, cancellationToken))
        {
            try
            {
                return await rows.ImportAsync(source, key);
            }
            catch (Exception error) when (StrongRefusals.IsNotItsOwn(error) && time.GetElapsedTime(began) < Patience)
            {
                // The group is changing hands.
            }
        }
    }
}
