using System.Runtime.ExceptionServices;
using ActiveActive.Transactions;
using Microsoft.Extensions.DependencyInjection;
using Orleans.CodeGeneration;
using Orleans.Serialization;
using Orleans.Serialization.Invocation;

namespace ActiveActive.Arbitration;

/// <summary>
/// Runs the application's filters and its method. They see only its own calls to its real grains, and none of our entries in the request
/// context (S31); and the caller as the source, whichever silo has sent the call on (S36). The outcome that a failure reports is made true
/// of the whole call (S5).
/// </summary>
/// <remarks>It follows our filters that refuse a call before it begins, since their refusals are true as they are.</remarks>
internal sealed class ApplicationBoundary(IIncomingGrainCallFilter[] theirs, DeepCopier<Response> responses, IServiceProvider services)
    : IIncomingGrainCallFilter
{
    private readonly IRefusalLog? _refusals = services.GetService<IRefusalLog>();

    public Task Invoke(IIncomingGrainCallContext context) => RunAsync(context, counted: null);

    /// <param name="context">The call.</param>
    /// <param name="counted">The activation among whose running calls it has yet to be counted.</param>
    public async Task RunAsync(IIncomingGrainCallContext context, StrongActivation? counted)
    {
        var running = counted?.BeginCall(context.Request.GetMethodName());
        var effects = IsWatched(context) ? CallEffects.Current = new() { IsOfGrain = true } : null;
        try
        {
            var source = CallSource.Take(context);
            HiddenContext.Hide();
            if (FiltersOf(context) is [_, ..] filters)
            {
                var filtered = new IncomingCall(context, source, context.Grain, filters, responses).Invoke();
                effects?.OnWaiting();
                await filtered;
                return;
            }

            var call = context.Request.Invoke();
            effects?.OnWaiting();
            var response = await call;
            if (response.Exception is { } thrown) ExceptionDispatchInfo.Throw(thrown);
            context.Response = responses.Copy(response);
        }
        catch (Exception error)
        {
            _refusals?.OnEscaped(context.TargetId, error);
            if (effects is not null && Correct(error, effects, context.Request) is { } whole) throw whole;
            throw;
        }
        finally
        {
            effects?.HasEnded = true;
            counted?.EndCall(running!);
        }
    }

    /// <summary>Reads apply nothing, timers have no caller, and the runtime's own grains know their outcomes.</summary>
    private static bool IsWatched(IIncomingGrainCallContext context) =>
        context.Request is IRequest request && (request.Options & InvokeMethodOptions.ReadOnly) == 0
        && !context.TargetId.IsSystemTarget() && request.GetTarget() is not (ISiteExtension or ITransactionCoordinator or StrongGroupGrain);

    private static ActiveActiveException? Correct(Exception error, CallEffects effects, IInvokable request)
    {
        // The reminder would take it for the timeout of its own call, which means that the grain is still at work.
        if (error is TimeoutException && effects.HasUnansweredCall && request.GetInterfaceType() == typeof(IStrongRemindable))
            return new OutcomeUnknownException($"a call that the reminder's tick made was not answered: {error.Message}");
        return effects.Correct(error, TransactionFailures.Translate(error));
    }

    private IIncomingGrainCallFilter[] FiltersOf(IIncomingGrainCallContext context)
    {
        var (grain, registered) = (context.Grain, IOccasionalFilter.Among(theirs, context));
        if (grain is IManagementGrain && services.GetService<SharedManagement>() is { } management)
            return management.IsOwnCall ? [] : [.. registered, management];
        var filters = IncomingCall.FiltersOf(grain, registered);
        return filters is not [] && (grain is StrongRelay || OwnCalls.Includes(context.Request))
            ? Array.FindAll(filters, OwnCalls.AreSeenBy)
            : filters;
    }
}
