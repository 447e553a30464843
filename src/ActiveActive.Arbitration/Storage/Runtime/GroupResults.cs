using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.Arbitration;

/// <summary>
/// Finds the results that one held group keeps as records (S5): in the entries not yet trimmed, or else in the store, unless the filter
/// rules that out. Thread-safe.
/// </summary>
internal sealed class GroupResults(int filterBytes)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<UInt128, StoredRecord> _untrimmed = [];
    private readonly RecordFilter _filter = new(filterBytes);
    private Filling _filling;

    private enum Filling
    {
        NotBegun,
        UnderWay,
        Done,
    }

    public void OnCommitted(CommitBody body)
    {
        if (body.Records.Count == 0) return;
        lock (_gate)
            foreach (var record in body.Records)
            {
                _untrimmed[record.Key] = record;
                _filter.Add(record.Key, record.At);
            }
    }

    /// <summary>The local store has an entry's records by now.</summary>
    public void OnTrimmed(CommitBody body)
    {
        if (body.Records.Count == 0) return;
        lock (_gate)
            foreach (var record in body.Records)
                if (_untrimmed.Remove(record.Key, out var kept) && !kept.Value.Equals(record.Value)) _untrimmed[record.Key] = kept;
    }

    public bool IsInLog(UInt128 key)
    {
        lock (_gate) return _untrimmed.ContainsKey(key);
    }

    public void Expire(long upTo)
    {
        lock (_gate) _filter.Expire(upTo);
    }

    /// <summary>Finds the unexpired records among some keys that were committed before this call.</summary>
    /// <exception cref="ActiveActiveException">The hold has ended, or the store did not answer; not applied.</exception>
    public async ValueTask<Dictionary<UInt128, StoredRecord>> FindAsync(IOwnership engine, HeldGroup held, IEnumerable<UInt128> keys)
    {
        var (found, unknown) = (new Dictionary<UInt128, StoredRecord>(), new List<UInt128>());
        if (engine.Stores.OwnCells is not { } store) return found;
        var expired = (engine.Clock.GetUtcNow() - engine.Options.ResultRetention).ToUnixTimeMilliseconds();
        lock (_gate)
        {
            foreach (var key in keys)
            {
                if (_untrimmed.TryGetValue(key, out var record)) Keep(record);
                else if (_filling != Filling.Done || _filter.MayContain(key, expired)) unknown.Add(key);
            }

            if (_filling == Filling.NotBegun)
            {
                _filling = Filling.UnderWay;
                _ = Task.Run(() => FillAsync(engine, held, store));
            }
        }

        if (unknown.Count == 0) return found;
        engine.Metrics.LookedUp();
        foreach (var record in await ReadAsync(held, store, unknown).ConfigureAwait(false) ?? throw engine.Locator.Refusal(held.Group))
            Keep(record);
        return found;

        void Keep(StoredRecord record)
        {
            if (record.At > expired) found[record.Key] = record;
        }
    }

    private static async Task<IReadOnlyList<StoredRecord>?> ReadAsync(HeldGroup held, ICellStore store, List<UInt128> keys)
    {
        try
        {
            return await store.ReadRecordsAsync(held.Group, held.Source, keys, held.OwnershipLost).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (held.OwnershipLost.IsCancellationRequested)
        {
            return null;
        }
        catch (Exception error) when (error is StoreException or FormatException)
        {
            throw new OwnerUnreachableException($"the store could not say whether the operation was applied before: {error.Message}");
        }
    }

    /// <summary>Adds the keys that earlier holders stored, as far as they fit. Until then every id is looked up.</summary>
    private async Task FillAsync(IOwnership engine, HeldGroup held, ICellStore store)
    {
        var outcome = Filling.NotBegun;
        try
        {
            var after = 0L;
            while (await store.ReadKeysAsync(held.Group, held.Source, after, held.OwnershipLost).ConfigureAwait(false) is { } page)
            {
                if (page.Count == 0 || !page.All(batch => TryAdd(engine, batch)))
                {
                    outcome = Filling.Done;
                    return;
                }

                after = page[^1].Place;
            }
        }
        catch (Exception error) when (error is StoreException or OperationCanceledException)
        {
            // The next lookup begins again.
        }
        finally
        {
            lock (_gate) _filling = outcome;
        }
    }

    /// <returns>False if the filter is full: the rest is not worth reading, and is missing until it has expired.</returns>
    private bool TryAdd(IOwnership engine, RecordKeys batch)
    {
        var now = engine.Clock.GetUtcNow();
        lock (_gate)
        {
            foreach (var key in batch.Keys) _filter.Add(key, batch.At);
            if (!_filter.IsBlind((now - engine.Options.ResultRetention).ToUnixTimeMilliseconds())) return true;
            _filter.Miss(Math.Max(batch.At, now.ToUnixTimeMilliseconds()));
            return false;
        }
    }
}
