using ActiveActive.Drills.Clients;

namespace ActiveActive.Drills.Plans;

/// <summary>
/// Runs the load and the waits of a plan: a method that starts a load, makes faults, waits for their effects, stops the load and checks.
/// </summary>
/// <param name="time">The clock.</param>
/// <param name="timeout">Of each wait that names none.</param>
/// <param name="interval">Between two checks of a wait.</param>
/// <remarks>A runner has one load, which ends with the runner however the plan ends. Waits may run concurrently.</remarks>
internal sealed class PlanRunner(TimeProvider time, TimeSpan timeout, TimeSpan interval) : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly CancellationTokenSource _abort = new();
    private readonly List<Task> _clients = [];

    /// <summary>How many clients were started.</summary>
    public int Clients => _clients.Count;

    /// <summary>Fails the step unless something holds.</summary>
    public static void Require(bool holds, string otherwise)
    {
        if (!holds) throw new StepFailedException(otherwise);
    }

    /// <summary>Starts clients. Their first token stops them after the call in flight, and their second one cancels that call.</summary>
    public void StartLoad(Func<CancellationToken, CancellationToken, IEnumerable<Task>> start) =>
        _clients.AddRange(start(_stop.Token, _abort.Token));

    /// <summary>Stops the load and waits for its calls in flight. Throws what a client threw, since its history is worthless.</summary>
    public async Task StopLoadAsync(CancellationToken cancellationToken)
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_clients).WaitAsync(cancellationToken);
    }

    /// <summary>Waits until <paramref name="missing"/> returns null.</summary>
    /// <param name="what">What is awaited, for the error message.</param>
    /// <param name="missing">Null if it holds, otherwise the actual state.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <param name="within">The timeout; by default the runner's.</param>
    /// <param name="onChange">Gets the previous state, which is empty at first, and each new one for which the wait goes on.</param>
    /// <exception cref="StepFailedException">It did not hold in time.</exception>
    public async Task UntilAsync(
        string what, Func<Task<string?>> missing, CancellationToken cancellationToken, TimeSpan? within = null,
        Action<string, string>? onChange = null)
    {
        var limit = within ?? timeout;
        var polling = new Polling(time, limit, interval);
        var previous = "";
        var instead = await polling.WhileAsync(async () =>
        {
            if (await missing() is not { } state) return null;
            if (state != previous && polling.Elapsed < limit) onChange?.Invoke(previous, state);
            return previous = state;
        }, cancellationToken);
        Require(instead is null, $"waited {limit.TotalSeconds:0} s for {what}: {instead}");
    }

    /// <summary>Repeats a call until it succeeds.</summary>
    /// <exception cref="StepFailedException">It did not succeed in time.</exception>
    public async Task<GatewayReply> AskAsync(TestCaller caller, GatewayCall call, CancellationToken cancellationToken)
    {
        var reply = GatewayReply.None;
        await UntilAsync($"site {caller.Home} to answer {call.Method} {call.Path}", async () =>
        {
            reply = await caller.SendAsync(call, cancellationToken);
            return reply.IsSuccess ? null : $"{reply.Status} {reply.Body}";
        }, cancellationToken);
        return reply;
    }

    /// <summary>Aborts a load that still runs. What its clients throw then would only hide why the plan ended early.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _abort.CancelAsync();
        await Task.WhenAll(_clients).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
        _abort.Dispose();
    }
}

/// <summary>A step of a plan did not hold: the message says what was expected and what was seen.</summary>
internal sealed class StepFailedException(string message) : Exception(message);
