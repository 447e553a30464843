using System.Runtime.ExceptionServices;
using ActiveActive.Transactions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.CodeGeneration;
using Orleans.Configuration;
using Orleans.Runtime;
using Orleans.Serialization.Invocation;

namespace ActiveActive.Arbitration;

/// <summary>
/// Follows the redirects of a call to a grain with strong state, so that a handover fails no caller in a silo. One that was sent before the
/// grain's code ran is followed until the call's time is up; any other once, and only within the cluster.
/// </summary>
/// <remarks>A silo that runs a request in-process clears its arguments afterwards, so resending it would make a call with only default
/// values. The arguments are therefore saved and restored.</remarks>
internal sealed class RedirectedCalls(IGrainReferenceRuntime orleans, IServiceProvider services) : IGrainReferenceRuntime
{
    // Resolved late: they depend on the services that make references.
    private IGrainContextAccessor Contexts => field ??= services.GetRequiredService<IGrainContextAccessor>();

    private StrongStateRuntime Runtime => field ??= services.GetRequiredService<StrongStateRuntime>();

    private DirectCalls Direct => field ??= services.GetRequiredService<DirectCalls>();

    /// <summary>How long to wait before following a redirect: the first needs no wait, and a handover takes tens of milliseconds.</summary>
    /// <param name="followed">How many were followed before.</param>
    public static TimeSpan PauseAfter(int followed) =>
        followed == 0 ? TimeSpan.Zero : TimeSpan.FromMilliseconds(Math.Min(100, 2 << Math.Min(followed, 6)));

    /// <inheritdoc/>
    /// <remarks>Not pooled: most proxies need a task, and this way the state machine is that task.</remarks>
    public async ValueTask<T?> InvokeMethodAsync<T>(GrainReference reference, IInvokable request, InvokeMethodOptions options)
    {
        if (!WorkAge.IsNoted && Contexts.GrainContext?.GrainId.IsClient() == false) WorkAge.NoteGrain();
        if (DirectCalls.MayTake(request) && await Direct.TryCallAsync(reference, request, options).ConfigureAwait(false) is { } answer)
            return (T?)answer.Result;
        var arguments = Arguments(request);
        CallCycles.Send(reference.GrainId);
        try
        {
            return await orleans.InvokeMethodAsync<T>(reference, request, options).ConfigureAwait(false);
        }
        catch (NotOwnerException redirect) when (Concerns(reference, redirect))
        {
            return await FollowAsync<T>(reference, request, options, arguments, redirect).ConfigureAwait(false);
        }
    }

    /// <inheritdoc/>
    public ValueTask InvokeMethodAsync(GrainReference reference, IInvokable request, InvokeMethodOptions options) =>
        new(InvokeMethodAsync<object>(reference, request, options).AsTask());

    /// <inheritdoc/>
    public void InvokeMethod(GrainReference reference, IInvokable request, InvokeMethodOptions options) =>
        orleans.InvokeMethod(reference, request, options);

    /// <inheritdoc/>
    public object Cast(IAddressable grain, Type interfaceType) => orleans.Cast(grain, interfaceType);

    private async Task<T?> FollowAsync<T>(
        GrainReference reference, IInvokable request, InvokeMethodOptions options, object?[]? arguments, NotOwnerException redirect)
    {
        var (time, stays) = (Runtime.Engine.Clock, StrongGroups.IsNotForwarded(reference.GrainId));
        var limit = request.GetDefaultResponseTimeout()
            ?? services.GetRequiredService<IOptions<SiloMessagingOptions>>().Value.ResponseTimeout;
        var (began, hasRunTwice) = (time.GetTimestamp(), false);
        CallCycles.GiveUp(reference.GrainId);
        for (var followed = 0; ; followed++)
        {
            if (redirect.IsRejection)
            {
                TransactionCalls.CountAsAnswered(request);
                redirect = redirect.BeforeCall();
            }

            var isHere = redirect.OwnerSite == Runtime.Site;
            if (redirect.IsBeforeCall ? !isHere && stays : !isHere || hasRunTwice) ExceptionDispatchInfo.Throw(redirect);
            hasRunTwice |= !redirect.IsBeforeCall;
            if (time.GetElapsedTime(began) >= limit)
                throw new OwnerUnreachableException($"group {redirect.Group} was still changing owners after {limit}.", redirect);
            await Task.Delay(PauseAfter(followed), time, CancellationToken.None).ConfigureAwait(false);
            Restore(request, arguments);
            try
            {
                return await orleans.InvokeMethodAsync<T>(reference, request, options).ConfigureAwait(false);
            }
            catch (NotOwnerException next) when (Concerns(reference, next))
            {
                redirect = next;
            }
        }
    }

    /// <summary>Records the owner; returns whether it owns the called grain. Any other redirect comes from a nested call.</summary>
    private bool Concerns(GrainReference called, NotOwnerException owner)
    {
        Runtime.Engine.Locator.Learn(owner);
        return owner.Group == Runtime.GroupOf(called.GrainId);
    }

    private static object?[]? Arguments(IInvokable request)
    {
        var count = request.GetArgumentCount();
        if (count == 0) return null;
        var arguments = new object?[count];
        for (var i = 0; i < count; i++) arguments[i] = request.GetArgument(i);
        return arguments;
    }

    private static void Restore(IInvokable request, object?[]? arguments)
    {
        for (var i = 0; i < arguments?.Length; i++) request.SetArgument(i, arguments[i]!);
    }
}
