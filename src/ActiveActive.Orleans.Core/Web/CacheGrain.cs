using System.Globalization;
using ActiveActive.Arbitration;
using ActiveActive.Silo.Web.Core;
using Orleans.Concurrency;

namespace ActiveActive.Silo.Web;

/// <inheritdoc cref="ICacheGrain"/>
[GrainType("aa.cache"), GlobalSingleInstance, AwaitsOwner, Reentrant]
internal sealed class CacheGrain : Grain, ICacheGrain
{
    private const int PagesAtOnce = 16;

    /// <summary>Room in a cell for a page's head.</summary>
    private const int HeadBytes = 64;

    private static readonly string[] Names =
        [.. Enumerable.Range(0, CachePage.Pages).Select(number => number.ToString(CultureInfo.InvariantCulture))];

    private readonly CacheShard _shard = new();
    private readonly SemaphoreSlim?[] _turns = new SemaphoreSlim?[CachePage.Pages];

    /// <summary>What each page of <see cref="_shard"/> was decoded from.</summary>
    private readonly ReadOnlyMemory<byte>[] _stored = new ReadOnlyMemory<byte>[CachePage.Pages];

    private readonly GrainCells _cells;
    private readonly TimeProvider _time;
    private Task? _loading;
    private Task? _evicting;

    public CacheGrain(IStateHost engine, TimeProvider time)
    {
        _cells = new(engine, GrainContext.GrainId, GrainContext.GetComponent<StrongActivation>()!.UseRecords());
        _time = time;
    }

    private long Now => _time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <inheritdoc/>
    public Task<ReadOnlyMemory<byte>?> GetAsync(string key, bool wantsValue) => InTurnAsync(CachePage.NumberOf(key), async (number, page) =>
    {
        var now = Now;
        if (page.Find(key) is not { } entry) return (ReadOnlyMemory<byte>?)null;
        var hasExpired = _shard.HasExpired(entry, now);
        // An expiry is stored before anybody learns of it: the next owner knows less, and has another clock.
        if (hasExpired || entry.MustStoreUseAt(now)) await ChangeAsync(number, now, _ => false, hasExpired ? null : entry.UsedAt(now));
        if (hasExpired) return null;
        _shard.NoteUse(key, now);
        return wantsValue ? entry.Value : (ReadOnlyMemory<byte>?)null;
    });

    /// <inheritdoc/>
    public async Task SetAsync(CacheWrite write)
    {
        await LoadAsync();
        await InTurnAsync(CachePage.NumberOf(write.Key), async (number, _) =>
        {
            var now = Now;
            var endsAt = write.Lifetime is { } lifetime ? now + Milliseconds(lifetime) : CacheEntry.Never;
            var entry = new CacheEntry(write.Key, endsAt, Milliseconds(write.Sliding ?? TimeSpan.Zero), now, write.Value);
            await ChangeAsync(number, now, _ => false, entry.UsedAt(now));
            _shard.NoteUse(write.Key, now);
            return true;
        });
        while (_shard.Bytes > write.Room) await (_evicting = _evicting is { IsCompleted: false } ? _evicting : EvictAsync(write.Room));
    }

    /// <inheritdoc/>
    public Task RemoveAsync(string key) => DropAsync(CachePage.NumberOf(key), entry => entry.Key == key);

    /// <inheritdoc/>
    public async Task<long> SweepAsync()
    {
        await LoadAsync();
        var now = Now;
        await ForEachAsync(
            Enumerable.Range(0, CachePage.Pages).Where(number => _shard[number].Entries.Any(entry => _shard.HasExpired(entry, now))),
            number => DropAsync(number, _ => false));
        return _shard.Bytes;
    }

    private static long Milliseconds(TimeSpan time) => (long)Math.Ceiling(time.TotalMilliseconds);

    private static async Task ForEachAsync<T>(IEnumerable<T> items, Func<T, Task> act)
    {
        foreach (var some in items.Chunk(PagesAtOnce)) await Task.WhenAll(some.Select(act));
    }

    /// <summary>Reads all pages, once: the size is of all. Reading one entry needs only its own.</summary>
    private Task LoadAsync() => _loading is { IsFaulted: false } ? _loading : _loading = ForEachAsync(
        Enumerable.Range(0, CachePage.Pages), number => InTurnAsync(number, (_, _) => Task.FromResult(true)));

    private Task EvictAsync(long room) => ForEachAsync(
        _shard.Excess(room, Now).GroupBy(entry => CachePage.NumberOf(entry.Key)),
        // One that has been written since is another entry.
        page => DropAsync(page.Key, entry => page.Any(old => old.Key == entry.Key && old.UsedBy == entry.UsedBy)));

    private Task<bool> DropAsync(int number, Predicate<CacheEntry> removed) =>
        InTurnAsync(number, (_, _) => ChangeAsync(number, Now, removed, added: null));

    /// <summary>Gives a page to one user at a time, as it is committed and only under a valid lease.</summary>
    private async Task<T> InTurnAsync<T>(int number, Func<int, CachePage, Task<T>> use)
    {
        var turn = _turns[number] ??= new(1);
        await turn.WaitAsync();
        try
        {
            Note(number, (await _cells.ReadAsync(Names[number])).Bytes);
            return await use(number, _shard[number]);
        }
        finally
        {
            turn.Release();
        }
    }

    private async Task<bool> ChangeAsync(int number, long now, Predicate<CacheEntry> removed, CacheEntry? added)
    {
        var next = _shard.Change(_shard[number], now, removed, added, _cells.MaxBytes - HeadBytes);
        if (ReferenceEquals(next, _shard[number])) return false;
        var bytes = next.Encode();
        await _cells.WriteAsync(Names[number], bytes, StateRecord.AnyETag);
        Note(number, bytes);
        return true;
    }

    /// <summary>The entries' values are parts of the cell's bytes, so that memory has them once.</summary>
    private void Note(int number, ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Equals(_stored[number])) return;
        _shard.Note(number, _cells.Decode(Names[number], bytes, CachePage.Decode));
        _stored[number] = bytes;
    }
}
