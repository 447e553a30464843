using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.Arbitration;

/// <summary>
/// Ties an activation to one hold of its group (S14). It starts once that hold is served and ends with it, because another silo may run the
/// grain between two holds.
/// </summary>
internal sealed class ActivationLease(OwnershipEngine engine, IGrainContext context, GroupId group)
    : IGrainLease, IHoldLease, ILifecycleObserver, IGrainMigrationParticipant
{
    private const string MigratedKey = "aa.migrated";

    private HeldGroup? _held;
    private CancellationTokenRegistration _leaving;
    private bool _hasMigrated;

    /// <summary>Whether a call may start at this instant.</summary>
    public bool IsValid => _held is { } held && engine.Serves(held);

    /// <summary>Whether the hold has ended before the activation.</summary>
    public bool WasLost { get; private set; }

    public HeldGroup Held => _held
        ?? throw new InvalidOperationException($"{context.GrainId} has no lease while it is constructed: ask in OnActivateAsync or later.");

    /// <inheritdoc/>
    public FencingToken Token => engine.Serves(Held) ? Held.Token : throw CallEffects.Refuse(engine.Locator.Refusal(group));

    /// <inheritdoc/>
    public CancellationToken OwnershipLost => Held.OwnershipLost;

    /// <summary>
    /// Ends an activation that cannot start. A failed activation takes seconds to reach its callers; a deactivation does not. They get the
    /// refusal, or go to the next activation if it is a redirect.
    /// </summary>
    public static void Abandon(IGrainContext context, ActiveActiveException refusal)
    {
        IRefusalLog.Tell(context, refusal);
        var rejection = StrongRefusals.RejectionFor(refusal);
        if (context.GetComponent<FailedActivations>() is { } failed && CallEffects.InvitesRetry(refusal))
        {
            failed.Add(context.GrainId, refusal);
            rejection = null;
        }
        else if (rejection is ActiveActiveException told and (OwnerUnreachableException or ArbiterUnreachableException))
        {
            rejection = context.ActivationServices.GetRequiredService<StrongStateRuntime>().BeforeCall(context.GrainId, told);
        }

        context.Deactivate(new(DeactivationReasonCode.ApplicationRequested, rejection, "it cannot be served here"), CancellationToken.None);
    }

    /// <summary>Waits a short while until it is valid; throws, known not applied, if it is not.</summary>
    public async ValueTask RequireAsync()
    {
        if (IsValid || await engine.WaitAsync(Held)) return;
        if (Held.IsClosed) Leave(); // the next call needs another activation, whatever became of the hold's notice
        throw engine.Locator.Refusal(group);
    }

    /// <summary>Waits until it is valid again.</summary>
    /// <returns>False if it never will be.</returns>
    public async Task<bool> WhenValidAsync()
    {
        while (!IsValid && !Held.IsClosed) await Task.Delay(engine.Options.TickEvery, engine.Clock);
        return !Held.IsClosed;
    }

    /// <inheritdoc/>
    public async Task OnStart(CancellationToken cancellationToken = default)
    {
        try
        {
            _held = await engine.Cells.WhenServedAsync(group);
            if (_hasMigrated) throw engine.Locator.Redirect(group);
        }
        catch (ActiveActiveException refusal)
        {
            Abandon(context, refusal);
            cancellationToken.ThrowIfCancellationRequested();
            throw;
        }

        cancellationToken.ThrowIfCancellationRequested();
        // The next call must find the new owner, not an activation that can only refuse.
        _leaving = _held.OwnershipLost.UnsafeRegister(static lease => ((ActivationLease)lease!).OnLost(), this);
    }

    /// <inheritdoc/>
    public Task OnStop(CancellationToken cancellationToken = default)
    {
        _leaving.Unregister(); // the hold outlives most activations, and would keep all of them
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public void OnDehydrate(IDehydrationContext dehydrationContext) => dehydrationContext.TryAddValue(MigratedKey, true);

    /// <summary>Orleans brings a migrated grain's states along unread, and another owner may have written them since.</summary>
    public void OnRehydrate(IRehydrationContext rehydrationContext) => rehydrationContext.TryGetValue(MigratedKey, out _hasMigrated);

    /// <summary>Nothing starts without the lease, so its grains need not all deactivate at once.</summary>
    private void OnLost()
    {
        WasLost = true;
        engine.Pacer.Post(Pacer.Deactivations, Leave);
    }

    private void Leave() => context.Deactivate(new(DeactivationReasonCode.ApplicationRequested, "ownership of its strong state was lost"));
}
