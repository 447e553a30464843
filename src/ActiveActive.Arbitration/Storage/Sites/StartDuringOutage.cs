using ActiveActive.Protocol.Ownership;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Arbitration;

/// <summary>
/// Holds a silo's start back while the others serve without the arbiter (S6). It knows no owners, and would fail its share of the calls.
/// </summary>
/// <remarks>Heartbeats reach a store only through a silo of its site. So a site's only silo is never held back for long.</remarks>
internal sealed partial class StartDuringOutage(IOwnership engine, IArbiter arbiter, ILogger logger)
{
    private const int WatchedGroups = 16;
    private const int MostBytes = 4 << 20;

    /// <summary>Waits until the arbiter answers, or no more heartbeats come.</summary>
    public async Task WaitAsync(CancellationToken cancellationToken)
    {
        if (DurableStrongStore.Behind(engine.Stores.Each[0]) is not { } store) return;
        if (await AnswersAsync(cancellationToken).ConfigureAwait(false)) return;
        try
        {
            await using var logs = await store.InspectAsync(cancellationToken).ConfigureAwait(false);
            var position = await SumHeartbeatsAsync(logs, cancellationToken).ConfigureAwait(false);
            if (position == 0) return;
            LogWaiting(logger);
            for (var heardAt = engine.Now; engine.Now - heardAt < engine.Options.Timings.ChallengerSpan;)
            {
                await Task.Delay(engine.Options.Timings.RenewEvery, engine.Clock, cancellationToken).ConfigureAwait(false);
                if (await AnswersAsync(cancellationToken).ConfigureAwait(false)) return;
                var before = position;
                position = await SumHeartbeatsAsync(logs, cancellationToken).ConfigureAwait(false);
                if (position != before) heardAt = engine.Now;
            }
        }
        catch (ActiveActiveException error)
        {
            LogStoreAway(logger, error.Message);
        }
    }

    private async Task<bool> AnswersAsync(CancellationToken cancellationToken) =>
        (await arbiter.ReadAsync([OwnershipKeys.FormatTwo], cancellationToken).ConfigureAwait(false)).IsAvailable;

    /// <summary>Adds up the positions of the logs' last heartbeats, so that any new one changes the result.</summary>
    private async Task<long> SumHeartbeatsAsync(IStrongInspection logs, CancellationToken cancellationToken)
    {
        var looks = await Task.WhenAll(Enumerable.Range(0, Math.Min(WatchedGroups, engine.Options.Groups))
            .Select(group => logs.ReadLogsAsync(group, [0], MostBytes, cancellationToken))).ConfigureAwait(false);
        return looks.Sum(look => Heartbeat.FindUnreleased(look[0]?.Entries ?? [])?.Sequence ?? 0);
    }

    [LoggerMessage(EventId = 42, Level = LogLevel.Warning,
        Message = "this silo waits for the arbiter before it starts, while other silos serve without it: bring the arbiter back")]
    private static partial void LogWaiting(ILogger logger);

    [LoggerMessage(EventId = 43, Level = LogLevel.Debug, Message = "the store does not say whether other silos serve: {Reason}")]
    private static partial void LogStoreAway(ILogger logger, string reason);
}
