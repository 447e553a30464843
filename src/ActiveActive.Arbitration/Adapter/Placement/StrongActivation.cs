using System.Collections.Concurrent;
using ActiveActive.Protocol.Ownership;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime;
using Orleans.Timers;

namespace ActiveActive.Arbitration;

/// <summary>
/// One activation of a grain with strong state; a component of its context. Used on its scheduler, unless a member says otherwise.
/// </summary>
/// <param name="context">Its context.</param>
/// <param name="group">The grain's group.</param>
internal sealed class StrongActivation(IGrainContext context, GroupActivations group)
{
    // Most grains have none, and share one empty array.
    private IStrongFacet[] _facets = [];
    private volatile bool _isLookedAt;
    private volatile bool _isLocked;
    private volatile bool _isEnding;
    private bool _isProbed;
    private int _calling;
    private CallList _calls;
    private StatesByName<(string Provider, string Cell)> _claims;

    /// <summary>Any thread.</summary>
    public IGrainContext Context => context;

    /// <summary>Any thread.</summary>
    public GroupActivations Group => group;

    /// <summary>Whether there is no grain but a <see cref="StrongRelay"/>.</summary>
    public bool IsRelay { get; set; }

    /// <summary>Null for a relay.</summary>
    public ActivationLease? Lease { get; set; }

    /// <summary>The states that it keeps through storage providers; null until it uses one.</summary>
    public ActivationRecords? Records { get; private set; }

    /// <summary>Whether a call or a timer has reached it, so that <c>OnActivateAsync</c> is over.</summary>
    public bool HasStarted
    {
        get;
        set => (field, StartingContext) = (value, null);
    }

    /// <summary>Until then, the <see cref="HiddenContext"/> of the call that has activated it.</summary>
    public KeyValuePair<string, object>[]? StartingContext { get; set; }

    /// <summary>How many of its calls may yet lead to a call back, which a deactivating grain would not take.</summary>
    public int Running { get; set; }

    /// <summary>Those of them that are known by name. Any thread.</summary>
    public IEnumerable<RunningCall> Calls
    {
        get
        {
            for (var call = _calls.Newest; call is not null; call = call.Older) yield return new(context.GrainId, call.Method, call.Since);
        }
    }

    /// <summary>See <see cref="DirectoryEntries"/>. Any thread.</summary>
    public bool OutlivesItsEntry { get; set; }

    /// <summary>Whether it has the lease and its states are ready, at this instant.</summary>
    public bool IsReady
    {
        get
        {
            foreach (var facet in _facets)
                if (!facet.IsReady) return false;
            return Lease is { IsValid: true };
        }
    }

    public bool IsInDoubt => Array.Exists(_facets, static facet => facet.IsInDoubt);

    /// <summary>Whether a transaction would abort if it ended now. Any thread.</summary>
    public bool HasLocks => Array.Exists(_facets, static facet => facet.ParticipantIfAny is { HasUnpreparedLock: true });

    public bool IsWriting => Records is { IsWriting: true } || Array.Exists(_facets, static facet => facet.IsWriting);

    /// <summary>Whether it waits for another grain's answer, or had a transaction's lock when a handover last looked. Any thread.</summary>
    public bool WaitsForOthers => _isLocked || Volatile.Read(ref _calling) > 0;

    /// <summary>See <see cref="DistrustMemory"/>.</summary>
    public bool IsDistrusted { get; private set; }

    /// <summary>Whether it has left its group. Under the engine's lock.</summary>
    public bool IsGone { get; set; }

    /// <summary>Whether it was asked to leave, and has to end its calls first. Any thread.</summary>
    public bool StaysOn { get; private set; }

    /// <summary>Whether it is deactivating for a handover, and has ended its calls. Any thread.</summary>
    public bool IsSaving => _isEnding && Running == 0;

    /// <summary>Null unless it is a relay.</summary>
    public RelayLife? Relay { get; set; }

    /// <summary>For a relay, why the grain has just failed to activate (<see cref="FailedActivations"/>).</summary>
    public ActiveActiveException? Refusal { get; set; }

    private bool IsQuiet => Running == 0 && !IsWriting && !_isLocked;

    /// <summary>Counts a call as <see cref="Running"/>, until <see cref="EndCall"/>.</summary>
    public CallList.Entry BeginCall(string method)
    {
        Running++;
        return _calls.Add(method, group.Now);
    }

    public void EndCall(CallList.Entry call)
    {
        _calls.Remove(call);
        Running--;
    }

    /// <summary>Counts a call that it makes out (1) and back (-1). Any thread.</summary>
    public void OnCalling(int change, bool isUnaged)
    {
        Interlocked.Add(ref _calling, change);
        if (isUnaged) group.OnUnagedCall(change);
    }

    public ActivationRecords UseRecords() => Records ??= Lease!.Records;

    /// <returns>The provider through which it has first used a state, and the name of that state's cell.</returns>
    public (string Provider, string Cell) Claim(string state, string provider)
    {
        if (!_claims.TryGetValue(state, out var first))
            _claims.TryAdd(state, first = (provider, StateRecord.CellOf(context.GrainId, state)));
        return first;
    }

    public void Add(IStrongFacet facet) => _facets = [.. _facets, facet];

    public IStrongFacet? Find(string name) => Array.Find(_facets, facet => facet.Name == name);

    /// <summary>Whether one of its states reflects an event of the outbox, once the transactions prepared by now are decided.</summary>
    public async ValueTask<bool> HasAsync(Receipt receipt)
    {
        foreach (var facet in _facets)
        {
            if (facet.ParticipantIfAny is { IsInDoubt: true } participant) await participant.WhenCertainAsync();
            if (facet.Has(receipt)) return true;
        }

        return Records?.Receipts.Has(receipt) == true;
    }

    /// <summary>
    /// Ends a grain that changes its states in place, after a <see cref="CommitScope"/> has failed. They may have a change that a later
    /// write, even one in <c>OnDeactivateAsync</c>, would store without its events or its receipt.
    /// </summary>
    public void DistrustMemory()
    {
        if (Records is null && !Array.Exists(_facets, static facet => facet.Form == StrongStateForm.Persistent)) return;
        IsDistrusted = true;
        context.Deactivate(new(DeactivationReasonCode.ApplicationRequested, "a change with an event of the outbox has failed"));
    }

    /// <exception cref="OwnerUnreachableException">It is distrusted; not applied.</exception>
    public void RequireTrust()
    {
        if (IsDistrusted)
            throw CallEffects.Refuse(new OwnerUnreachableException(
                $"{context.GrainId} writes nothing more after a change with an event of the outbox has failed: call the grain again."));
    }

    /// <summary>Waits until no transaction has any of them prepared; throws, known not applied, when that takes too long.</summary>
    public async ValueTask WhenCertainAsync()
    {
        while (Array.Find(_facets, static facet => facet.IsInDoubt) is { } facet) await facet.Participant.WhenCertainAsync();
    }

    /// <summary>Makes them ready for a call; throws, known not applied, when they are not owned here.</summary>
    public async ValueTask ReadyAsync()
    {
        await Lease!.RequireAsync();
        foreach (var facet in _facets) await facet.ReadyAsync();
    }

    /// <summary>Deactivates it for a handover, if the departure releases it. Any thread; to be repeated until it is gone.</summary>
    /// <param name="reason">What the grain is told.</param>
    /// <param name="pacer">The silo's.</param>
    /// <param name="late">Cancelled when the group is handed over without it.</param>
    public void AskToLeave(DeactivationReason reason, Pacer pacer, CancellationToken late)
    {
        if (_isLookedAt || (_isEnding && !Array.Exists(_facets, static facet => facet.ParticipantIfAny is not null))) return;
        _isLookedAt = true;

        // On its scheduler, so that no call begins between the look and the deactivation.
        pacer.Post(Pacer.Deactivations, () => context.Scheduler.QueueAction(() =>
        {
            foreach (var facet in _facets) facet.ParticipantIfAny?.RewriteNow();
            _isLocked = HasLocks;
            _isEnding |= HasStarted && group.Releases(context.GrainId, IsQuiet);
            (StaysOn, _isLookedAt) = (!_isEnding || Running > 0, false);
            if (_isEnding) context.Deactivate(reason, late);
            else if (!HasStarted) Probe();
        }));
    }

    /// <summary>
    /// Deactivating would cancel <c>OnActivateAsync</c> and fail its callers. Orleans tells nobody when that has ended, but holds a timer's
    /// tick until then.
    /// </summary>
    private void Probe()
    {
        if (_isProbed || context.Deactivated.IsCompleted) return;
        _isProbed = true;
        context.ActivationServices.GetRequiredService<ITimerRegistry>().RegisterGrainTimer(
            context, static (activation, _) => Task.FromResult(activation.HasStarted = true), this,
            new GrainTimerCreationOptions(TimeSpan.Zero, Timeout.InfiniteTimeSpan) { Interleave = true });
    }
}

/// <summary>Finds the <see cref="StrongActivation"/> of a context. Thread-safe.</summary>
internal sealed class StrongActivations(IServiceProvider services)
{
    /// <summary>The types that have strong state. Looking up a component that an activation lacks costs more than many calls do.</summary>
    private readonly ConcurrentDictionary<GrainType, bool> _types = new();

    /// <summary>That of the grain whose code is running; null for a relay and for any other code.</summary>
    public StrongActivation? Running => Of(Contexts.GrainContext) is { IsRelay: false } activation ? activation : null;

    /// <summary>Null outside any grain or system target.</summary>
    public IGrainContext? RunningContext => Contexts.GrainContext is { } context && !context.GrainId.IsClient() ? context : null;

    // Resolved late: it depends on the services that make references.
    private IGrainContextAccessor Contexts => field ??= services.GetRequiredService<IGrainContextAccessor>();

    public void Add(GrainType type) => _types[type] = true;

    public bool Has(GrainType type) => _types.ContainsKey(type);

    public StrongActivation? Of(IGrainContext? context) =>
        context is not null && Has(context.GrainId.Type) ? context.GetComponent<StrongActivation>() : null;
}
