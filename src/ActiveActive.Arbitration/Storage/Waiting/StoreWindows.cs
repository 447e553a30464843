using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.Arbitration;

/// <summary>
/// What a silo has in flight to the stores. A burst waits here and not at a store, where it would hold up the probe that keeps the lease,
/// and make the other site's store seem silent. Thread-safe.
/// </summary>
internal sealed class StoreWindows(StrongStateOptions options, WaitingWork bounds)
{
    /// <summary>A store takes that well within <see cref="LeaseTimings.ResendEvery"/>. That is 50 MB/s at a 20 ms round trip.</summary>
    private const int SiloBytes = 1 << 20;

    /// <summary>In format 2, larger entries have room of their own, so that neither kind keeps the other out.</summary>
    private const int LargeBytes = 64 << 10;

    private const int MostLarge = SiloBytes / LargeBytes;

    /// <summary>What a lost holder leaves of both kinds must fit into one append.</summary>
    private const int MostOfAGroup = 512 - MostLarge;

    /// <summary>An idle group sends so little at once, whatever the others wait for: it may be a store that it does not use.</summary>
    private const int TinyBytes = 2 << 10;

    /// <summary>Each answer sets an activation going.</summary>
    private static readonly int ReadsAtOnce = Math.Clamp(32 * Environment.ProcessorCount, 64, 512);

    private readonly Window _small = new(1024, SiloBytes, "the stores");
    private readonly Window _large = new(MostLarge, Math.Min(SiloBytes, options.MaxStateBytes), "the stores");
    private readonly Window[] _groups = [.. Enumerable.Range(0, options.Groups).Select(group => new Window(
        Math.Min(options.MaxUncommittedEntries, MostOfAGroup), options.MaxUncommittedBytes,
        $"the log of group {group} (StrongStateOptions.MaxUncommittedEntries, MaxUncommittedBytes)"))];

    private readonly Window[] _reads =
        [.. Enumerable.Range(0, StoreLayout.MostStores).Select(_ => new Window(ReadsAtOnce, 0, "a read of the store"))];

    private readonly Window _imports = new(ReadsAtOnce, 0, "an import");

    public int WaitingReads => _reads.Sum(store => store.Waiting) + _imports.Waiting;

    /// <summary>Looks in its turn for what the site's store had before it was shared. Every new grain does.</summary>
    /// <remarks>A slow one makes way after a while: it may be waiting for another site.</remarks>
    /// <exception cref="OverloadedException">See <see cref="Window.EnterAsync"/>.</exception>
    public async Task<T> ImportAsync<T>(Func<Task<T>> read)
    {
        await _imports.EnterAsync(0, bounds);
        Task<T> reading;
        using (new Room(0, _imports))
            await ((Task)(reading = read())).WaitAsync(TimeSpan.FromSeconds(1), bounds.Time)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return await reading.ConfigureAwait(false);
    }

    /// <summary>Waits until an entry may be submitted. No group has more than its own window in the silo's queue, which keeps that fair.
    /// </summary>
    /// <exception cref="OverloadedException">See <see cref="Window.EnterAsync"/>.</exception>
    public async ValueTask<Room> ForWriteAsync(GroupId group, int bytes, bool isFormatTwo)
    {
        var first = isFormatTwo && bytes > LargeBytes ? _large : _groups[group.Value];
        await first.EnterAsync(bytes, bounds).ConfigureAwait(false);
        if (first == _large || (bytes <= TinyBytes && first.InFlight == 1)) return new(bytes, first);

        try
        {
            await _small.EnterAsync(bytes, bounds).ConfigureAwait(false);
            return new(bytes, first, _small);
        }
        catch (OverloadedException)
        {
            first.Leave(bytes);
            throw;
        }
    }

    /// <summary>Waits until a state may be read from the store of an incarnation.</summary>
    /// <exception cref="OverloadedException">See <see cref="Window.EnterAsync"/>.</exception>
    public async ValueTask<Room> ForReadAsync(string incarnation)
    {
        var store = _reads[StoreNumbers.Of(incarnation)];
        await store.EnterAsync(0, bounds).ConfigureAwait(false);
        return new(0, store);
    }

    /// <summary>The place of one request. Dispose of it once.</summary>
    internal readonly struct Room(int bytes, Window first, Window? second = null) : IDisposable
    {
        public void Dispose()
        {
            second?.Leave(bytes);
            first.Leave(bytes);
        }
    }
}
