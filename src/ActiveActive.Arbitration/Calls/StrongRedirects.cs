using ActiveActive.Transactions;
using Microsoft.Extensions.DependencyInjection;
using Orleans;
using Orleans.Runtime;
using Orleans.Serialization;

namespace ActiveActive.Arbitration;

/// <summary>
/// Deals with a call that cannot run where it has arrived: forwards it to the site that owns the state, or answers with the owner and moves
/// the activation there if that is in this cluster. An attempt is forwarded at most once.
/// </summary>
internal sealed class StrongRedirects(StrongStateRuntime runtime, IEnumerable<IStrongCallForwarder> forwarders, IServiceProvider services)
{
    /// <summary>In place of a count: the method is one-way, but another site waits for this call, to hear of a redirect.</summary>
    public const int Awaited = -1;

    public const string ResentKey = "aa.strong.resent";

    /// <summary>With the pauses between them, some ten seconds.</summary>
    private const int MostResends = 100;

    private OwnershipEngine Engine => runtime.Engine;

    /// <summary>Takes from the request context how often a one-way call was sent again.</summary>
    public static int ReceiveResent() => RequestContext.Get(ResentKey) is int resent && RequestContext.Remove(ResentKey) ? resent : 0;

    /// <summary>Marks the next call as <see cref="Awaited"/>.</summary>
    public static void SendAwaited() => RequestContext.Set(ResentKey, Awaited);

    /// <summary>Finds where a call that has reached a relay belongs. While its group is leaving this silo, that means waiting.</summary>
    public async Task<ActiveActiveException> AtRelayAsync(ArrivedCall call, GroupActivations group)
    {
        var (grain, began) = (call.Context.TargetId, Engine.Clock.GetTimestamp());
        while (group.Departure is { } departure && Engine.FindHeld(group.Id) is { } held)
        {
            var changed = Task.WhenAny(departure.Changed, held.Changed);
            // What the handover waits for may be waiting for this call. A participant has no locks here, or it would not be a relay.
            if (call.Request.GetTarget() is not ITransactionParticipant && departure.Serves(call)) departure.Want(grain);
            if (held.IsClosed || departure.IsOver || departure.IsWanted(grain)) break;
            // Answered before a gateway takes the silence for a lost call.
            var left = call.IsRepeated ? (Engine.Options.ServingWait / 2) - Engine.Clock.GetElapsedTime(began) : Timeout.InfiniteTimeSpan;
            if (call.IsRepeated && left <= TimeSpan.Zero) break;
            await ((Task)changed).WaitAsync(left, Engine.Clock)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }

        return await Engine.Locator.RedirectAsync(group.Id);
    }

    /// <summary>Forwards a call that was refused before it began, or answers it.</summary>
    public async Task RefuseAsync(ArrivedCall call, ActiveActiveException refusal)
    {
        var context = call.Context;
        if (refusal is NotOwnerException owner)
        {
            if (owner.OwnerSite == Engine.Site) Leave(context.TargetContext, owner);
            if (owner.OwnerSite == Engine.Site || call.Stays) refusal = owner.BeforeCall();
            else if (!await TryForwardAsync(context, owner)) refusal = await NotReachedAsync(call, owner);
            else if (call.IsOneWay && context.Response?.Exception is NotOwnerException moved) refusal = Learn(moved);
            else return;
        }

        if (refusal is not NotOwnerException) Engine.Metrics.Refused(1);
        if (call.IsOneWay && refusal is NotOwnerException { IsBeforeCall: true } && call.Resent < MostResends)
        {
            ResendAsync(call).Ignore();
            context.Result = null;
            return;
        }

        if (call.Request is not TransactionRequestBase { TransactionInfo: { } attempt }) throw refusal.ForCallers();
        Exception told = refusal is NotOwnerException ? refusal : TransactionFailures.Transient(attempt, refusal.ForCallers());
        context.Response = StrongRefusals.ResponseTo(call.Request, told);
    }

    private NotOwnerException Learn(NotOwnerException redirect)
    {
        Engine.Locator.Learn(redirect);
        return redirect;
    }

    private async ValueTask<bool> TryForwardAsync(IIncomingGrainCallContext context, NotOwnerException owner)
    {
        RequestContext.Set(StrongGroups.NotForwarded, context.TargetId);
        try
        {
            foreach (var forwarder in forwarders)
                if (await forwarder.TryForwardAsync(context, owner)) return true;
            return false;
        }
        catch (OutcomeUnknownException unknown) when (unknown.InnerException is TimeoutException
            && services.GetRequiredService<SharedGrains>().Of(context.TargetId.Type) is { SharesStorage: true })
        {
            // The link notices before the caller's own timeout does, and callers of an unchanged grain catch what Orleans throws.
            throw new TimeoutException($"{context.TargetId} did not answer {context.MethodName} in time from site {owner.OwnerSite}.");
        }
    }

    /// <summary>The site's last silo may have handed the group over and stopped, a moment before this silo hears of it.</summary>
    private async Task<ActiveActiveException> NotReachedAsync(ArrivedCall call, NotOwnerException owner)
    {
        if (!call.IsFromSilo) return owner; // a gateway may reach that site itself
        await Engine.Locator.RefreshAsync();
        return await Engine.Locator.RedirectAsync(owner.Group) is NotOwnerException now && now.Epoch > owner.Epoch
            ? now.BeforeCall()
            : new OwnerUnreachableException(
                $"site {owner.OwnerSite} owns group {owner.Group} and cannot be reached from site {Engine.Site}. If it is down, "
                + "this site takes over. Try again, or call in that site.");
    }

    /// <summary>Nobody would hear a redirect of a one-way call, so this silo follows it.</summary>
    private async Task ResendAsync(ArrivedCall call)
    {
        // Orleans clears the request once it is answered.
        var request = services.GetRequiredService<DeepCopier>().Copy(call.Request)!;
        var grain = services.GetRequiredService<IGrainFactory>().GetGrain(call.Context.TargetId, call.Context.InterfaceType);
        await Task.Delay(RedirectedCalls.PauseAfter(call.Resent), Engine.Clock, CancellationToken.None).ConfigureAwait(false);
        RequestContext.Remove(StrongGroups.NotForwarded);
        RequestContext.Set(ResentKey, call.Resent + 1);
        services.GetRequiredService<RedirectedCalls>().InvokeMethod((GrainReference)grain, request, request.Options);
    }

    /// <summary>
    /// Migrates an activation to its holder in this cluster. Deactivating is not enough: silos with a cached address would keep calling
    /// here and reactivate it in the wrong place. If no silo in this cluster holds the group, it may stay: it becomes useful as soon as
    /// this silo does.
    /// </summary>
    private void Leave(IGrainContext activation, NotOwnerException owner)
    {
        if (owner.OwnerSilo != Engine.Silo)
        {
            // If the holder dies meanwhile, calls waiting for the migration must not hang.
            activation.Migrate([], new CancellationTokenSource(Engine.Options.ServingWait).Token);
            return;
        }

        // The caller's retry must reach the real grain, unless the group is leaving without it.
        if (activation.GrainInstance is StrongRelay
            && (runtime.Activations[owner.Group].Departure is not { } departure || departure.IsWanted(activation.GrainId)))
            activation.Deactivate(new DeactivationReason(DeactivationReasonCode.ApplicationRequested, "this silo owns its strong state"));
    }
}
