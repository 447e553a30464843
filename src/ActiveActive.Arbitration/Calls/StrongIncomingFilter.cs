using System.Collections.Concurrent;
using ActiveActive.Transactions;
using Orleans;
using Orleans.CodeGeneration;
using Orleans.Runtime;
using Orleans.Serialization.Invocation;

namespace ActiveActive.Arbitration;

/// <summary>
/// Before a call to a grain with strong state, does one of three things: makes its states ready; forwards the call to the site that owns
/// them; or answers with the owner, and moves the activation there if that is in this cluster. A call is forwarded at most once.
/// </summary>
internal sealed class StrongIncomingFilter(
    StrongStateRuntime runtime, IEnumerable<IStrongCallForwarder> forwarders) : IIncomingGrainCallFilter
{
    /// <summary>
    /// Caches which types have strong state. Looking up a component that an activation lacks costs more than many calls do.
    /// </summary>
    private readonly ConcurrentDictionary<GrainType, bool> _types = new();

    /// <inheritdoc/>
    public Task Invoke(IIncomingGrainCallContext context)
    {
        if (context.TargetContext is not { } target || (_types.TryGetValue(target.GrainId.Type, out var isStrong) && !isStrong))
            return context.Invoke();
        var activation = target.GetComponent<StrongActivation>();
        if (!isStrong) _types[target.GrainId.Type] = activation is not null;
        // Most calls only read. They apply nothing, so nothing has to be tracked.
        return activation is null || (activation.IsReady && IsReadOnly(context) && RequestContext.Get(StrongGroups.NotForwarded) is null)
            || IsOfThisActivation(context.Request)
            ? context.Invoke()
            : InvokeAsync(context, activation);
    }

    /// <summary>
    /// Timer ticks are not requests. The state itself refuses their operations if needed; refusing a tick here would stop the timer,
    /// because Orleans rearms it only after the tick has run.
    /// </summary>
    private static bool IsOfThisActivation(IInvokable request) => request is not IRequest || request.GetTarget() is ISiteExtension;

    private static bool IsReadOnly(IIncomingGrainCallContext context) =>
        context.Request is RequestBase { Options: var options } && (options & InvokeMethodOptions.ReadOnly) != 0;

    /// <summary>Such a call waits for locks or releases them. Other calls start once no state is in doubt.</summary>
    private static bool IsOfTransaction(IInvokable request) =>
        request is TransactionRequestBase { IsTransactionRequired: true } or TransactionRequestBase { TransactionInfo: not null }
        || request.GetTarget() is ITransactionParticipant;

    /// <summary>Whether callers treat a failure as safe to retry.</summary>
    private static bool IsRepeated(Exception error) =>
        error is NotOwnerException or TransactionRefusedException { IsTransient: true } || StrongRefusals.IsTemporary(error);

    private async Task InvokeAsync(IIncomingGrainCallContext context, StrongActivation activation)
    {
        // Marks only this call, not the nested calls that the grain makes.
        var stays = StrongGroups.IsNotForwarded(context.TargetId);
        if (stays) RequestContext.Remove(StrongGroups.NotForwarded);
        try
        {
            if (activation.IsRelay) throw await runtime.Engine.Locator.RedirectAsync(activation.Group);
            await activation.ReadyAsync();
            if (!IsOfTransaction(context.Request)) await activation.WhenCertainAsync();
        }
        catch (ActiveActiveException refusal)
        {
            if (refusal is NotOwnerException owner)
            {
                if (owner.OwnerSite == runtime.Engine.Site) Leave(context.TargetContext, owner);
                else if (!stays && await TryForwardAsync(context, owner)) return;
            }
            else
            {
                runtime.Engine.Metrics.Refused(1);
            }

            if (context.Request is not TransactionRequestBase { TransactionInfo: { } attempt }) throw refusal.ForCallers();
            Exception told = refusal is NotOwnerException ? refusal : TransactionFailures.Transient(attempt, refusal.ForCallers());
            context.Response = StrongRefusals.ResponseTo(context.Request, told);
            return;
        }

        if (IsReadOnly(context))
        {
            await context.Invoke();
            return;
        }

        var scope = StrongCallScope.Begin();
        try
        {
            await context.Invoke();
        }
        catch (Exception error) when (scope.MayBeApplied && IsRepeated(TransactionFailures.Translate(error)))
        {
            throw new OutcomeUnknownException(
                $"the call failed after a part of it may have been applied; retry with the same operation id. {error.Message}", error);
        }
    }

    private async ValueTask<bool> TryForwardAsync(IIncomingGrainCallContext context, NotOwnerException owner)
    {
        RequestContext.Set(StrongGroups.NotForwarded, context.TargetId);
        foreach (var forwarder in forwarders)
            if (await forwarder.TryForwardAsync(context, owner)) return true;
        return false;
    }

    /// <summary>
    /// Migrates an activation to its holder in this cluster. Deactivating is not enough: silos with a cached address would keep calling
    /// here and reactivate it in the wrong place. If no silo in this cluster holds the group, it may stay: it becomes useful as soon as
    /// this silo does.
    /// </summary>
    private void Leave(IGrainContext activation, NotOwnerException owner)
    {
        if (owner.OwnerSilo == runtime.Engine.Silo)
        {
            // A relay that does not know yet that its group is here now. The caller's retry must reach the real grain.
            if (activation.GrainInstance is StrongRelay)
                activation.Deactivate(
                    new DeactivationReason(DeactivationReasonCode.ApplicationRequested, "this silo owns its strong state"));
            return;
        }

        // If the holder dies meanwhile, calls waiting for the migration must not hang.
        activation.Migrate([], new CancellationTokenSource(runtime.Engine.Options.ServingWait).Token);
    }
}
