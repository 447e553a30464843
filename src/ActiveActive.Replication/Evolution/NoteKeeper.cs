using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Replication;

/// <summary>
/// Keeps the store's notes on kinds of states and removed sites in step with the arbiter's (O8). The store's are a copy, with which a
/// silo starts while the arbiter is away.
/// </summary>
internal sealed partial class NoteKeeper(
    StoreConnection connection, SiteRegistry registry, Lazy<IDataNotes?> arbiter, TimeProvider time, ILogger<NoteKeeper> logger)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    /// <summary>For what the other sites have noted meanwhile.</summary>
    private static readonly TimeSpan LookEvery = TimeSpan.FromMinutes(1);

    /// <summary>Whatever this silo has seen, for a store that loses it.</summary>
    private readonly ConcurrentDictionary<string, string> _seen = new();
    private volatile bool _isDue;

    /// <summary>Has the application's states compared with the notes, unless those are lost and the arbiter is away.</summary>
    public async Task StartAsync(StateKinds kinds, CancellationToken cancellationToken)
    {
        await CopyToStoreAsync(cancellationToken);
        if (await TryExchangeAsync(cancellationToken) || !_seen.IsEmpty) await CompareAsync(kinds, cancellationToken);
    }

    public Task RunAsync(StateKinds kinds, CancellationToken stopping)
    {
        var exchangedAt = time.GetTimestamp();
        return new Periodic(Period, time).RunAsync(async _ =>
        {
            if (!_isDue && time.GetElapsedTime(exchangedAt) < LookEvery) return;
            _isDue = false;
            exchangedAt = time.GetTimestamp();
            if (await TryExchangeAsync(stopping) && !kinds.AreKnown) await TryAsync(() => CompareAsync(kinds, stopping));
        }, stopping);
    }

    public Task<bool> TryExchangeAsync(CancellationToken cancellationToken) => TryAsync(async () =>
    {
        await CopyToStoreAsync(cancellationToken);
        if (arbiter.Value is not { } notes) return;
        foreach (var (name, value) in await notes.ExchangeKindsAsync(_seen, cancellationToken)) _seen.TryAdd(name, value);
        await CopyToStoreAsync(cancellationToken);
        await registry.FollowAsync(await notes.ReadRemovedAsync(cancellationToken), cancellationToken);
    });

    private async Task CompareAsync(StateKinds kinds, CancellationToken cancellationToken)
    {
        await kinds.CompareAsync(connection.Store, _seen.ToDictionary(), cancellationToken);
        if (!_isDue) await TryExchangeAsync(cancellationToken);
    }

    private async Task CopyToStoreAsync(CancellationToken cancellationToken)
    {
        var stored = await connection.Store.ReadClassNotesAsync(cancellationToken);
        foreach (var (name, value) in StateKinds.NotesAmong(stored)) _seen[name] = value;
        await Task.WhenAll(_seen.Where(note => !stored.ContainsKey(note.Key))
            .Select(note => connection.Store.NoteClassAsync(note.Key, note.Value, cancellationToken)));
    }

    private async Task<bool> TryAsync(Func<Task> work)
    {
        try
        {
            await work();
            return true;
        }
        catch (ActiveActiveException error)
        {
            LogPutOff(logger, error.Message);
            _isDue = true;
            return false;
        }
    }

    [LoggerMessage(1, LogLevel.Debug, "the notes on states and sites are compared with the arbiter's later: {Reason}")]
    private static partial void LogPutOff(ILogger logger, string reason);
}
