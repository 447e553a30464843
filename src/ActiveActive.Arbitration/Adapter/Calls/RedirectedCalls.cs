using System.Runtime.ExceptionServices;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Transactions;
using Microsoft.Extensions.DependencyInjection;
using Orleans.CodeGeneration;
using Orleans.Runtime;
using Orleans.Serialization.Invocation;
using Orleans.Transactions;

namespace ActiveActive.Arbitration;

/// <summary>
/// Follows the redirects of a call to a grain with strong state, so that a handover fails no caller in a silo. One that was sent before the
/// grain's code ran is followed until the call's time is up; any other once, and only within the cluster. A call to an
/// unchanged grain also waits while its group has no owner that can be reached.
/// </summary>
/// <remarks>A silo that runs a request in-process clears its arguments afterwards, so resending it would make a call with only default
/// values. The arguments are therefore saved and restored.</remarks>
internal sealed class RedirectedCalls(
    [FromKeyedServices(NotedCalls.Unfiltered)] IGrainReferenceRuntime orleans, IServiceProvider services) : IGrainReferenceRuntime
{
    /// <summary>By the number of redirects followed so far: the first needs no wait, and a handover takes tens of milliseconds.</summary>
    public static readonly Backoff Backoff = Backoff.FromMilliseconds(4, 100);

    // Resolved late: they depend on the services that make references.
    private IGrainContextAccessor Contexts => field ??= services.GetRequiredService<IGrainContextAccessor>();

    private IOwnership Engine => field ??= services.GetRequiredService<IOwnership>();

    private GracefulStop Stop => field ??= services.GetRequiredService<GracefulStop>();

    private DirectCalls Direct => field ??= services.GetRequiredService<DirectCalls>();

    /// <summary>For a call that <see cref="TryBegin"/> has let go.</summary>
    public IGrainReferenceRuntime Orleans => orleans;

    /// <summary>Begins a call for a sender that awaits it anyway, and then follows its redirects.</summary>
    /// <returns>Null if it cannot simply be given to <see cref="Orleans"/> now.</returns>
    public Attempt? TryBegin(GrainReference reference, IInvokable request, InvokeMethodOptions options)
    {
        if (Engine.StalledPeers.HasStalls || DirectCalls.MayTake(request) || Stop.HasLeft || !Engine.Pacer.TryStart()) return null;
        return Begin(OriginOf(reference), request, options);
    }

    /// <inheritdoc/>
    public ValueTask<T?> InvokeMethodAsync<T>(GrainReference reference, IInvokable request, InvokeMethodOptions options)
    {
        if (Engine.Pacer.TryStart() || TransactionCalls.HoldsLocks(request))
            return CallAsync<T>(OriginOf(reference), reference, request, options);
        var sender = StrongGroups.IsNotForwarded(reference.GrainId) ? default : Contexts.GrainContext?.GrainId ?? default;
        return new(CallInTurnAsync<T>(sender, reference, request, options));
    }

    /// <inheritdoc/>
    public ValueTask InvokeMethodAsync(GrainReference reference, IInvokable request, InvokeMethodOptions options) =>
        new(InvokeMethodAsync<object>(reference, request, options).AsTask());

    /// <inheritdoc/>
    public void InvokeMethod(GrainReference reference, IInvokable request, InvokeMethodOptions options) =>
        InvokeMethodAsync<object>(reference, request, options).AsTask().Ignore();

    /// <inheritdoc/>
    public object Cast(IAddressable grain, Type interfaceType) => orleans.Cast(grain, interfaceType);

    /// <summary>It leaves outside its sender's turns, which may go on for long: in Orleans a call does not wait for them.</summary>
    private Task<T?> CallInTurnAsync<T>(GrainId sender, GrainReference reference, IInvokable request, InvokeMethodOptions options)
    {
        var limit = LimitOf(request);
        var (began, origin) = (Engine.Now, OriginOf(reference));
        return Engine.Pacer.StartAsync(sender, () => (options & InvokeMethodOptions.OneWay) != 0 || Engine.Now - began < limit
            ? CallAsync<T>(origin, reference, request, options).AsTask()
            : throw WaitingWork.Refusal(
                $"silo {Engine.Silo} was too busy to begin the call within {limit} (Silo:ResponseTimeout).")).Unwrap();
    }

    private Origin OriginOf(GrainReference reference) =>
        new(CallSource.Of(reference.GrainId, Contexts), Contexts.GrainContext?.GrainId.IsClient() == false);

    private Attempt Begin(Origin origin, IInvokable request, InvokeMethodOptions options)
    {
        if (Engine.Format.HasEarlierRelease && origin.IsGrain && (options & InvokeMethodOptions.OneWay) == 0) WorkAge.NoteGrain();
        return new(origin.Source, Arguments(request));
    }

    private async ValueTask<T?> CallAsync<T>(Origin origin, GrainReference reference, IInvokable request, InvokeMethodOptions options)
    {
        var (attempt, source) = (Begin(origin, request, options), origin.Source);
        if (Engine.StalledPeers.HasStalls && (options & InvokeMethodOptions.OneWay) == 0)
            await Engine.StalledPeers.WhenResolved(Engine.GroupOf(reference.GrainId))
                .WaitAsync(LimitOf(request), Engine.Clock, request.GetCancellationToken());
        try
        {
            if (DirectCalls.MayTake(request) || Stop.HasLeft)
            {
                CallSource.Restore(reference.GrainId, source, Contexts);
                if (await Direct.TryCallAsync(reference, request, options).ConfigureAwait(false) is { } answer) return (T?)answer.Result;
            }

            CallSource.Restore(reference.GrainId, source, Contexts);
            return await orleans.InvokeMethodAsync<T>(reference, request, options).ConfigureAwait(false);
        }
        catch (ActiveActiveException refusal) when (Concerns(reference, request, refusal))
        {
            return await FollowAsync<T>(reference, request, options, attempt, refusal).ConfigureAwait(false);
        }
    }

    public async Task<T?> FollowAsync<T>(
        GrainReference reference, IInvokable request, InvokeMethodOptions options, Attempt first, ActiveActiveException refusal)
    {
        var (source, arguments) = first;
        CallSource.State(reference.GrainId, source);
        using var passing = Stop.Pass();
        var (stays, limit) = (StrongGroups.IsNotForwarded(reference.GrainId), LimitOf(request));
        var (until, hasRunTwice) = (Engine.Now + limit, false);
        for (var followed = 0; ; followed++)
        {
            Restore(request, arguments);
            if (refusal is NotOwnerException redirect)
            {
                if (redirect.IsRejection)
                {
                    TransactionCalls.CountAsAnswered(request);
                    redirect = redirect.BeforeCall();
                }

                var isHere = redirect.OwnerSite == Engine.Site;
                if (redirect.IsBeforeCall ? !isHere && stays : !isHere || hasRunTwice) ExceptionDispatchInfo.Throw(redirect);
                if (isHere && stays && redirect.IsBeforeCall && Stop.HasSiteLeft)
                    throw new OwnerUnreachableException($"site {Engine.Site} has stopped, and group {redirect.Group} is on its way.")
                        .Awaiting(reference.GrainId);
                hasRunTwice |= !redirect.IsBeforeCall;
                if (Engine.Now >= until)
                    throw new OwnerUnreachableException($"group {redirect.Group} was still changing owners after {limit}.", redirect);
            }
            else if (!await WaitForOwnerAsync(reference.GrainId, until - (limit / 10), request.GetCancellationToken())
                .ConfigureAwait(false))
            {
                throw refusal.Awaiting(default);
            }

            await Task.Delay(Backoff.After(followed), Engine.Clock, CancellationToken.None).ConfigureAwait(false);
            if (!Engine.Pacer.TryStart()) await Engine.Pacer.StartAsync(Pacer.Redirected, static () => true).ConfigureAwait(false);
            if (CallEffects.Current is { HasEnded: true }) WorkAge.NoteOutlived();
            try
            {
                return Stop.HasLeft && await Direct.TryCallAsync(reference, request, options).ConfigureAwait(false) is { } answer
                    ? (T?)answer.Result
                    : await orleans.InvokeMethodAsync<T>(reference, request, options).ConfigureAwait(false);
            }
            catch (ActiveActiveException next) when (Concerns(reference, request, next))
            {
                refusal = next;
            }
        }
    }

    /// <returns>Whether one can be reached in time. That ends early enough for the caller's own caller to hear the refusal.</returns>
    private async Task<bool> WaitForOwnerAsync(GrainId grain, MonotonicTime until, CancellationToken cancellationToken)
    {
        var group = Engine.GroupOf(grain);
        while (Engine.Now < until && !Stop.IsOver)
        {
            if (Engine.Locator.Reachable(group) is not null) return true;
            if (Stop.HasLeft) break;
            await Engine.Locator.WatchAsync(group).WaitAsync(cancellationToken).ConfigureAwait(false);
        }

        return false;
    }

    private TimeSpan LimitOf(IInvokable request) => request.GetDefaultResponseTimeout() ?? Engine.Waiting.Patience;

    /// <summary>Records the owner; returns whether the call can be sent again. Any other refusal comes from a nested call.</summary>
    public bool Concerns(GrainReference called, IInvokable request, ActiveActiveException refusal)
    {
        // A call of another site waits there.
        if (refusal is not NotOwnerException owner)
            return refusal.Awaited == called.GrainId && !StrongGroups.IsNotForwarded(called.GrainId)
                && !TransactionCalls.HoldsLocks(request);

        Engine.Locator.Learn(owner);
        return owner.Group == Engine.GroupOf(called.GrainId);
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

    /// <summary>What it takes to send a call again.</summary>
    public readonly record struct Attempt(GrainId? Source, object?[]? Arguments);

    /// <summary>What is known of a call only in its sender's turn.</summary>
    private readonly record struct Origin(GrainId? Source, bool IsGrain);
}
