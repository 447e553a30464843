using System.Text.Json.Nodes;
using ActiveActive.Drills.Histories;

namespace ActiveActive.Drills.Clients;

/// <summary>Sends a call that takes effect once however often it comes, as a careful caller would. One per client.</summary>
/// <param name="caller">Makes each attempt.</param>
/// <param name="pace">Pauses between them.</param>
/// <param name="time">The clock of the history.</param>
internal sealed class Attempts(TestCaller caller, Pace pace, TimeProvider time)
{
    /// <summary>So many refusals of a kind that does not pass show that a route is not served.</summary>
    private const int MostRefusals = 3;

    /// <summary>The client's pace.</summary>
    public Pace Pace => pace;

    /// <summary>Now, on the clock of the history.</summary>
    public long Now => time.GetTimestamp();

    /// <summary>Makes one attempt.</summary>
    public Task<TestAnswer> OnceAsync(GatewayCall call, CancellationToken abort) =>
        caller.SendAsync(call.Method, call.Path, call.Body, call.IdempotencyKey, null, abort);

    /// <summary>Makes one attempt, and more while its outcome is in doubt.</summary>
    /// <param name="call">The call.</param>
    /// <param name="most">Most attempts.</param>
    /// <param name="stop">No attempt is begun after it but the first.</param>
    /// <param name="abort">Ends the run.</param>
    public async Task<Attempted> WhileInDoubtAsync(GatewayCall call, int most, CancellationToken stop, CancellationToken abort)
    {
        var isDoubtful = false;
        for (var attempt = 1; ; attempt++)
        {
            var answer = await OnceAsync(call, abort);
            if (answer.Outcome == RecordedOutcome.Applied)
                return new(RecordedOutcome.Applied, answer.IsSuccess ? answer.Body : null);
            isDoubtful |= answer.Outcome == RecordedOutcome.Unknown;
            // That this attempt was not applied says nothing about an earlier one.
            if (!isDoubtful) return new(RecordedOutcome.NotApplied, null);
            if (attempt == most || answer.IsConflict || stop.IsCancellationRequested) return new(RecordedOutcome.Unknown, null);
            await pace.WaitAsync(false, stop);
        }
    }

    /// <summary>Repeats a call until it succeeds, the time is over, or it is plain that gateways or silos do not know it.</summary>
    /// <returns>The last answer.</returns>
    public async Task<TestAnswer> WhereServedAsync(GatewayCall call, TimeSpan within, CancellationToken abort)
    {
        var (answer, refusals) = ((TestAnswer?)null, 0);
        await UntilAsync(
            async () => (answer = await OnceAsync(call, abort)).IsSuccess
                || (answer.Status is 404 or 405 or 500 or 501 && ++refusals == MostRefusals), within, abort);
        return answer!;
    }

    /// <summary>Tries something until it says that it is done, or the time is over; at least once.</summary>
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

/// <summary>What all attempts of a call came to.</summary>
/// <param name="Outcome">What is known of its effect.</param>
/// <param name="Body">Of the answer; null unless it was a success.</param>
internal sealed record Attempted(RecordedOutcome Outcome, JsonNode? Body);
