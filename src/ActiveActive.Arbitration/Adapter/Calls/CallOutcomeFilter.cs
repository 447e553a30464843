using ActiveActive.Transactions;
using Orleans;
using Orleans.CodeGeneration;
using Orleans.Runtime;

namespace ActiveActive.Arbitration;

/// <summary>Makes the outcome that a failed call to any of the application's grains reports true of the whole call (S5).</summary>
/// <remarks>Runs after the filters that refuse a call before it begins, since their refusals are true as they are.</remarks>
internal sealed class CallOutcomeFilter : IIncomingGrainCallFilter
{
    /// <inheritdoc/>
    public Task Invoke(IIncomingGrainCallContext context) => IsWatched(context) ? WatchAsync(context) : context.Invoke();

    /// <summary>Reads apply nothing, timers have no caller, and the runtime's own grains know their outcomes.</summary>
    private static bool IsWatched(IIncomingGrainCallContext context) =>
        context.Request is IRequest request && (request.Options & InvokeMethodOptions.ReadOnly) == 0
        && !context.TargetId.IsSystemTarget() && request.GetTarget() is not (ISiteExtension or ITransactionCoordinator or StrongGroupGrain);

    private static async Task WatchAsync(IIncomingGrainCallContext context)
    {
        var effects = CallEffects.Current = new();
        try
        {
            var call = context.Invoke();
            effects.OnWaiting();
            await call;
        }
        catch (Exception error) when (effects.Correct(error, TransactionFailures.Translate(error)) is { } whole)
        {
            throw whole;
        }
        catch (TimeoutException error) when (effects.HasUnansweredCall && context.Request.GetInterfaceType() == typeof(IStrongRemindable))
        {
            // The reminder would take it for the timeout of its own call, which means that the grain is still at work.
            throw new OutcomeUnknownException($"a call that the reminder's tick made was not answered: {error.Message}");
        }
        finally
        {
            effects.HasEnded = true;
        }
    }
}
