using ActiveActive.Transactions;
using Orleans;
using Orleans.CodeGeneration;
using Orleans.Runtime;

namespace ActiveActive.Arbitration;

/// <summary>Makes the outcome that a failed call to any of the application's grains reports true of the whole call (S5).</summary>
/// <remarks>Runs after the filters that refuse a call before it begins, since their refusals are true as they are.</remarks>
internal sealed class CallWatch(Func<IIncomingGrainCallContext, Task> run, IRefusalLog? refusals)
{
    public Task RunAsync(IIncomingGrainCallContext context)
    {
        if (IsWatched(context)) return WatchAsync(context);
        var call = run(context);
        return call.IsCompletedSuccessfully ? call : TellAsync(call, context.TargetId);
    }

    /// <summary>Reads apply nothing, timers have no caller, and the runtime's own grains know their outcomes.</summary>
    private static bool IsWatched(IIncomingGrainCallContext context) =>
        context.Request is IRequest request && (request.Options & InvokeMethodOptions.ReadOnly) == 0
        && !context.TargetId.IsSystemTarget() && request.GetTarget() is not (ISiteExtension or ITransactionCoordinator or StrongGroupGrain);

    private async Task TellAsync(Task call, GrainId grain)
    {
        try
        {
            await call;
        }
        catch (Exception error)
        {
            refusals?.OnEscaped(grain, error);
            throw;
        }
    }

    private async Task WatchAsync(IIncomingGrainCallContext context)
    {
        var effects = CallEffects.Current = new();
        try
        {
            var call = run(context);
            effects.OnWaiting();
            await call;
        }
        catch (Exception error)
        {
            refusals?.OnEscaped(context.TargetId, error);
            if (effects.Correct(error, TransactionFailures.Translate(error)) is { } whole) throw whole;

            // The reminder would take it for the timeout of its own call, which means that the grain is still at work.
            if (error is TimeoutException && effects.HasUnansweredCall && context.Request.GetInterfaceType() == typeof(IStrongRemindable))
                throw new OutcomeUnknownException($"a call that the reminder's tick made was not answered: {error.Message}");
            throw;
        }
        finally
        {
            effects.HasEnded = true;
        }
    }
}
