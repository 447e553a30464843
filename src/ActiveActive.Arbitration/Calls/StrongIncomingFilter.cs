using ActiveActive.Transactions;
using Microsoft.Extensions.Logging;
using Orleans;
using Orleans.CodeGeneration;
using Orleans.Runtime;
using Orleans.Serialization.Invocation;

namespace ActiveActive.Arbitration;

/// <summary>
/// Before a call to a grain with strong state: makes its states ready and lets the call in, or has <see cref="StrongRedirects"/> send it
/// to where it belongs.
/// </summary>
internal sealed class StrongIncomingFilter(
    StrongStateRuntime runtime, StrongActivations activations, StrongRedirects redirects, ILogger<CallCycles> cycleLog,
    FarReads? farReads = null) : IIncomingGrainCallFilter
{
    /// <inheritdoc/>
    public Task Invoke(IIncomingGrainCallContext context)
    {
        if (activations.Of(context.TargetContext) is not { } activation) return context.Invoke();
        activation.HasStarted = true;
        if (context.Request is not IRequest request) return TickAsync(context, activation);
        if (request.GetTarget() is ISiteExtension) return context.Invoke();
        // Most calls need no decision, and the state machines below would cost more than many of them do.
        if (activation is not { Cycles: null, Group.Departure: null, IsInDoubt: false, IsReady: true } || IsMarked())
            return IsCancellation(request) ? context.Invoke() : AdmitAsync(context, activation, request);
        var call = context.Invoke();
        return call.IsCompleted ? call : CountAsync(call, activation);
    }

    /// <summary>A client cancels a call by its message's id, which only this activation knows. Orleans' interface is internal.</summary>
    private static bool IsCancellation(IInvokable request) =>
        request.GetTarget() is IGrainContext && request.GetInterfaceType().Name == "IGrainCallCancellationExtension";

    private static bool IsMarked() =>
        RequestContext.Get(StrongGroups.NotForwarded) is not null || RequestContext.Get(StrongRedirects.ResentKey) is not null
        || RequestContext.Get(CallCycles.ChainKey) is not null;

    private static async Task CountAsync(Task call, StrongActivation activation)
    {
        activation.Running++;
        try
        {
            await call;
        }
        finally
        {
            activation.Running--;
        }
    }

    /// <summary>A timer's tick waits for the lease. A refusal would stop the timer: Orleans rearms it only after a tick has run.</summary>
    private static async Task TickAsync(IIncomingGrainCallContext context, StrongActivation activation)
    {
        if (activation.Lease is not { } lease || await lease.WhenValidAsync()) await RunAsync(context, activation, isAwaited: false);
        else context.Result = null;
    }

    /// <summary>Such a call waits for locks or releases them. Other calls start once no state is in doubt.</summary>
    private static bool IsOfTransaction(IInvokable request) =>
        request is TransactionRequestBase { IsTransactionRequired: true } or TransactionRequestBase { TransactionInfo: not null }
        || request.GetTarget() is ITransactionParticipant;

    private async Task AdmitAsync(IIncomingGrainCallContext context, StrongActivation activation, IRequest request)
    {
        // These mark only this call, not the nested calls that the grain makes.
        var stays = StrongGroups.IsNotForwarded(context.TargetId);
        if (stays) RequestContext.Remove(StrongGroups.NotForwarded);
        var isCalledBack = CallCycles.Receive();
        var call = new ArrivedCall(context, request, stays, StrongRedirects.ReceiveResent());
        if (activation.IsRelay && farReads is not null && await farReads.TryAnswerAsync(context, request, activation.Group.Id)) return;
        var isAwaited = true;
        try
        {
            if (activation.IsRelay) throw await redirects.AtRelayAsync(call, activation.Group);
            if (!activation.IsReady) await activation.ReadyAsync();
            if (activation.Group.Departure is { } departure) isAwaited = AdmitDuring(departure, call, activation);
            if (isCalledBack && activation.Cycles is { } cycles && (request.Options & InvokeMethodOptions.AlwaysInterleave) == 0
                && !await cycles.MustEnterAsync(runtime.Engine, cycleLog))
                throw runtime.Engine.Locator.Redirect(activation.Group.Id);
            var isInDoubt = activation.IsInDoubt && !IsOfTransaction(request);
            if (isInDoubt) await activation.WhenCertainAsync();
            if (isInDoubt || isCalledBack) await activation.ReadyAsync(); // the lease may have ended during those waits
        }
        catch (ActiveActiveException refusal)
        {
            await redirects.RefuseAsync(call, refusal);
            return;
        }

        await RunAsync(context, activation, isAwaited);
    }

    /// <summary>Work that began before a handover is finished here. Later work goes to the new owner, if its caller can wait.</summary>
    /// <returns>Whether the activation has to stay open for the calls that this one makes.</returns>
    private bool AdmitDuring(Departure departure, ArrivedCall call, StrongActivation activation)
    {
        if (departure.Serves(call))
        {
            departure.OnServed(call.Context.TargetId);
            return true;
        }

        // A running call may be waiting for one that interleaves, as a long poll does for its event; or for the grain that calls.
        var mayRelease = activation.Running > 0 && ((call.Request.Options & InvokeMethodOptions.AlwaysInterleave) != 0
            || (departure.IsOpen && activation.WaitsForOthers && call.KeepsOthersBusy));
        return call.IsRepeated && !mayRelease ? throw runtime.Engine.Locator.Redirect(activation.Group.Id) : false;
    }

    private static async Task RunAsync(IIncomingGrainCallContext context, StrongActivation activation, bool isAwaited)
    {
        using var turn = activation.Cycles is { } cycles ? new CallCycles.Turn(cycles) : null;
        await (isAwaited ? CountAsync(context.Invoke(), activation) : context.Invoke());
    }
}
