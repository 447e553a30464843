using ActiveActive.Protocol.Ownership;
using ActiveActive.Transactions;

namespace ActiveActive.Arbitration;

/// <summary>Carries out the rulings on a call that does not run where it has arrived.</summary>
internal sealed class StrongRedirects(
    IOwnership engine, StrongGrains strong, IEnumerable<IStrongCallForwarder> forwarders, OneWayCalls oneWay, SharedGrains grains,
    MissingClasses missing)
{
    /// <inheritdoc cref="CallFacts.IsBehindOthers"/>
    public bool IsBehindOthers(in ArrivedCall call, GroupId group) => call.Caller == Caller.Nobody && oneWay.Keeps(group);

    public static void CarryOut(ActivationFate fate, StrongActivation activation, in ArrivedCall call)
    {
        if (fate == ActivationFate.Stays) return;
        if (fate == ActivationFate.Withdraws) SiloInternals.InvalidateAddress(IncomingCall.Within(call.Context));
        if (activation.Relay is { } relay) relay.Meet(fate);
        else activation.Context.Deactivate(new(DeactivationReasonCode.ApplicationRequested, "ownership of its strong state has changed"));
    }

    /// <returns>False if the call has certainly not arrived.</returns>
    public async ValueTask<bool> TryForwardAsync(ArrivedCall call, GroupId group, GroupLocation owner)
    {
        var context = call.Context;
        RequestContext.Set(StrongGroups.NotForwarded, context.TargetId);
        try
        {
            foreach (var forwarder in forwarders)
                if (await forwarder.TryForwardAsync(context, RedirectTo(group, owner)))
                    return call.Caller != Caller.Nobody || oneWay.IsOver(context.TargetId, context.Response?.Exception);
            return false;
        }
        catch (Exception error) when (call.Caller == Caller.Nobody)
        {
            context.Result = null;
            return oneWay.IsOver(context.TargetId, error);
        }
        catch (OverloadedException full)
        {
            IRefusalLog.Tell(context.TargetContext, full);
            Refuse(call, full);
            return true;
        }
        catch (OutcomeUnknownException unknown)
            when (unknown.InnerException is TimeoutException && grains.Of(context.TargetId.Type) is { SharesStorage: true })
        {
            // The link notices before the caller's own timeout does, and callers of an unchanged grain catch what Orleans throws.
            throw new TimeoutException($"{context.TargetId} did not answer {context.MethodName} in time from site {owner.Holder!.Site}.");
        }
    }

    /// <summary>At a relay whose grain would have to run at a holder that lacks its class or version: has the group moved.</summary>
    /// <returns>The refusal, if that takes longer.</returns>
    public async ValueTask<ActiveActiveException?> SummonAsync(ArrivedCall call)
    {
        var target = Addressee.Of(call.Context);
        if (!missing.IsMisplaced(target)) return null;
        await missing.AskAsync(target);
        return missing.IsMisplaced(target) ? missing.Refusal(target) : null;
    }

    /// <summary>Ends a call as a ruling says.</summary>
    public void Answer(in ArrivedCall call, GroupId group, in Ruling ruling)
    {
        var location = ruling.Location!;
        if (ruling.Kind == RulingKind.Keep) Keep(call);
        else Refuse(call, ruling.Kind switch
        {
            RulingKind.Redirect => RedirectTo(group, location).BeforeCall(),
            RulingKind.NameOwner => RedirectTo(group, location),
            _ when location.Whereabouts == GroupWhereabouts.Elsewhere => new OwnerUnreachableException(
                $"site {location.Holder!.Site} owns group {group} and cannot be reached from site {engine.Site}. If it is down, "
                + "this site takes over. Try again, or call in that site."),
            _ => engine.Locator.Refusal(group, location),
        });
    }

    /// <summary>Ends a call that has not begun.</summary>
    public void Refuse(in ArrivedCall call, ActiveActiveException refusal)
    {
        var (context, told) = (call.Context, refusal.ForCallers());
        if (refusal is not NotOwnerException) engine.Metrics.Refused(1);
        if (call.Caller == Caller.Nobody && CallEffects.InvitesRetry(refusal)) Keep(call);
        else if (call.Request is not TransactionRequestBase { TransactionInfo: { } attempt })
            throw Addressee.Of(context) is var target && missing.IsMisplaced(target) ? told : strong.BeforeCall(context.TargetId, told);
        else context.Response = StrongRefusals.ResponseTo(
            call.Request, refusal is NotOwnerException ? refusal : TransactionFailures.Transient(attempt.Id, told));
    }

    private static NotOwnerException RedirectTo(GroupId group, GroupLocation owner) =>
        new(group, owner.Holder!.Site, owner.Holder.Silo, owner.Epoch.Value);

    private void Keep(in ArrivedCall call)
    {
        oneWay.Keep(CallSource.Of(call.Context), Addressee.Of(call.Context), call.Request, call.Resent);
        call.Context.Result = null;
    }
}
