using Orleans.Runtime;

namespace ActiveActive.Traffic;

/// <summary>The state of one call between its attempts. Pure decisions; not for concurrent use.</summary>
/// <remarks>
/// A <em>lap</em> tries the candidate sites in order, without waiting. Laps are separated by a growing backoff, and each uses the current
/// candidates. Once an attempt may have been applied, the call is <em>bound</em>: if it fails, its outcome is unknown, whatever later
/// attempts report. It is then pinned to that attempt's site, unless the state is <em>owned</em>, because every owner knows its
/// predecessors' operations.
/// </remarks>
internal struct CallProgress(RouteCandidate[] candidates, bool readOnly, bool idempotent, bool owned, uint chance)
{
    private static readonly Backoff RetryBackoff = Backoff.FromMilliseconds(25, 800);

    private RouteCandidate[] _lap = candidates;
    private int _position;
    private int _tries;
    private int _waits;
    private int _full;
    private int _redirects;
    private int _moves;
    private RetryTarget _next;

    /// <summary>The site to try now. Its reason is <see cref="RouteReason.Failover"/> when another site came first in this lap.</summary>
    public readonly RouteCandidate Candidate => _position == 0 || _lap[_position].Reason == RouteReason.Drain
        ? _lap[_position]
        : _lap[_position] with { Reason = RouteReason.Failover };

    /// <summary>How many times it was sent.</summary>
    public int Attempts { get; private set; }

    /// <summary>True once an attempt may have been applied.</summary>
    public bool IsBound { get; private set; }

    /// <summary>The failure of the last attempt sent; null before that.</summary>
    public Exception? Last { get; private set; }

    /// <summary>What kind of failure that was.</summary>
    public CallFailure LastFailure { get; private set; }

    /// <summary>Whether that attempt was turned away by a handover. Waiting for one uses up only the call's time.</summary>
    public bool IsAwaitingHandOver { get; private set; }

    /// <summary>Whether its caller has no retries of its own.</summary>
    public bool IsPatient { get; init; }

    /// <summary>Whether it is patient, and known not to have run. Waiting then uses up only the call's time.</summary>
    public readonly bool IsWaiting => IsPatient && !IsBound && LastFailure is not (CallFailure.Unknown or CallFailure.UnknownToGrain);

    /// <summary>An attempt is sent.</summary>
    public void Sent() => Attempts++;

    /// <summary>The site was not tried: there is no connection to it yet.</summary>
    public void NotConnected() => (_next, IsAwaitingHandOver) = (RetryTarget.NextSite, false);

    /// <summary>The site was not tried: it has too many calls in flight.</summary>
    public void Refused()
    {
        _full++;
        NotConnected();
    }

    /// <summary>The attempt failed.</summary>
    public void Failed(CallFailure failure, Exception exception, bool isMoving = false)
    {
        IsAwaitingHandOver = isMoving;
        (Last, LastFailure) = (exception, failure);
        if (failure == CallFailure.Overloaded) _full++;
        _next = RetryRule.After(failure, readOnly, idempotent);
        if (!readOnly && failure is CallFailure.Unknown or CallFailure.UnknownToGrain) IsBound = true;
    }

    /// <summary>Moves on to the next attempt.</summary>
    public CallStep Next(int maxAttempts)
    {
        if (_next == RetryTarget.None || (IsBound && !idempotent)) return CallStep.Stop(GivenUp.NotRepeatable);
        if (IsAwaitingHandOver)
        {
            (_position, _full) = (0, 0);
            return CallStep.After(RetryBackoff.First * Math.Min(_moves++, 4), replan: true);
        }

        if (!IsWaiting && ++_tries >= maxAttempts) return CallStep.Stop(GivenUp.Attempts);
        if (IsBound && !owned) return CallStep.After(Wait(), replan: false);
        if (_next == RetryTarget.Owner)
        {
            // The first redirect needs no wait. Repeated redirects mean the sites do not agree yet.
            (_position, _full) = (0, 0);
            return CallStep.After(_redirects++ == 0 ? TimeSpan.Zero : Wait(), replan: true);
        }

        if (++_position < _lap.Length) return CallStep.After(TimeSpan.Zero, replan: false);
        if (_full == _lap.Length && !IsWaiting) return CallStep.Stop(GivenUp.Shed);
        (_position, _full) = (0, 0);
        return CallStep.After(Wait(), replan: true);
    }

    /// <summary>Begins a new lap with the current candidates.</summary>
    public void Replan(RouteCandidate[] candidates) => _lap = candidates;

    /// <summary>Exponential backoff with jitter (50 to 100%), so calls that failed together do not retry together.</summary>
    private TimeSpan Wait()
    {
        var wait = RetryBackoff.After(++_waits);
        var share = unchecked((chance ^ ((uint)_waits * 0x9E3779B9u)) * 0x85EBCA6Bu) >> 16;
        return wait * (0.5 + (share / 131072.0));
    }
}

/// <summary>What a call does after a failed attempt.</summary>
/// <param name="GivenUp">Why it stops; null when it goes on.</param>
/// <param name="Wait">How long it waits before the next attempt.</param>
/// <param name="Replan">Whether the candidates are then chosen again.</param>
internal readonly record struct CallStep(GivenUp? GivenUp, TimeSpan Wait, bool Replan)
{
    /// <summary>No further attempt.</summary>
    public static CallStep Stop(GivenUp why) => new(why, TimeSpan.Zero, false);

    /// <summary>Another attempt.</summary>
    public static CallStep After(TimeSpan wait, bool replan) => new(null, wait, replan);
}

/// <summary>The exception for a failed call: its outcome, why there was no further attempt, and what to do.</summary>
internal static class CallVerdict
{
    /// <summary>Makes the exception.</summary>
    public static Exception Of(in CallProgress call, GivenUp why, GrainId grain, bool readOnly, MultiClusterClientOptions options)
    {
        var cause = Tell(call.Last);
        if (call.IsBound)
            return new OutcomeUnknownException(
                $"the call to {grain} may have been applied: {cause} {Reason(why, call, options)} Retry "
                + $"with the same operation id.", call.Last);
        if (why == GivenUp.Shed)
            return new OverloadedException(
                $"the call to {grain} was shed and not applied: every site is at its limit ({options.MaxInFlightPerSite} "
                + $"calls in flight from this client: MultiClusterClientOptions.MaxInFlightPerSite).", options.RetryAfter);
        if (call.Last is OwnerUnreachableException or ArbiterUnreachableException) return call.Last;
        if (call.Last is NotOwnerException owner)
            return new OwnerUnreachableException(
                $"the call to {grain} was not applied: site {owner.OwnerSite}, which owns its state, cannot be reached. "
                + $"{Reason(why, call, options)}", owner);
        return new SiteUnavailableException(
            $"no site answered the call to {grain}; {(readOnly ? "it changes nothing" : "it was not applied")}: {cause} "
            + $"{Reason(why, call, options)}", call.Last);
    }

    /// <summary>
    /// Orleans' messages contain silo addresses and application types, and this text reaches the application's callers. Code can find them
    /// in the inner exception.
    /// </summary>
    private static string Tell(Exception? last) => last switch
    {
        null => "no cluster that could take it is connected.",
        ActiveActiveException known => known.Message,
        TimeoutException => "the silo did not answer in time.",
        _ => "the connection to its silo was lost, or the silo could not take it.",
    };

    private static string Reason(GivenUp why, in CallProgress call, MultiClusterClientOptions options) => why switch
    {
        GivenUp.NotRepeatable => "It was not retried, because it is not known to be idempotent.",
        GivenUp.Attempts => $"It was tried {options.MaxAttempts} times ({call.Attempts} of them sent).",
        GivenUp.Deadline => $"No further attempt fits within {options.CallTimeout.TotalSeconds:0.#} s.",
        GivenUp.Budget => "The retry budget is exhausted.",
        _ => string.Empty,
    };
}

/// <summary>
/// Decides where a failed attempt may be retried. Pure. Never retries what may have been applied, unless a retry there is harmless.
/// </summary>
internal static class RetryRule
{
    /// <summary>Decides.</summary>
    /// <param name="failure">How the attempt failed.</param>
    /// <param name="readOnly">The method changes nothing: it may be repeated anywhere.</param>
    /// <param name="idempotent">The caller guarantees that a retry in the same site is safe.</param>
    public static RetryTarget After(CallFailure failure, bool readOnly, bool idempotent) => failure switch
    {
        CallFailure.NotApplied or CallFailure.Overloaded => RetryTarget.NextSite,
        CallFailure.Redirected => RetryTarget.Owner,
        CallFailure.Unknown or CallFailure.UnknownToGrain when readOnly => RetryTarget.NextSite,
        CallFailure.Unknown or CallFailure.UnknownToGrain when idempotent => RetryTarget.SameSite,
        _ => RetryTarget.None,
    };
}

/// <summary>Where a failed call may be sent again.</summary>
internal enum RetryTarget
{
    /// <summary>Nowhere.</summary>
    None = 0,

    /// <summary>To the site it failed at.</summary>
    SameSite = 1,

    /// <summary>To the next site in order; after the last, to the first again.</summary>
    NextSite = 2,

    /// <summary>To the state's owner, as currently known.</summary>
    Owner = 3,
}
