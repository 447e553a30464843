using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;
using ActiveActive.Transactions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.CodeGeneration;
using Orleans.Serialization;
using Orleans.Serialization.Invocation;

namespace ActiveActive.Arbitration;

/// <summary>
/// Runs the application's filters and its method. They see its own calls to its real grains and an outside client's calls to ours, but no
/// call that a silo makes for us, and none of our entries in the request context (S31). They see the caller as the source, whichever silo
/// has sent the call on (S36). The outcome that a failure reports is made true of the whole call (S5).
/// </summary>
/// <remarks>It follows our filters that refuse a call before it begins, since their refusals are true as they are.</remarks>
internal sealed partial class ApplicationBoundary(
    IIncomingGrainCallFilter[] theirs, DeepCopier<Response> responses, IServiceProvider services) : IIncomingGrainCallFilter
{
    private readonly IRefusalLog? _refusals = services.GetService<IRefusalLog>();
    private readonly ConcurrentDictionary<Type, bool> _refusedInterfaces = new();

    public Task Invoke(IIncomingGrainCallContext context) => RunAsync(context, counted: null);

    /// <param name="context">The call.</param>
    /// <param name="counted">The activation among whose running calls it has yet to be counted.</param>
    public async Task RunAsync(IIncomingGrainCallContext context, StrongActivation? counted)
    {
        var running = counted?.BeginCall(context.Request.GetMethodName());
        var effects = IsWatched(context) ? CallEffects.Current = new() { IsOfGrain = true } : null;
        var source = CallSource.Take(context);
        try
        {
            // A service of ours runs calls under the source that it is told, so a client could pass for a silo through it.
            if (context.TargetId.IsSystemTarget() && IsOursFromOutside(context, source))
                throw new UnauthorizedAccessException($"only silos may call {context.InterfaceName}.");
            HiddenContext.Hide();
            if (FiltersOf(context, source) is [_, ..] filters)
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
            if (error is not ActiveActiveException && context.Response is null && IsOursFromOutside(context, source))
                WarnOfRefusal(context.Request.GetInterfaceType(), error);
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

    /// <summary>Gateways and front ends count as outside: a silo cannot tell them from a client that only claims to be one.</summary>
    private static bool IsOursFromOutside(IIncomingGrainCallContext context, GrainId? source) =>
        !CallSource.IsInSilo(source) && OwnCalls.Includes(context.Request);

    private static ActiveActiveException? Correct(Exception error, CallEffects effects, IInvokable request)
    {
        // The reminder would take it for the timeout of its own call, which means that the grain is still at work.
        if (error is TimeoutException && effects.HasUnansweredCall && request.GetInterfaceType() == typeof(IStrongRemindable))
            return new OutcomeUnknownException($"a call that the reminder's tick made was not answered: {error.Message}");
        return effects.Correct(error, TransactionFailures.Translate(error));
    }

    private IIncomingGrainCallFilter[] FiltersOf(IIncomingGrainCallContext context, GrainId? source)
    {
        var (grain, registered) = (context.Grain, IOccasionalFilter.Among(theirs, context));
        if (grain is IManagementGrain && services.GetService<SharedManagement>() is { } management)
            return management.IsOwnCall ? [] : [.. registered, management];
        var filters = IncomingCall.FiltersOf(grain, registered);
        if (filters is [] || IsOursFromOutside(context, source)) return filters;
        return grain is StrongRelay || OwnCalls.Includes(context.Request) ? Array.FindAll(filters, OwnCalls.AreSeenBy) : filters;
    }

    /// <summary>A gateway makes some of these calls in the background, and goes on without their answers.</summary>
    private void WarnOfRefusal(Type called, Exception error)
    {
        if (_refusedInterfaces.TryAdd(called, true))
            LogRefused(services.GetRequiredService<ILogger<ApplicationBoundary>>(), called, error.Message);
    }

    [LoggerMessage(1, LogLevel.Warning, "This silo has refused a client's call to {Interface}: {Reason} If that was a gateway or a front "
        + "end, let it pass the application's incoming call filters. Further refusals of this interface are not logged")]
    private static partial void LogRefused(ILogger logger, Type @interface, string reason);
}
