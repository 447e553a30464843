using ActiveActive.Drills.Histories;

namespace ActiveActive.Drills.Clients;

/// <summary>Sends an idempotent call with retries, as a careful caller would. One per client.</summary>
/// <param name="caller">Makes each attempt.</param>
/// <param name="pace">Pauses between them.</param>
/// <param name="time">The clock of the history.</param>
internal sealed class Attempts(TestCaller caller, Pace pace, TimeProvider time)
{
    /// <summary>This many non-transient refusals show that a route is not served.</summary>
    private const int MostRefusals = 3;

    /// <summary>The client's pace.</summary>
    public Pace Pace => pace;

    /// <summary>Now, on the clock of the history.</summary>
    public long Now => time.GetTimestamp();

    /// <summary>Makes one attempt.</summary>
    public Task<GatewayReply> OnceAsync(GatewayCall call, CancellationToken abort) => caller.SendAsync(call, abort);

    /// <summary>Makes one attempt, and retries while the outcome is in doubt.</summary>
    /// <param name="call">The call.</param>
    /// <param name="most">Attempt limit.</param>
    /// <param name="stop">No retry starts after it; the first attempt does.</param>
    /// <param name="abort">Ends the run.</param>
    /// <returns>The last response, with the outcome of all attempts together.</returns>
    public async Task<GatewayReply> WhileInDoubtAsync(GatewayCall call, int most, CancellationToken stop, CancellationToken abort)
    {
        var isDoubtful = false;
        for (var attempt = 1; ; attempt++)
        {
            var answer = await OnceAsync(call, abort);
            isDoubtful |= answer.Outcome == RecordedOutcome.Unknown;
            if (answer.Outcome == RecordedOutcome.Applied || !isDoubtful) return answer;
            // Even if this attempt was not applied, an earlier one may have been.
            if (attempt == most || answer.IsConflict || stop.IsCancellationRequested)
                return answer with { Outcome = RecordedOutcome.Unknown };
            await pace.WaitAsync(false, stop);
        }
    }

    /// <summary>Retries a call until it succeeds, times out, or is clearly unsupported by the gateways or silos.</summary>
    /// <returns>The last answer.</returns>
    public async Task<GatewayReply> WhereServedAsync(GatewayCall call, TimeSpan within, CancellationToken abort)
    {
        var (answer, refusals) = ((GatewayReply?)null, 0);
        await UntilAsync(
            async () => (answer = await OnceAsync(call, abort)).IsSuccess
                || (answer.IsUnsupported && ++refusals == MostRefusals), within, abort);
        return answer!;
    }

    /// <summary>Retries an action until it reports success or times out; runs it at least once.</summary>
    /// <returns>Whether it is done.</returns>
    public async Task<bool> UntilAsync(Func<Task<bool>> isDone, TimeSpan within, CancellationToken abort)
    {
        var began = Now;
        while (!await isDone())
        {
            if (time.GetElapsedTime(began) > within) return false;
            await pace.WaitAsync(false, abort);
            abort.ThrowIfCancellationRequested();
        }

        return true;
    }
}
