using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Replication;

/// <summary>
/// Keeps the store's notes on kinds of states and removed sites in step with the arbiter's (O8). The store's are a copy, with which a
/// silo starts while the arbiter is away.
/// </summary>
internal sealed partial class NoteKeeper(ReplicationRuntime runtime, Lazy<IDataNotes?> arbiter, ILogger logger)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    /// <summary>For what the other sites have noted meanwhile.</summary>
    private static readonly TimeSpan LookEvery = TimeSpan.FromMinutes(1);

    /// <summary>Whatever this silo has seen, for a store that loses it.</summary>
    private readonly ConcurrentDictionary<string, string> _seen = new();
    private volatile bool _isDue;

    /// <summary>Has the application's states compared with the notes, unless those are lost and the arbiter is away.</summary>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        await CopyToStoreAsync(cancellationToken);
        if (await TryExchangeAsync(cancellationToken) || !_seen.IsEmpty) await CompareAsync(cancellationToken);
    }

    public async Task RunAsync(CancellationToken stopping)
    {
        using var timer = SharedTicks.Every(Period, runtime.Time);
        for (var looked = runtime.Time.GetTimestamp(); await timer.WaitForNextTickAsync(stopping);)
        {
            if (!_isDue && runtime.Time.GetElapsedTime(looked) < LookEvery) continue;
            (_isDue, looked) = (false, runtime.Time.GetTimestamp());
            if (await TryExchangeAsync(stopping) && !runtime.Kinds.AreKnown) await TryAsync(() => CompareAsync(stopping));
        }
    }

    public Task<bool> TryExchangeAsync(CancellationToken cancellationToken) => TryAsync(async () =>
    {
        await CopyToStoreAsync(cancellationToken);
        if (arbiter.Value is not { } notes) return;
        foreach (var (name, value) in await notes.ExchangeKindsAsync(_seen, cancellationToken)) _seen.TryAdd(name, value);
        await CopyToStoreAsync(cancellationToken);
        await runtime.Sites.FollowAsync(await notes.ReadRemovedAsync(cancellationToken), cancellationToken);
    });

    private async Task CompareAsync(CancellationToken cancellationToken)
    {
        await runtime.Kinds.CompareAsync(runtime.Store, _seen.ToDictionary(), cancellationToken);
        if (!_isDue) await TryExchangeAsync(cancellationToken);
    }

    private async Task CopyToStoreAsync(CancellationToken cancellationToken)
    {
        var stored = await runtime.Store.ReadClassNotesAsync(cancellationToken);
        foreach (var (name, value) in StateKinds.NotesAmong(stored)) _seen[name] = value;
        await Task.WhenAll(_seen.Where(note => !stored.ContainsKey(note.Key))
            .Select(note => runtime.Store.NoteClassAsync(note.Key, note.Value, cancellationToken)));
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
