using ActiveActive.Protocol.Ownership;
using ActiveActive.Transactions;
using Orleans;
using Orleans.Runtime;
using Orleans.Serialization.Invocation;

namespace ActiveActive.Arbitration;

/// <summary>
/// Before a call to a grain with strong state: carries out what <see cref="GroupAdmission"/> rules, until the call has run or left.
/// </summary>
internal sealed class StrongIncomingFilter(
    IOwnership engine, GracefulStop stop, GroupHandOvers handOvers, StrongActivations activations, StrongRedirects redirects,
    CallCrossings crossings, FarReads? farReads = null) : IIncomingGrainCallFilter
{
    /// <summary>Whether a call needs no decision, as most do not.</summary>
    /// <param name="context">The call.</param>
    /// <param name="open">The activation that it then has to be counted at; null if its grain has no strong state.</param>
    public bool IsOpen(IIncomingGrainCallContext context, out StrongActivation? open)
    {
        open = activations.Of(context.TargetContext);
        if (open is null) return true;
        open.HasStarted = true;
        return IsOpen(open) && !ArrivedCall.IsMarked && context.Request is IRequest request && request.GetTarget() is not ISiteExtension;
    }

    /// <inheritdoc/>
    public Task Invoke(IIncomingGrainCallContext context)
    {
        if (activations.Of(context.TargetContext) is not { } activation) return context.Invoke();
        activation.HasStarted = true;
        if (context.Request is not IRequest request) return TickAsync(context, activation);
        if (request.GetTarget() is ISiteExtension || IsCancellation(request)) return context.Invoke();
        return AdmitAsync(context, activation, request);
    }

    private static bool IsOpen(StrongActivation activation) => activation is { Group.ServesAll: true, IsInDoubt: false, IsReady: true };

    /// <summary>A client cancels a call by its message's id, which only this activation knows. Orleans' interface is internal.</summary>
    private static bool IsCancellation(IInvokable request) =>
        request.GetTarget() is IGrainContext && request.GetInterfaceType() == SiloInternals.CallCancellation;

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

    private async Task AdmitAsync(IIncomingGrainCallContext context, StrongActivation activation, IRequest request)
    {
        var call = ArrivedCall.Receive(context, request);
        if (activation.IsRelay && farReads is not null && await farReads.TryAnswerAsync(context, request, activation.Group.Id)) return;

        var ruling = IsOpen(activation) ? RulingKind.Serve : await FollowRulingsAsync(call, activation);
        if (ruling is RulingKind.Serve or RulingKind.ServeAside or RulingKind.Forward)
            crossings.Count(call.Sender, context.TargetId, hasCrossed: ruling == RulingKind.Forward);
        if (ruling is RulingKind.Serve or RulingKind.ServeAside)
            await RunAsync(context, activation, request.GetMethodName(), isAwaited: ruling == RulingKind.Serve);
    }

    /// <returns>The last ruling. Unless that serves the call, it has been dealt with.</returns>
    private async ValueTask<RulingKind> FollowRulingsAsync(ArrivedCall call, StrongActivation activation)
    {
        using var passing = stop.Pass();
        var group = activation.Group;
        var (facts, began) = (FactsOf(call, group), engine.Now);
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

    private CallFacts FactsOf(in ArrivedCall call, GroupActivations group)
    {
        var facts = call.ReadFacts(activations);
        return facts with
        {
            IsBehindOthers = redirects.IsBehindOthers(call, group.Id),
            MayBeEarlier = facts.WorkBegan is not null && group.IsLeaving && handOvers.WaitForUnagedCalls,
        };
    }

    /// <summary>Waits until the grain's states allow a call that was let in.</summary>
    /// <returns>Why it cannot begin after all; null if it can.</returns>
    private static async ValueTask<ActiveActiveException?> PrepareAsync(ArrivedCall call, StrongActivation activation)
    {
        try
        {
            if (!activation.IsReady) await activation.ReadyAsync();
            if (!activation.IsInDoubt || IsOfTransaction(call.Request)) return null;
            await activation.WhenCertainAsync();
            await activation.ReadyAsync(); // the lease may have ended during that wait
            return null;
        }
        catch (ActiveActiveException refusal)
        {
            return refusal;
        }
    }

    private static async Task RunAsync(IIncomingGrainCallContext context, StrongActivation activation, string method, bool isAwaited)
    {
        // From before the call's first line, since it may be slow without awaiting anything.
        var running = isAwaited ? activation.BeginCall(method) : null;
        try
        {
            await context.Invoke();
        }
        finally
        {
            if (running is not null) activation.EndCall(running);
        }
    }
}
