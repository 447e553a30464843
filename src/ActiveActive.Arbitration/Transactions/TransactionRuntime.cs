using System.Security.Cryptography;
using ActiveActive.Transactions;
using Microsoft.Extensions.Logging;
using Orleans;

namespace ActiveActive.Arbitration;

/// <summary>Gives the participants and coordinators of a silo its options, clock, grain calls, metrics and log.</summary>
internal sealed partial class TransactionRuntime
{
    /// <summary>Longer than a healthy transaction holds a lock, and short enough for frequent deadlocks.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(100);

    /// <summary>Starts at random in the lower half, so two processes' grants do not collide.</summary>
    private long _lastGrant = (long)(BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))) >> 2);
    private int _waiting;
    private int _unfinished;

    /// <remarks>The grain factory is resolved at the first call: it depends on this class.</remarks>
    public TransactionRuntime(
        StrongStateOptions options, StrongFormat format, TimeProvider time, Lazy<IGrainFactory> grains, StrongMetrics metrics,
        ILogger logger)
    {
        var limits = new LockLimits(Patience, options.Timings.Duration, options.TransactionTimeout);
        Participants = new(
            limits, Math.Min(options.MaxQueuedOperations, StateLock.MostWaiting), time, () => Interlocked.Increment(ref _lastGrant),
            (coordinator, attempt) => grains.Value.Coordinator(coordinator).HasCommittedAsync(attempt),
            change => Interlocked.Add(ref _waiting, change));
        Coordinators = new(
            limits, options.MaxTransactionStates, () => format.MaxStateBytes, time, state => state.In(grains.Value),
            change => Interlocked.Add(ref _unfinished, change),
            (attempt, state, error) => LogNotFinished(logger, LevelOf(error), attempt, state, error.Message));
        metrics.Meter.CreateObservableGauge(
            "activeactive.strong.locks.waiting", () => Volatile.Read(ref _waiting), "{call}", "Calls that wait for a transaction.");
        metrics.Meter.CreateObservableGauge(
            "activeactive.strong.transactions.unfinished", () => Volatile.Read(ref _unfinished), "{state}",
            "States that a coordinator in this silo could not notify of a commit, and is retrying.");
    }

    public ParticipantContext Participants { get; }

    public CoordinatorContext Coordinators { get; }

    /// <summary>A group without an owner is logged elsewhere, once, not for each of its transactions.</summary>
    private static LogLevel LevelOf(Exception error) =>
        error is NotOwnerException or OwnerUnreachableException or ArbiterUnreachableException ? LogLevel.Debug : LogLevel.Warning;

    [LoggerMessage(
        EventId = 20, Message = "transaction {Attempt} committed, but {State} could not be notified; retrying: {Reason}")]
    private static partial void LogNotFinished(ILogger logger, LogLevel level, Guid attempt, StateAddress state, string reason);
}
