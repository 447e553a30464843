using System.Collections.Concurrent;
using ActiveActive.Protocol.Replication;
using ActiveActive.Store;
using StackExchange.Redis;

namespace ActiveActive.Replication;

/// <summary>The replicated states of the activations in this silo, by activation. Thread-safe.</summary>
internal sealed class RememberedStates
{
    private readonly ConcurrentDictionary<IGrainContext, IRememberedState> _first = new(new ByIdentity());

    /// <summary>Adds a state; on the scheduler of its activation.</summary>
    public void Add(IGrainContext activation, IRememberedState state)
    {
        state.Next = Find(activation);
        _first[activation] = state;
    }

    /// <summary>Removes all states of an activation.</summary>
    public void Remove(IGrainContext activation) => _first.TryRemove(activation, out _);

    /// <summary>The first state of an activation; null for a grain that has no replicated state. Costs a call no more than that.</summary>
    public IRememberedState? Find(IGrainContext activation) => _first.GetValueOrDefault(activation);

    /// <summary>
    /// Uses the hash cached in the grain's id: the object's own hash would be stored with its lock, which makes locking expensive.
    /// </summary>
    private sealed class ByIdentity : IEqualityComparer<IGrainContext>
    {
        public bool Equals(IGrainContext? x, IGrainContext? y) => ReferenceEquals(x, y);

        public int GetHashCode(IGrainContext activation) => activation.GrainId.GetHashCode();
    }
}

/// <summary>An activation's copy of the stored state, as <see cref="RememberedStateFilter"/> sees it. On the grain's scheduler.</summary>
internal interface IRememberedState
{
    /// <summary>The next state of the same activation; null after the last.</summary>
    IRememberedState? Next { get; set; }

    /// <summary>The activation's; null if the grain neither holds a state's object nor hears of merges.</summary>
    MergeTurns? Turns { get; set; }

    /// <summary>A call that may read it begins: the grain is in use.</summary>
    void OnCalled();

    /// <summary>Whether a call may begin without a check.</summary>
    bool IsRecent { get; }

    /// <summary>Whether it is fresh enough for a call with its own age limit.</summary>
    bool IsWithin(TimeSpan age);

    /// <summary>Starts a comparison with the store, and waits for it if the state is too stale.</summary>
    /// <param name="bound">Maximum age for this call; null for the default.</param>
    /// <exception cref="SiteUnavailableException">The store did not answer; nothing was done.</exception>
    ValueTask ConfirmAsync(TimeSpan? bound);
}

/// <summary>
/// Before a call to a grain with replicated state, makes sure that its memory is not too old (G8), so that
/// <see cref="IReplicatedState{T}.Value"/> never waits. After the call, turns failures into types that every caller knows.
/// </summary>
internal sealed class RememberedStateFilter(RememberedStates states, BothSitesWarnings warnings) : IOccasionalFilter
{
    public bool Concerns(IIncomingGrainCallContext context) =>
        context.TargetContext is { } activation && states.Find(activation) is not null;

    /// <inheritdoc/>
    public Task Invoke(IIncomingGrainCallContext context)
    {
        var first = context.TargetContext is { } activation ? states.Find(activation) : null;
        if (first is null) return context.Invoke();
        // Merges and similar calls expose no state, and their results are confirmed anyway.
        if (context.Request.GetTarget() is ReplicaExtension) return Told(context.Invoke());
        var bound = HiddenContext.Get(ReplicatedCalls.MaxMemoryAge) as TimeSpan?;
        var (isRecent, turns) = (true, first.Turns);
        for (var state = first; state is not null; state = state.Next)
        {
            state.OnCalled();
            turns ??= state.Turns;
            isRecent &= state.IsRecent && (bound is not { } age || state.IsWithin(age));
        }

        if (!isRecent) return InvokeAsync(context, first, turns, bound);
        return Told(RunAsync(context, turns));
    }

    private static Task Told(Task call) => call.IsCompletedSuccessfully ? call : ToldFailures.TellAsync(call);

    private Task RunAsync(IIncomingGrainCallContext context, MergeTurns? turns) =>
        context.Request is not IRequest ? TickAsync(context, turns) : turns?.RunAsync(context) ?? context.Invoke();

    private async Task TickAsync(IIncomingGrainCallContext context, MergeTurns? turns)
    {
        await (turns?.RunAsync(context) ?? context.Invoke());
        if (turns is { HasWoken: true }) turns.HasWoken = false;
        else warnings.OnTick(context.TargetContext.GrainInstance);
    }

    private async Task InvokeAsync(IIncomingGrainCallContext context, IRememberedState first, MergeTurns? turns, TimeSpan? bound)
    {
        for (var state = first; state is not null; state = state.Next)
        {
            try
            {
                await state.ConfirmAsync(bound);
            }
            catch (SiteUnavailableException) when (context.Request.GetTarget() is IGrainExtension || context.Request is not IRequest)
            {
                // Orleans' own messages, such as cancellations, must not be lost. Also, it rearms a timer only after its tick has run.
            }
        }

        await ToldFailures.TellAsync(RunAsync(context, turns));
    }
}

/// <summary>
/// Turns a failure of replicated state into a well-known error without an inner exception, since callers cannot load the types of the
/// store's client. The cause is in the log.
/// </summary>
internal static class ToldFailures
{
    /// <summary>Waits for a change.</summary>
    public static async Task<bool> TellAsync(Task<bool> change)
    {
        try
        {
            return await change;
        }
        catch (ActiveActiveException error) when (Told(error) is { } told)
        {
            CallEffects.Current?.OnRetold(error, told);
            throw told;
        }
    }

    /// <summary>
    /// Waits for a grain call. Only failures of the store are replaced: callers may rely on the type of every other error.
    /// </summary>
    public static async Task TellAsync(Task call)
    {
        try
        {
            await call;
        }
        catch (ActiveActiveException error) when (IsOfTheStore(error) && Told(error) is { } told)
        {
            throw told;
        }
    }

    /// <summary>Waits for an operator's request. The store client's message goes only to the log.</summary>
    public static async Task TellOperatorAsync(Task call)
    {
        try
        {
            await call;
        }
        catch (StoreException error) when (error.InnerException is not (null or RedisServerException or StoreRejectionException))
        {
            const string Silent = "the site's store does not answer.";
            throw error.Outcome == CallOutcome.NotApplied ? new SiteUnavailableException(Silent) : new OutcomeUnknownException(Silent);
        }
        catch (ActiveActiveException error) when (IsOfTheStore(error) && Told(error) is { } told)
        {
            throw told;
        }
    }

    /// <summary>The replacement; null for an error that can be passed on as it is.</summary>
    internal static ActiveActiveException? Told(ActiveActiveException error) => error switch
    {
        StateTooLargeException => new ConflictException($"the state would be too large: {error.Message}"),
        { Outcome: CallOutcome.Applied } => null,
        { InnerException: null } when error.GetType().Assembly == typeof(ActiveActiveException).Assembly => null,
        { Outcome: CallOutcome.NotApplied } => new SiteUnavailableException($"{error.Message} Nothing was changed. Try again."),
        _ => new OutcomeUnknownException($"{error.Message} It may have been applied. Retry with the same operation id."),
    };

    private static bool IsOfTheStore(ActiveActiveException error) =>
        error is StoreException or SiteUnavailableException or OutcomeUnknownException;
}
