using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>
/// Tells callers where a group is: what the arbiter listed last, corrected by the redirects that came in since. Thread-safe; its state
/// changes between the engine's steps.
/// </summary>
internal sealed class GroupLocator(IOwnership engine)
{
    /// <summary>The type of the one grain of each group whose key is that group's number.</summary>
    public static readonly GrainType GroupGrain = GrainType.Create(StrongGroups.GrainType);

    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(20);

    private readonly GroupAdmission[] _groups =
        [.. Enumerable.Range(0, engine.Options.Groups).Select(group => new GroupAdmission(new(group), engine.Options.ServingWait))];

    private readonly GroupAdmission?[] _placed = new GroupAdmission?[engine.Options.Groups];
    private readonly Task?[] _awaited = new Task?[engine.Options.Groups];
    private readonly Dictionary<GroupId, CancellationTokenSource> _arrivals = [];
    private TaskCompletionSource _listed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _hasListed;

    /// <summary>Whether every group has an owner that this silo can call, and none is leaving it.</summary>
    public bool ReachesAll => Enumerable.Range(0, _groups.Length).All(group => Reachable(new(group)) is not null);

    /// <summary>Use it with a <see cref="SiloView"/>.</summary>
    public GroupAdmission AdmissionOf(GroupId group) => _groups[group.Value];

    /// <summary>The same for its grains that are no residents.</summary>
    public GroupAdmission PlacedIn(GroupId group) =>
        _placed[group.Value] ??= new(group, engine.Options.ServingWait) { Residents = AdmissionOf(group) };

    /// <summary>Where a call for a group should go, redirects that came in since included.</summary>
    /// <remarks>The arbiter may have more groups than the settings say.</remarks>
    public GroupLocation Locate(GroupId group) => engine.Read(silo =>
        group.Value < _groups.Length ? AdmissionOf(group).Locate(silo.Machine, silo.Now) : silo.Machine.Locate(group, silo.Now));

    /// <summary>A group's <see cref="GroupAdmission.Destination"/>, unless the link to it is down.</summary>
    public SiteId? Reachable(GroupId group)
    {
        var found = engine.Read(silo => AdmissionOf(group).Destination(silo.Machine, silo.Now));
        return found is { } site && (site == engine.Site || engine.Stores.IsConnected(site)) ? found : null;
    }

    /// <summary>Completes when a group is reachable, or after a second. Its callers share the wait, so thousands cost no more.</summary>
    public Task WatchAsync(GroupId group)
    {
        lock (_awaited) return _awaited[group.Value] is { IsCompleted: false } running ? running : _awaited[group.Value] = LookAsync();

        async Task LookAsync()
        {
            var until = engine.Now + TimeSpan.FromSeconds(1);
            do await Task.Delay(LookEvery, engine.Clock).ConfigureAwait(false);
            while (Reachable(group) is null && engine.Now < until);
        }
    }

    /// <summary>Trusts a redirect until the arbiter's listing catches up.</summary>
    public void Learn(NotOwnerException redirect)
    {
        if (redirect.Group.Value >= engine.Options.Groups) return;
        engine.Change(_ => AdmissionOf(redirect.Group).Learn(redirect.OwnerSite, redirect.OwnerSilo, new(redirect.Epoch)));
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

    /// <summary>Something may have changed at the arbiter.</summary>
    public void OnHint() => engine.Step(static silo => silo.Machine.OnHint());

    /// <summary>Waits for the end of the next listing.</summary>
    public async Task ListAsync()
    {
        var listed = Volatile.Read(ref _listed).Task;
        OnHint();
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
    /// <param name="enters">Whether the grain may run here.</param>
    /// <returns>Cancelled then; null when the grain runs here.</returns>
    public CancellationToken? ArrivalUnless(GroupId group, Func<SiloView, bool> enters) => engine.Change<CancellationToken?>(silo =>
    {
        if (enters(silo)) return null;
        if (!_arrivals.TryGetValue(group, out var arrival)) _arrivals.Add(group, arrival = new());
        return arrival.Token;
    });

    /// <summary>Within a step: a <see cref="StrongRelay"/> would only keep calls from the silo that holds the group.</summary>
    public void TellArrivals(SiloView silo)
    {
        foreach (var group in _arrivals.Keys)
            if (silo.Machine.Locate(group, silo.Now) is { Whereabouts: GroupWhereabouts.Elsewhere, Holder: { } holder }
                && holder.Site == engine.Site && PlacedIn(group).Departure is null)
                TellArrival(group, silo);
    }

    /// <summary>Within a step.</summary>
    public void TellArrival(GroupId group, SiloView silo)
    {
        // There may be many, and the new holder has to recover.
        if (_arrivals.Remove(group, out var arrival)) silo.AfterStep(() => _ = arrival.CancelAsync());
    }

    /// <summary>Where a call that is not served now should be sent again: to this silo too, as long as it holds the group.</summary>
    /// <remarks>One look: between two the group could arrive, and the call would be refused because it is here.</remarks>
    public ActiveActiveException Redirect(GroupId group) => engine.Read(silo =>
        silo.Held.GetValueOrDefault(group) is { IsClosed: false } held
            ? new NotOwnerException(group, engine.Site, engine.Silo, held.Holder.Epoch.Value) : Refusal(group));

    /// <summary>Why a group is not served here, as the failure its caller gets; known not applied.</summary>
    public ActiveActiveException Refusal(GroupId group) => Refusal(group, Locate(group));

    /// <inheritdoc cref="Refusal(GroupId)"/>
    public ActiveActiveException Refusal(GroupId group, GroupLocation location)
    {
        return location.Whereabouts switch
        {
            GroupWhereabouts.Elsewhere => new NotOwnerException(group, location.Holder!.Site, location.Holder.Silo, location.Epoch.Value),
            GroupWhereabouts.ArbiterSilent =>
                new ArbiterUnreachableException(
                    $"silo {engine.Silo} has not heard from the arbiter for a full lease, and group {group} does not go on without "
                    + "it: failsafe is not possible, or its holder, a store or the site link has failed too. Bring the arbiter back."),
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
