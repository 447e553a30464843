using ActiveActive.Protocol.Ownership;
using ActiveActive.Transactions;
using Microsoft.Extensions.Logging;
using Orleans;
using Orleans.Runtime;
using Orleans.Serialization.Invocation;

namespace ActiveActive.Arbitration;

/// <summary>
/// Before a call to a grain with strong state: carries out what <see cref="GroupAdmission"/> rules, until the call has run or left.
/// </summary>
internal sealed class StrongIncomingFilter(
    StrongStateRuntime runtime, StrongActivations activations, StrongRedirects redirects, ILogger<CallCycles> cycleLog,
    CallCrossings crossings, FarReads? farReads = null) : IIncomingGrainCallFilter
{
    /// <inheritdoc/>
    public Task Invoke(IIncomingGrainCallContext context)
    {
        if (activations.Of(context.TargetContext) is not { } activation) return context.Invoke();
        activation.HasStarted = true;
        if (context.Request is not IRequest request) return TickAsync(context, activation);
        if (request.GetTarget() is ISiteExtension) return context.Invoke();
        // Most calls need no decision, and the state machines below would cost more than many of them do.
        var isOpen = activation is { Group.ServesAll: true, IsInDoubt: false, IsReady: true };
        if (!isOpen || activation.Cycles is not null || ArrivedCall.IsMarked)
            return IsCancellation(request) ? context.Invoke() : AdmitAsync(context, activation, request, isOpen);
        crossings.Count(CallSource.Of(context), context.TargetId, hasCrossed: false);
        return CountAsync(context, activation, request.GetMethodName());
    }

    /// <summary>A client cancels a call by its message's id, which only this activation knows. Orleans' interface is internal.</summary>
    private static bool IsCancellation(IInvokable request) =>
        request.GetTarget() is IGrainContext && request.GetInterfaceType() == SiloInternals.CallCancellation;

    /// <summary>From before the call's first line, since it may be slow without awaiting anything.</summary>
    private static async Task CountAsync(IIncomingGrainCallContext context, StrongActivation activation, string method)
    {
        var running = activation.BeginCall(method);
        try
        {
            await context.Invoke();
        }
        finally
        {
            activation.EndCall(running);
        }
    }

    /// <summary>A timer's tick waits for the lease. A refusal would stop the timer: Orleans rearms it only after a tick has run.</summary>
    private static async Task TickAsync(IIncomingGrainCallContext context, StrongActivation activation)
    {
        if (activation.Lease is not { } lease) await context.Invoke();
        else if (await lease.WhenValidAsync()) await RunAsync(context, activation, "a timer", isAwaited: !activation.Group.IsLeaving);
        else context.Result = null;
    }

    /// <summary>Such a call waits for locks or releases them. Other calls start once no state is in doubt.</summary>
    private static bool IsOfTransaction(IInvokable request) =>
        request is TransactionRequestBase { IsTransactionRequired: true } or TransactionRequestBase { TransactionInfo: not null }
        || request.GetTarget() is ITransactionParticipant;

    private async Task AdmitAsync(IIncomingGrainCallContext context, StrongActivation activation, IRequest request, bool isOpen)
    {
        var call = ArrivedCall.Receive(context, request);
        if (activation.IsRelay && farReads is not null && await farReads.TryAnswerAsync(context, request, activation.Group.Id)) return;

        var ruling = isOpen && !call.IsCalledBack ? RulingKind.Serve : await FollowRulingsAsync(call, activation);
        if (ruling is RulingKind.Serve or RulingKind.ServeAside or RulingKind.Forward)
            crossings.Count(call.Sender, context.TargetId, hasCrossed: ruling == RulingKind.Forward);
        if (ruling is RulingKind.Serve or RulingKind.ServeAside)
            await RunAsync(context, activation, request.GetMethodName(), isAwaited: ruling == RulingKind.Serve);
    }

    /// <returns>The last ruling. Unless that serves the call, it has been dealt with.</returns>
    private async ValueTask<RulingKind> FollowRulingsAsync(ArrivedCall call, StrongActivation activation)
    {
        using var passing = runtime.Stop.Pass();
        var (engine, group) = (runtime.Engine, activation.Group);
        var (facts, began) = (call.ReadFacts() with { IsBehindOthers = redirects.IsBehindOthers(call, group.Id) }, engine.Now);
        var refusal = FailedActivations.RefusalOf(activation) ?? (activation.IsRelay ? await redirects.SummonAsync(call) : null);
        while (refusal is null or NotOwnerException)
        {
            var (ruling, changed) =
                group.Decide(facts with { Waited = engine.Now - began, IsTurnedAway = refusal is not null }, activation);
            StrongRedirects.CarryOut(ruling.Fate, activation, call);
            switch (ruling.Kind)
            {
                case RulingKind.Serve or RulingKind.ServeAside:
                    if ((refusal = await PrepareAsync(call, activation)) is null) return ruling.Kind;
                    break;
                case RulingKind.Wait:
                    await changed!.WaitAsync(ruling.Patience + TimeSpan.FromMilliseconds(1), engine.Clock)
                        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
                    break;
                case RulingKind.ReadArbiter:
                    await engine.Locator.ListAsync();
                    facts = facts with { Listings = facts.Listings + 1 };
                    break;
                case RulingKind.Forward:
                    if (await redirects.TryForwardAsync(call, group.Id, ruling.Location!)) return ruling.Kind;
                    facts = facts with { Unreached = ruling.Location!.Epoch, Listings = 0 };
                    break;
                default:
                    redirects.Answer(call, group.Id, ruling);
                    return ruling.Kind;
            }
        }

        redirects.Refuse(call, refusal);
        return RulingKind.Refuse;
    }

    /// <summary>Waits until the grain's states and turns allow a call that was let in.</summary>
    /// <returns>Why it cannot begin after all; null if it can.</returns>
    private async ValueTask<ActiveActiveException?> PrepareAsync(ArrivedCall call, StrongActivation activation)
    {
        try
        {
            if (!activation.IsReady) await activation.ReadyAsync();
            if (call is { IsCalledBack: true, AlwaysInterleaves: false } && activation.Cycles is { } cycles
                && !await cycles.MustEnterAsync(runtime.Engine, cycleLog))
                return runtime.Engine.Locator.Redirect(activation.Group.Id);

            var isInDoubt = activation.IsInDoubt && !IsOfTransaction(call.Request);
            if (isInDoubt) await activation.WhenCertainAsync();
            if (isInDoubt || call.IsCalledBack) await activation.ReadyAsync(); // the lease may have ended during those waits
            return null;
        }
        catch (ActiveActiveException refusal)
        {
            return refusal;
        }
    }

    private static async Task RunAsync(IIncomingGrainCallContext context, StrongActivation activation, string method, bool isAwaited)
    {
        using var turn = activation.Cycles is { } cycles ? new CallCycles.Turn(cycles) : null;
        await (isAwaited ? CountAsync(context, activation, method) : context.Invoke());
    }
}
