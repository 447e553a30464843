using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>
/// Tells callers where a group is: what the arbiter listed last, corrected by the redirects that came in since. Thread-safe; its state is
/// guarded by the engine's lock.
/// </summary>
internal sealed class GroupLocator(OwnershipEngine engine)
{
    private readonly Dictionary<GroupId, NotOwnerException> _redirects = [];
    private readonly Dictionary<GroupId, CancellationTokenSource> _arrivals = [];
    private TaskCompletionSource _listed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _hasListed;

    /// <summary>Where a call for a group should go, redirects that came in since included.</summary>
    public GroupLocation Locate(GroupId group)
    {
        lock (engine.Gate)
        {
            var location = engine.Machine.Locate(group, engine.Now);
            if (location.Whereabouts == GroupWhereabouts.Here || !_redirects.TryGetValue(group, out var redirect)) return location;
            if (redirect.Epoch > location.Epoch.Value)
                return new(GroupWhereabouts.Elsewhere, new SiloIncarnation(redirect.OwnerSite, redirect.OwnerSilo, string.Empty),
                    new Epoch(redirect.Epoch));
            _redirects.Remove(group); // the arbiter has caught up with it
            return location;
        }
    }

    /// <summary>Trusts a redirect until the arbiter's listing catches up.</summary>
    public void Learn(NotOwnerException redirect)
    {
        if (redirect.Group.Value >= engine.Options.Groups) return;
        lock (engine.Gate)
            if (!_redirects.TryGetValue(redirect.Group, out var known) || known.Epoch < redirect.Epoch)
                _redirects[redirect.Group] = redirect;
    }

    /// <summary>
    /// Where a call for a group should go. Rereads the arbiter before reporting no owner; concurrent callers share that read.
    /// </summary>
    public async Task<GroupLocation> LocateAsync(GroupId group)
    {
        var location = Locate(group);
        // A silo that has just started takes calls before the arbiter's first answer.
        var isStarting = location.Whereabouts == GroupWhereabouts.ArbiterSilent && !Volatile.Read(ref _hasListed);
        if (!isStarting && location.Whereabouts is not (GroupWhereabouts.Nobody or GroupWhereabouts.NotCreated)) return location;
        await ListAsync();
        return Locate(group);
    }

    /// <summary>
    /// Rereads the arbiter, so everything recorded before this call is known here; without an answer, the old view is used.
    /// </summary>
    public async Task RefreshAsync()
    {
        await ListAsync(); // which may have been under way already
        await ListAsync();
    }

    /// <summary>A listing has ended, with or without an answer, and the state machine knows the result.</summary>
    public void OnListed()
    {
        Volatile.Write(ref _hasListed, true);
        Interlocked.Exchange(ref _listed, new(TaskCreationOptions.RunContinuationsAsynchronously)).TrySetResult();
    }

    private async Task ListAsync()
    {
        var listed = Volatile.Read(ref _listed).Task;
        engine.OnHint();
        try
        {
            await listed.WaitAsync(engine.Options.Timings.ArbiterTimeout, engine.Clock);
        }
        catch (TimeoutException)
        {
            // Fall back to the previous view.
        }
    }

    /// <summary>Tells when a group comes to a silo of this cluster, or stays at this one after all.</summary>
    /// <param name="group">The group.</param>
    /// <param name="enters">Asked under the engine's lock if this silo holds the group: whether the grain may run here.</param>
    /// <returns>Cancelled then; null when the grain runs here.</returns>
    public CancellationToken? ArrivalUnless(GroupId group, Func<bool> enters)
    {
        lock (engine.Gate)
        {
            if (engine.Held.ContainsKey(group) && enters()) return null;
            if (!_arrivals.TryGetValue(group, out var arrival)) _arrivals.Add(group, arrival = new());
            return arrival.Token;
        }
    }

    /// <summary>Within a step: a <see cref="StrongRelay"/> would only keep calls from the silo that holds the group.</summary>
    public void TellArrivals(MonotonicTime now)
    {
        foreach (var group in _arrivals.Keys)
            if (engine.Machine.Locate(group, now) is { Whereabouts: GroupWhereabouts.Elsewhere, Holder: { } holder }
                && holder.Site == engine.Site)
                TellArrival(group);
    }

    /// <summary>Within a step.</summary>
    public void TellArrival(GroupId group)
    {
        // There may be many, and the new holder has to recover.
        if (_arrivals.Remove(group, out var arrival)) engine.AfterStep(() => _ = arrival.CancelAsync());
    }

    /// <summary>
    /// The response to a call that reached a <see cref="StrongRelay"/>. If this silo now holds the group, it redirects back here: the grain
    /// replaces the relay.
    /// </summary>
    public async Task<ActiveActiveException> RedirectAsync(GroupId group)
    {
        // Another silo may have said that the group is here before the arbiter's listing does.
        if (await LocateAsync(group) is { Whereabouts: GroupWhereabouts.Elsewhere, Holder: { } holder }
            && (holder.Site, holder.Silo) == (engine.Site, engine.Silo)) await ListAsync();
        return Redirect(group);
    }

    /// <summary>Where a call that is not served now should be sent again: to this silo too, as long as it holds the group.</summary>
    public ActiveActiveException Redirect(GroupId group)
    {
        // Between two looks the group could arrive, and the call would be refused because it is here.
        lock (engine.Gate)
            return engine.FindHeld(group) is { IsClosed: false } held
                ? new NotOwnerException(group, engine.Site, engine.Silo, held.Holder.Epoch.Value) : Refusal(group);
    }

    /// <summary>Why a group is not served here, as the failure its caller gets; known not applied.</summary>
    public ActiveActiveException Refusal(GroupId group)
    {
        var location = Locate(group);
        return location.Whereabouts switch
        {
            GroupWhereabouts.Elsewhere => new NotOwnerException(group, location.Holder!.Site, location.Holder.Silo, location.Epoch.Value),
            GroupWhereabouts.ArbiterSilent =>
                new ArbiterUnreachableException(
                    $"silo {engine.Silo} has not heard from the arbiter for a full lease: ownership of group {group} cannot be proven."),
            GroupWhereabouts.NotCreated =>
                new OwnerUnreachableException(
                    $"the arbiter knows no group {group}: create the groups of the installation first "
                    + $"({nameof(IStrongOwnershipGrain)}.{nameof(IStrongOwnershipGrain.CreateGroupsAsync)})."),
            GroupWhereabouts.Here =>
                new OwnerUnreachableException($"group {group} is being recovered or handed over by silo {engine.Silo}."),
            _ => new OwnerUnreachableException(
                $"group {group} has no live owner now; a silo whose store is in its in-sync set takes over after the lease."),
        };
    }
}
