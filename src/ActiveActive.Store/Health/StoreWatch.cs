using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using StackExchange.Redis;

namespace ActiveActive.Store;

/// <summary>
/// Tracks whether a store accepts writes: their outcomes are counted, and <see cref="StoreJudge"/> evaluates the counts. If they are
/// inconclusive, or there are no writes, a trial is sent along the normal write path.
/// </summary>
/// <remarks>Thread-safe. Costs two increments per write.</remarks>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class StoreWatch : IAsyncDisposable
{
    /// <summary>Time between two looks.</summary>
    public static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(250);

    private readonly Func<Task> _tryWrite;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _looking;
    private long _sent;
    private long _answered;
    private long _refused;
    private long _ended;
    private volatile StoreTrouble _refusal = StoreTrouble.Absence;
    private volatile Verdict _verdict;

    /// <summary>Starts watching.</summary>
    /// <param name="tryWrite">Makes a throwaway write that is counted here.</param>
    /// <param name="time">The clock.</param>
    /// <param name="logger">One line for each change of the verdict.</param>
    public StoreWatch(Func<Task> tryWrite, TimeProvider time, ILogger logger)
    {
        (_tryWrite, _time, _logger) = (tryWrite, time, logger);
        _verdict = new(null, time.GetTimestamp());
        _looking = Task.Run(LookAsync);
    }

    /// <summary>The store's health.</summary>
    internal StoreStanding Standing
    {
        get
        {
            var (trouble, since) = _verdict;
            return new(trouble?.What, trouble?.Remedy, _time.GetElapsedTime(since), trouble == StoreTrouble.Return);
        }
    }

    /// <summary>A write is about to be sent.</summary>
    public void Sent() => Interlocked.Increment(ref _sent);

    /// <summary>The write succeeded.</summary>
    public void Answered() => Interlocked.Increment(ref _answered);

    /// <summary>The write failed, as far as is known here.</summary>
    public void Failed(Exception error)
    {
        var answer = AnswerIn(error) ?? AnswerIn(error.InnerException);
        if (IsRefusal(error))
        {
            _refusal = answer
                ?? (error is StoreException { InnerException: null } ? new("must not be used", error.Message) : StoreTrouble.Absence);
            Interlocked.Increment(ref _refused);
        }

        // A write that was never sent is not an answer: it ended, and says nothing about the others.
        Interlocked.Increment(ref answer is null ? ref _ended : ref _answered);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _looking.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private static StoreTrouble? AnswerIn(Exception? error) =>
        error is RedisServerException ? StoreTrouble.Refusal(error.Message) : (error as StoreRejectionException)?.Trouble;

    private static bool IsRefusal(Exception error) =>
        error is StoreException { Outcome: CallOutcome.NotApplied } || StoreFailures.OutcomeOf(error) == CallOutcome.NotApplied;

    private Task LookAsync()
    {
        var (judge, quietLooks) = (new StoreJudge(), 0L);
        var trial = Task.FromResult(StoreTrial.None);
        var (answered, refused, ended) = (0L, 0L, 0L);
        return new Periodic(LookEvery, _time).RunAsync(async _ =>
        {
            // Read the sent count first, so that a write answered in between is not counted as unanswered.
            var sent = Interlocked.Read(ref _sent);
            var (nowAnswered, nowRefused, nowEnded) =
                (Interlocked.Read(ref _answered), Interlocked.Read(ref _refused), Interlocked.Read(ref _ended));
            var underWay = Math.Max(0, sent - nowAnswered - nowEnded);
            var tried = StoreTrial.None;
            if (trial.IsCompleted) (tried, trial) = (await trial.ConfigureAwait(false), Task.FromResult(StoreTrial.None));
            var hasChanged = judge.Look(new(nowAnswered - answered, nowRefused - refused, underWay + nowEnded - ended, tried));
            (answered, refused, ended) = (nowAnswered, nowRefused, nowEnded);
            if (hasChanged) Tell(judge.Fault);
            // Also now and then while writes are answered: those that hang may be of another kind.
            if ((judge.WantsTrial || ++quietLooks % StoreJudge.IdleLooks == 0) && trial.IsCompleted) trial = TryAsync();
        }, _stop.Token);
    }

    private async Task<StoreTrial> TryAsync()
    {
        try
        {
            await _tryWrite().ConfigureAwait(false);
            return StoreTrial.Taken;
        }
        catch (Exception error)
        {
            // This is the simplest write: if the store rejects it, it rejects all.
            return IsRefusal(error) || AnswerIn(error.InnerException) is not null ? StoreTrial.Refused : StoreTrial.None;
        }
    }

    private void Tell(StoreFault fault)
    {
        var since = _verdict.Since;
        _verdict = new(fault switch
        {
            StoreFault.None => null,
            StoreFault.Silent => StoreTrouble.Silence,
            StoreFault.Returns => StoreTrouble.Return,
            _ => _refusal,
        }, _time.GetTimestamp());
        if (_verdict.Trouble is { } trouble) LogTrouble(_logger, trouble.What, trouble.Remedy);
        else LogWell(_logger, _time.GetElapsedTime(since));
    }

    private sealed record Verdict(StoreTrouble? Trouble, long Since);

    [LoggerMessage(EventId = 1, Level = LogLevel.Warning,
        Message = "the site's store {Trouble}: gateways send callers to the other sites until it takes writes again. To do: {Remedy}")]
    private static partial void LogTrouble(ILogger logger, string trouble, string remedy);

    [LoggerMessage(EventId = 2, Level = LogLevel.Information, Message = "the site's store takes writes again, after {Time}")]
    private static partial void LogWell(ILogger logger, TimeSpan time);
}
