using ActiveActive.Arbitration;

namespace ActiveActive.Protocol.Ownership;

/// <summary>
/// Decides for one group in one silo which grains are activated, and whether a call is served, waits, goes elsewhere or is refused (S12,
/// S14). Pure: each decision is one look at the silo's <see cref="SiloOwnership"/>. Not thread-safe.
/// </summary>
/// <param name="group">The group.</param>
/// <param name="servingWait">How long a call waits for a hold that is not served.</param>
internal sealed class GroupAdmission(GroupId group, TimeSpan servingWait)
{
    private static readonly TimeSpan LookAgain = TimeSpan.FromSeconds(1);

    private GroupLocation? _redirect;

    /// <summary>
    /// A group has two in each silo. One is for its <i>residents</i>, which run only at the holder. The other is for the grains that
    /// Orleans places, and names the first here.
    /// </summary>
    public GroupAdmission? Residents { private get; init; }

    /// <summary>Whether the silo is stopping, and so sends away what it would run as a guest.</summary>
    public bool IsStopping { get; set; }

    /// <summary>Null unless the group is about to leave. Set by the departure.</summary>
    public Departure? Departure { get; set; }

    /// <summary>Null unless a departure waits for slow calls before it begins.</summary>
    public Lull? Lull { get; set; }

    /// <summary>The grains that are active, and the reminders that are firing.</summary>
    public int Busy { get; private set; }

    /// <summary>Trusts a redirect until the arbiter's listing catches up.</summary>
    public void Learn(SiteId site, string silo, Epoch epoch)
    {
        if (_redirect is null || epoch > _redirect.Epoch) _redirect = new(GroupWhereabouts.Elsewhere, new(site, silo, string.Empty), epoch);
    }

    /// <summary>Where the group is, by the listing and the redirects since.</summary>
    public GroupLocation Locate(SiloOwnership silo, MonotonicTime now)
    {
        if (Residents is not null) return Residents.Locate(silo, now);

        // A silo that has left reads the arbiter no more, but its last calls still have to go somewhere.
        var listed = silo.HasEnded && silo.RecordOf(group) is { Holder: { } last } record && last != silo.Self
            ? new(GroupWhereabouts.Elsewhere, last, record.Epoch)
            : silo.Locate(group, now);
        if (_redirect is not null && (listed.Whereabouts == GroupWhereabouts.Here || _redirect.Epoch <= listed.Epoch)) _redirect = null;
        return _redirect ?? listed;
    }

    /// <summary>The site to which a call that has waited can be sent now; null if it would only be turned away.</summary>
    public SiteId? Destination(SiloOwnership silo, MonotonicTime now) =>
        Locate(silo, now) is var location && location.Whereabouts == GroupWhereabouts.Here && Departure is not null
            ? null
            : location.Holder?.Site;

    /// <summary>Whether a grain is created here, which needs an <see cref="OnEnded"/>. If not, a relay takes its place.</summary>
    public bool TryActivate(SiloOwnership silo, GrainId grain, MonotonicTime now) =>
        Begins((HolderIn(silo, now) is not null || TakesAsGuest(silo, grain, now)) && Departure?.IsWanted(grain) != false);

    /// <summary>Whether a reminder may fire. The group waits for <see cref="OnEnded"/>, or its next holder would fire it again.</summary>
    /// <remarks>A whole handover may have passed since the caller found the reminder due under <paramref name="holder"/>.</remarks>
    public bool TryBeginTick(SiloOwnership silo, GroupHolder holder, MonotonicTime now) =>
        Begins(Departure is null && IsServedBy(holder, silo, now));

    public void OnEnded() => Busy--;

    public Ruling Decide(SiloOwnership silo, MonotonicTime now, in CallFacts call, in ActivationFacts activation)
    {
        // A suspended grain stays, however long it takes. Its callers are told once nobody is expected to serve it soon.
        if (IsSuspended(silo, now, activation) && call.Caller != Caller.Nobody && Locate(silo, now) is { Holder: null } nowhere
            && (!silo.HasOrExpectsLease(group, now) || call.Waited >= Stalls.Tolerance))
            return new(RulingKind.Refuse, nowhere);
        if (activation.Sublease is (not SubleaseStanding.Lost and var standing, { } from))
            return UnderSublease(standing, from, call, activation);
        if (activation.Holder is { } own && IsSuspended(silo, now, activation))
            return Paused(new(GroupWhereabouts.Here, silo.Self, own.Epoch), call);
        if (HolderIn(silo, now) is not { } holder)
        {
            if (!activation.IsRelay || Residents is null) return Elsewhere(silo, now, call, activation);
            if (!call.IsToParticipant) Departure?.Offer(call);
            return TakesAsGuest(silo, call.Grain, now) ? AtRelay(Locate(silo, now), call) : Elsewhere(silo, now, call, activation);
        }

        var here = new GroupLocation(GroupWhereabouts.Here, silo.Self, holder.Epoch);
        if (activation.IsRelay) return AtRelay(here, call);

        // Another silo may have run the grain between two holds.
        if (activation.Holder != holder) return Answer(call, RulingKind.Redirect, here, ActivationFate.Ends);
        if (call.IsTurnedAway) return Answer(call, RulingKind.Redirect, here);
        if (silo.Serves(group, now)) return Admit(here, call, activation);
        return call.Waited < servingWait
            ? new(RulingKind.Wait, Patience: servingWait - call.Waited)
            : Answer(call, RulingKind.Refuse, here);
    }

    private static Ruling Answer(in CallFacts call, RulingKind kind, GroupLocation location, ActivationFate fate = ActivationFate.Stays) =>
        new(call.Caller == Caller.Nobody ? RulingKind.Keep : kind, location, fate);

    /// <summary>In a silo of the owning site that may not run its grain.</summary>
    private static ActivationFate FateOfRelay(in CallFacts call) =>
        call is { IsFromSilo: true, Caller: not Caller.Nobody } ? ActivationFate.Withdraws : ActivationFate.Migrates;

    private static bool IsSuspended(SiloOwnership silo, MonotonicTime now, in ActivationFacts activation) =>
        activation.Sublease?.Standing == SubleaseStanding.Paused
        || (activation.Holder is { Phase: not HolderPhase.Closed } holder && now >= silo.LeaseOf(holder));

    /// <summary>Work that began before a departure is finished here. Later work goes to the new owner, if it can.</summary>
    private static Ruling During(Departure departure, GroupLocation here, in CallFacts call, in ActivationFacts activation)
    {
        // Whatever made such a call has ended without it. A grain that drives itself would otherwise never leave.
        var isUnawaited = call is { IsFromItself: true, IsOfProtocol: false } && activation.Running == 0;
        if (!isUnawaited && departure.TryServe(call)) return new(RulingKind.Serve);

        // A running call may be waiting for one that interleaves, as a long poll does for its event; or for the grain that calls.
        var mayRelease = activation.Running > 0 && (call.AlwaysInterleaves || call.Caller == Caller.Nobody
            || (departure.IsOpen && activation.WaitsForOthers && call.WorkBegan is not null));
        return mayRelease || call.Caller == Caller.Client ? new(RulingKind.ServeAside) : Answer(call, RulingKind.Redirect, here);
    }

    private Ruling Admit(GroupLocation holder, in CallFacts call, in ActivationFacts activation)
    {
        if (Departure is { } departure) return During(departure, holder, call, activation);
        return Lull?.HoldsBack(call) == true ? new(RulingKind.Redirect, holder) : new(RulingKind.Serve);
    }

    private bool TakesAsGuest(SiloOwnership silo, GrainId grain, MonotonicTime now) =>
        Residents is not null && (!IsStopping || Departure?.IsWanted(grain) == true)
        && Locate(silo, now).Holder?.Site == silo.Self.Site && silo.SiteHasSubleases(now);

    private Ruling UnderSublease(SubleaseStanding standing, GroupLocation holder, in CallFacts call, in ActivationFacts activation)
    {
        if (call.IsTurnedAway) return Answer(call, RulingKind.Redirect, holder);
        if (standing != SubleaseStanding.Valid) return Paused(holder, call);
        return Admit(holder, call, activation);
    }

    /// <summary>The call keeps its place in the queue, unless a gateway would take the silence for a lost call.</summary>
    private Ruling Paused(GroupLocation holder, in CallFacts call)
    {
        var left = call.Caller == Caller.Router ? servingWait - call.Waited : LookAgain;
        return left > TimeSpan.Zero ? new(RulingKind.Wait, Patience: left) : Answer(call, RulingKind.Redirect, holder);
    }

    private Ruling AtRelay(GroupLocation here, in CallFacts call)
    {
        // What the departure waits for may be waiting for this call. A participant has no locks here, or it would not be a relay.
        if (!call.IsToParticipant) Departure?.Offer(call);
        if (Departure?.IsWanted(call.Grain) != false) return Answer(call, RulingKind.Redirect, here, ActivationFate.Ends);

        // Answered before a gateway takes the silence for a lost call.
        var left = call.Caller == Caller.Client ? LookAgain : (servingWait / 2) - call.Waited;
        return left > TimeSpan.Zero && call.Caller != Caller.Nobody
            ? new(RulingKind.Wait, Patience: left)
            : Answer(call, RulingKind.Redirect, here);
    }

    private Ruling Elsewhere(SiloOwnership silo, MonotonicTime now, in CallFacts call, in ActivationFacts activation)
    {
        var isRelay = activation.IsRelay;
        var (location, fate) = (Locate(silo, now), isRelay ? ActivationFate.Stays : ActivationFate.Ends);
        var mayAsk = call.Caller != Caller.Nobody && !silo.HasEnded;
        if (location.Holder is not { } owner)
            return mayAsk && MayHaveOwnerSoon(silo, now, call, location)
                ? new(RulingKind.ReadArbiter, location, fate)
                : Answer(call, RulingKind.Refuse, location, fate);

        if (owner.Site != silo.Self.Site) return new(InOtherSite(call, location.Epoch, mayAsk), location, fate);
        // The silo that sent it may know better. And two silos that migrate one grain to each other wait for each other.
        if (activation.HasMigrated)
            return call.Listings < 2 && !silo.HasEnded
                ? new(RulingKind.ReadArbiter, location)
                : Answer(call, RulingKind.Redirect, location, ActivationFate.Ends);
        if (owner.Silo != silo.Self.Silo) return Answer(call, RulingKind.Redirect, location, isRelay ? FateOfRelay(call) : fate);

        // Another silo has said that the group is here before the arbiter's listing does.
        return mayAsk && call.Listings == 0
            ? new(RulingKind.ReadArbiter, location, fate)
            : Answer(call, RulingKind.Redirect, location, fate);
    }

    private bool MayHaveOwnerSoon(SiloOwnership silo, MonotonicTime now, in CallFacts call, GroupLocation location) =>
        location.Whereabouts == GroupWhereabouts.ArbiterSilent
            // A silo that has just started takes calls before the arbiter's first answer.
            ? call.Listings == 0 && silo.HeardAt == MonotonicTime.Never

            // A group may be handed to a silo just as that leaves. The next one takes it without waiting for a lease.
            : call.Listings == 0 || (call.Waited < servingWait && now - silo.HolderEndedAt(group) < servingWait);

    /// <summary>A call is forwarded at most once.</summary>
    private static RulingKind InOtherSite(in CallFacts call, Epoch epoch, bool mayAsk) => call switch
    {
        { Caller: Caller.Router } => RulingKind.Redirect,
        { Unreached: null, IsBehindOthers: false } => RulingKind.Forward,
        { Caller: Caller.Nobody } => RulingKind.Keep,
        { Caller: Caller.Client } => RulingKind.NameOwner,
        _ when epoch > call.Unreached => RulingKind.Redirect,

        // That site's last silo may have handed the group over and stopped. The first listing may have been under way already.
        { Listings: < 2 } when mayAsk => RulingKind.ReadArbiter,
        _ => RulingKind.Refuse,
    };

    private GroupHolder? HolderIn(SiloOwnership silo, MonotonicTime now) =>
        silo.Holders.GetValueOrDefault(group) is { Phase: not HolderPhase.Closed } holder && silo.HasOrExpectsLease(group, now)
            ? holder
            : null;

    private bool IsServedBy(GroupHolder holder, SiloOwnership silo, MonotonicTime now) =>
        HolderIn(silo, now) == holder && silo.Serves(group, now);

    private bool Begins(bool isAdmitted)
    {
        if (isAdmitted) Busy++;
        return isAdmitted;
    }
}
