using ActiveActive.Protocol.Ownership;
using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.Arbitration;

/// <summary>
/// One activation's share of its silo's <see cref="Sublease"/> (S14). The activation starts once the holder has admitted it, and ends when
/// another silo may have run its grain. Thread-safe.
/// </summary>
internal sealed class ActivationLease(ActivationHost host, StrongActivation activation, bool isResident)
    : BookedActivation(new(activation.Context.GrainId, activation.Context.ActivationId), isResident),
        IGrainLease, ILifecycleObserver, IGrainMigrationParticipant
{
    private const string MigratedKey = "aa.migrated";
    private const string PredecessorKey = "aa.predecessor";
    private const string ReceiptsKey = "aa.receipts";
    private const ConfigureAwaitOptions InTurn = ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext;

    private static readonly TimeSpan LookAgain = TimeSpan.FromSeconds(1);

    private HeldGroup? _held;
    private ActivationRecords? _records;
    private CancellationTokenSource? _lost;
    private volatile bool _hasBegun;
    private volatile bool _hasStopped;
    private bool _hasMigrated;

    public GroupId Group => Sublease.Id;

    /// <summary>Whether a call may start at this instant.</summary>
    public bool IsValid => IsValidIn(Sublease.View);

    /// <summary>Whether it will never be valid again.</summary>
    public bool IsLost => Sublease.View is var view && State switch
    {
        BookingState.Admitted => view.Held is null && Engine.IsStopped && Engine.Now >= view.KeptUntil,
        var state => state == BookingState.Lost,
    };

    /// <summary>Whether a call that has started may read its memory (S4). A handover within the site does not stop that.</summary>
    public bool MayRead => IsResident ? IsValid : Engine.Now < Sublease.View.KeptUntil && State == BookingState.Admitted;

    /// <summary>Whether it was lost before the activation had stopped.</summary>
    public bool WasLost { get; private set; }

    public bool HasToLeave => _hasBegun && !_hasStopped && (State == BookingState.Lost || IsContested);

    /// <summary>A resident's hold.</summary>
    public HeldGroup Held => _held ?? throw NotYet();

    /// <summary>Null while it is a guest.</summary>
    public HeldGroup? HeldHere => _held ?? Sublease.View.Held;

    /// <summary>In the activation's turns.</summary>
    public ActivationRecords Records => _records ??= new(this, Engine.Cells, host.Holders);

    FencingToken IGrainLease.Token => MayRead ? Token : throw (_hasBegun ? CallEffects.Refuse(Refusal()) : NotYet());

    /// <summary>The application's token. It must fire before another owner starts, and cannot be taken back if none does.</summary>
    CancellationToken IGrainLease.OwnershipLost
    {
        get
        {
            if (!_hasBegun) throw NotYet();
            if (!EndsWithLease) Sublease.Change(sublease => sublease.BindToLease(this));
            return IsResident ? Held.LeaseLost : OwnershipLost;
        }
    }

    /// <summary>Cancelled when it is lost, and not while it is suspended.</summary>
    public CancellationToken OwnershipLost
    {
        get
        {
            if (IsResident || !_hasBegun) return Held.OwnershipLost;
            var lost = LazyInitializer.EnsureInitialized(ref _lost);
            if (State == BookingState.Lost) lost.CancelAsync().Ignore();
            return lost.Token;
        }
    }

    /// <summary>The end of a wait for its holder that begins now: early enough for a caller to hear of it.</summary>
    public MonotonicTime PatientUntil =>
        Engine.Now + (Engine.Options.ServingWait == TimeSpan.Zero ? TimeSpan.Zero : Engine.Waiting.Patience * 0.9);

    private IStateHost Engine => host.Engine;

    private GroupSublease Sublease => activation.Group.Sublease;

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
            rejection = context.ActivationServices.GetRequiredService<StrongGrains>().BeforeCall(context.GrainId, told);
        }

        context.Deactivate(new(DeactivationReasonCode.ApplicationRequested, rejection, "it cannot be served here"), CancellationToken.None);
    }

    /// <summary>Why it is not valid; known not applied.</summary>
    public ActiveActiveException Refusal() => IsLost || HeldHere is not null && State == BookingState.Admitted
        ? Engine.Locator.Refusal(Group)
        : new OwnerUnreachableException(
            $"silo {Engine.Silo} may not run {Booking.Grain} yet: the holder of group {Group} does not serve it now, or the grain is still "
            + "deactivating in another silo.");

    /// <summary>Waits a while until it is valid; throws, known not applied, if it is not.</summary>
    public ValueTask<SubleaseView> RequireAsync() => Sublease.View is var view && IsValidIn(view) ? new(view) : WaitAsync();

    /// <summary>Waits until it is valid again.</summary>
    /// <returns>False if it never will be.</returns>
    public async Task<bool> WhenValidAsync()
    {
        while (!IsValid && !IsLost)
        {
            // Every timer of the silo may be waiting here. Only the engine's stop is not signalled.
            var changed = Sublease.Changed;
            if (!IsValid && !IsLost) await changed.WaitAsync(5 * LookAgain, Engine.Clock).ConfigureAwait(InTurn);
        }

        return !IsLost;
    }

    /// <summary>Waits for the successor of a holder that has not answered. That has fenced the stores, so no late write arrives.</summary>
    /// <returns>False if none comes in time, or that holder still renews its lease.</returns>
    public async Task<bool> WhenCarriedFromAsync(Epoch epoch)
    {
        var until = PatientUntil;
        var endOfLease = Engine.Now + Engine.Options.Timings.HolderSpan;
        while (!IsLost && Engine.Now < until)
        {
            var changed = Sublease.Changed;
            var view = Sublease.View;
            if (view.Location?.Epoch > epoch) return true;
            if (view.ValidUntil > endOfLease) break;
            await changed.WaitAsync(LookAgain, Engine.Clock).ConfigureAwait(InTurn);
        }

        return false;
    }

    /// <summary>Waits before a refused request is sent again.</summary>
    /// <returns>False if it should not be.</returns>
    public async Task<bool> PauseAsync(int tries, MonotonicTime until)
    {
        if (IsLost || Engine.Now >= until) return false;
        await Task.Delay(RedirectedCalls.Backoff.After(tries), Engine.Clock);
        return true;
    }

    public void GiveUp() => Sublease.Change(sublease => sublease.Lose(this));

    /// <summary>Nothing starts without the lease, so a group's grains need not all deactivate at once.</summary>
    public void Dismiss()
    {
        if (State == BookingState.Lost) Volatile.Read(ref _lost)?.CancelAsync().Ignore();
        Engine.Pacer.Post(Pacer.Deactivations, Leave);
    }

    public void OnWrite() => activation.Group.OnWrite();

    public void OnHoldEnded() => _records?.OnHoldEnded();

    /// <summary>Frees the grain for its next activation, which has to see the writes that nobody has awaited.</summary>
    public void End()
    {
        _hasStopped = true;
        _records?.Dispose();
        if (_records is null) Vacate();
        else _records.WhenWritten(Vacate);
    }

    public async Task OnStart(CancellationToken cancellationToken = default)
    {
        try
        {
            // Orleans brings a migrated grain's states along unread, and another activation may have written them since.
            if (IsResident) await Engine.Cells.WhenServedAsync(Group);
            if (_hasMigrated && (IsResident || Booking.Predecessor.IsDefault)) throw Engine.Locator.Redirect(Group);
            cancellationToken.ThrowIfCancellationRequested();
            Sublease.Change(sublease => sublease.Book(this));
            var view = await RequireAsync();
            if (IsResident) _held = view.Held;
        }
        catch (ActiveActiveException refusal)
        {
            Abandon(activation.Context, IsLost ? Engine.Locator.Redirect(Group) : refusal);
            cancellationToken.ThrowIfCancellationRequested();
            throw;
        }

        cancellationToken.ThrowIfCancellationRequested();
        _hasBegun = true;
        if (HasToLeave) Dismiss();
    }

    public Task OnStop(CancellationToken cancellationToken = default)
    {
        (WasLost, _hasStopped) = (_hasBegun && IsLost, true);
        return Task.CompletedTask;
    }

    public void OnDehydrate(IDehydrationContext dehydrationContext)
    {
        dehydrationContext.TryAddValue(MigratedKey, true);
        if (IsResident || !MayRead || activation.IsDistrusted || _records is { IsWriting: true }) return;
        dehydrationContext.TryAddValue(PredecessorKey, Booking);
        if (activation.Records is { } records) dehydrationContext.TryAddValue(ReceiptsKey, records.Receipts);

        // Orleans keeps it until its successor has started, which may need the group to have moved.
        activation.Group.Remove(activation);
        if (host.Stop.HasBegun) host.Stop.WaitFor(activation.Context.Deactivated);
    }

    public void OnRehydrate(IRehydrationContext rehydrationContext)
    {
        rehydrationContext.TryGetValue(MigratedKey, out _hasMigrated);
        if (rehydrationContext.TryGetValue(PredecessorKey, out Booking before)) Booking = Booking with { Predecessor = before.Activation };
        if (!activation.IsRelay && rehydrationContext.TryGetValue(ReceiptsKey, out Envelope? receipts))
            activation.UseRecords().Receipts = receipts!;
    }

    private bool IsValidIn(SubleaseView view) =>
        (view.Held is { } held ? Engine.Serves(held) : Engine.Now < view.ValidUntil) && State == BookingState.Admitted;

    private async ValueTask<SubleaseView> WaitAsync()
    {
        // A gateway would take more silence for a lost call; told to, it asks again.
        var isRouted = !_hasBegun && RequestContext.Get(StrongGroups.NotForwarded) is not null;
        var until = isRouted || (_held is not null && Engine.HasLease(_held))
            ? Engine.Now + Engine.Options.ServingWait
            : PatientUntil;
        while (true)
        {
            var (changed, view, left) = (Sublease.Changed, Sublease.View, until - Engine.Now);
            if (IsValidIn(view)) return view;
            if (IsLost && _hasBegun) Leave(); // the next call needs another activation, whatever became of the notice
            if (IsLost || (!_hasBegun && view.Held is not null && !Engine.HasOrExpectsLease(Group))) throw Engine.Locator.Refusal(Group);
            if (left <= TimeSpan.Zero)
                throw isRouted && Engine.Locator.Redirect(Group) is NotOwnerException to ? to.BeforeCall() : Refusal();
            await changed.WaitAsync((left < LookAgain ? left : LookAgain) + TimeSpan.FromMilliseconds(1), Engine.Clock)
                .ConfigureAwait(InTurn);
        }
    }

    private void Vacate()
    {
        Sublease.Change(sublease => sublease.End(this));
        Volatile.Read(ref _lost)?.CancelAsync().Ignore();
    }

    private InvalidOperationException NotYet() =>
        new($"{Booking.Grain} has no lease while it is constructed: ask in OnActivateAsync or later.");

    private void Leave() => activation.Context.Deactivate(State == BookingState.Lost || !IsContested
        ? new(DeactivationReasonCode.ApplicationRequested, "ownership of its strong state was lost")
        : new(DeactivationReasonCode.DuplicateActivation, "Orleans has activated its grain in another silo"));
}

/// <summary>What a silo's activations need of it. They are many, so each has one reference to all of it.</summary>
internal sealed record ActivationHost(
    IStateHost Engine, ActiveGroups Groups, HolderLink Holders, GracefulStop Stop, RelayMigrations Migrations);
