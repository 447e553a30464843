using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>
/// One silo's right to run grains of one group (S14): books them on the holder's <see cref="Roster"/>, renews, and carries them to the
/// next holder in this site. The holder's own grains take the same way, without messages. Pure; not thread-safe.
/// </summary>
internal sealed class Sublease(GroupId group, LeaseTimings timings)
{
    private readonly Dictionary<ActivationId, BookedActivation> _booked = [];
    private readonly HashSet<BookedActivation> _arriving = [];
    private readonly List<Booking> _ended = [];
    private readonly List<BookedActivation> _changed = [];
    private FencingToken _granted;
    private Renewal? _sent;
    private MonotonicTime _sentAt = MonotonicTime.Never;
    private SiloIncarnation? _incarnation;
    private MonotonicTime? _expiredAt;
    private long _number;
    private int _admitted;
    private bool _isOpen;
    private bool _isDue;

    /// <summary>Whether the holder may think that this silo starts calls.</summary>
    private bool _isCounted;

    /// <summary>The hold that it is with, or is going to; null while this site has none.</summary>
    public GroupLocation? Location { get; private set; }

    /// <summary>That hold, if it is this silo's. Then its phase and its lease count, and not <see cref="ValidUntil"/>.</summary>
    public GroupHolder? Own { get; private set; }

    /// <summary>Until when no other activation of its grains can start. From then on they are suspended (S35).</summary>
    public MonotonicTime KeptUntil { get; private set; } = MonotonicTime.Never;

    public MonotonicTime ValidUntil => _isOpen && Own is null ? KeptUntil : MonotonicTime.Never;

    /// <summary>Another silo's last grant, if that was a recall.</summary>
    public Grant? Recall { get; private set; }

    /// <summary>See <see cref="Renewal.Waiting"/>.</summary>
    public GrainId[] Waiting { get; set; } = [];

    /// <summary>Whether it has no activation, and the holder knows.</summary>
    public bool IsVacant => _booked.Count == 0 && _ended.Count == 0 && !_isCounted;

    /// <summary>Whether time and the moves of its group change nothing for it.</summary>
    public bool IsIdle => IsVacant && Recall is null && Own is null;

    /// <summary>
    /// Whether a redirect has named this silo before its hold has begun. A renewal that it sent to itself could arrive after the hold has
    /// admitted and ended an activation, and would book that again, for a guest that never reports its end.
    /// </summary>
    private bool AwaitsOwnHold => Location is { Holder: { } holder } && holder.Silo == _incarnation?.Silo
        && Location.Epoch.Value > _granted.Epoch;

    /// <summary>Whether it has nothing to carry into an epoch.</summary>
    public bool HasReached(Epoch epoch) => _admitted == 0 || _granted.Epoch >= epoch.Value;

    public SubleaseStanding StandingOf(BookedActivation activation, SiloOwnership silo, MonotonicTime now) =>
        activation.State == BookingState.Lost ? SubleaseStanding.Lost
        : activation.State == BookingState.Admitted && now < (Own is { Phase: HolderPhase.Serving } ? silo.LeaseOf(Own) : ValidUntil)
            ? SubleaseStanding.Valid
            : SubleaseStanding.Paused;

    /// <summary>Takes effect with the next <see cref="Follow"/>, as <see cref="End"/> does.</summary>
    public void Book(BookedActivation activation)
    {
        _booked.Add(activation.Booking.Activation, activation);
        _arriving.Add(activation);
        _isDue = true;
    }

    /// <summary>None of an activation's code runs any more.</summary>
    public void End(BookedActivation activation)
    {
        if (!_booked.Remove(activation.Booking.Activation)) return;
        Lose(activation);
        _ended.Add(activation.Booking);
        _isDue = true;
    }

    /// <summary>Lets an activation start nothing more. It stays on the roster until it ends.</summary>
    public void Lose(BookedActivation activation) => Change(activation, BookingState.Lost);

    /// <summary>See <see cref="BookedActivation.EndsWithLease"/>.</summary>
    public void BindToLease(BookedActivation activation)
    {
        activation.EndsWithLease = true;
        _expiredAt = null;
    }

    /// <summary>The holder has news.</summary>
    public void Hurry() => _isDue = true;

    /// <summary>The activations that were admitted, contested or lost.</summary>
    public BookedActivation[] TakeChanged()
    {
        BookedActivation[] changed = [.. _changed];
        _changed.Clear();
        return changed;
    }

    /// <summary>Lets time pass, and takes note of where the group is. Needed after each change of the silo's ownership.</summary>
    public void Follow(SiloOwnership silo, GroupLocation location, MonotonicTime now)
    {
        if (Own is { Phase: HolderPhase.Closed, Closed: var reason })
        {
            (Own, _isOpen) = (null, false);
            var isPassedOn = reason == CloseReason.HandedOver && !silo.HasEnded;
            Lose(one => one.IsResident || (one.State == BookingState.Admitted && !isPassedOn));
        }

        // A session also ends when the arbiter has lost data, after which an epoch says nothing about who has run a grain.
        if (_incarnation != silo.Self || (silo.HasEnded && now >= KeptUntil)) LoseAdmitted();
        _incarnation = silo.Self;
        Expire(now);
        var roster = silo.RosterOf(group) is { Holder.Phase: not HolderPhase.Closed } open ? open : null;
        if (roster is null) FollowOther(silo, location);
        else FollowOwn(silo, roster, now);
    }

    /// <summary>Whether a renewal should go to another silo now.</summary>
    public bool IsDue(MonotonicTime now)
    {
        if (Own is not null || Location is null || IsIdle || AwaitsOwnHold) return false;
        if (_sent is not null) return now - _sentAt >= timings.HolderSpan / 3;
        if (_isDue) return true;
        if (!_isOpen || _arriving.Count > 0 || Recall is not null || KeptUntil - now < timings.RenewEvery)
            return now - _sentAt >= timings.ResendEvery / 5;

        // All groups renew at the same moments, and so share a message.
        var period = timings.RenewEvery.Ticks / 2;
        return now.SinceStart.Ticks / period != _sentAt.SinceStart.Ticks / period;
    }

    /// <summary>The next renewal, for the holder at <see cref="Location"/>.</summary>
    public Renewal Renew(MonotonicTime now)
    {
        var epoch = Location!.Epoch;
        _isOpen &= _admitted > 0;
        (_sentAt, _isDue, _isCounted) = (now, false, Own is null);
        return _sent = new(group, epoch.Value, ++_number, _isOpen)
        {
            Carried = HasReached(epoch)
                ? []
                : [.. _booked.Values.Where(one => one.State == BookingState.Admitted).Select(one => one.Booking)],
            Arriving = [.. _arriving.Select(one => one.Booking)],
            Ended = [.. _ended],
            Waiting = Waiting,
        };
    }

    /// <summary>Takes the answer to a renewal; null if none has come.</summary>
    public void OnGrant(Renewal renewal, Grant? grant, MonotonicTime now)
    {
        if (renewal.Number != _sent?.Number) return;
        _sent = null;
        if (grant is null) return;
        if (Own is null) Expire(now);

        // An arbiter that has lost data can give one epoch to two holders.
        if (grant.Kind == GrantKind.Lost || (grant.Token.Epoch == _granted.Epoch && grant.Token != _granted)) LoseAdmitted();
        _ended.RemoveRange(0, renewal.Ended.Length);
        (_granted, _isOpen) = (grant.Token, grant.Kind == GrantKind.Open);
        Apply(grant);
        if (Own is not null) return;
        if (grant is { Kind: GrantKind.Open or GrantKind.Paused, Span.Ticks: > 0 })
            (KeptUntil, Recall) = (_sentAt + grant.Span, grant.RecalledSince is null ? null : grant);

        // A handover waits to hear that this silo has paused.
        _isCounted = _isOpen || renewal.HasLease;
        _isDue |= _isCounted && !_isOpen;
    }

    private void Apply(Grant grant)
    {
        foreach (var id in grant.Refused)
            if (_booked.TryGetValue(id, out var refused)) Lose(refused);
        foreach (var id in grant.Admitted)
        {
            if (_booked.GetValueOrDefault(id) is not { State: BookingState.Arriving } admitted) continue;
            admitted.Token = grant.Token;
            Change(admitted, BookingState.Admitted);
        }

        foreach (var id in grant.Contested)
        {
            if (_booked.GetValueOrDefault(id) is not { IsContested: false } contested) continue;
            contested.IsContested = true;
            _changed.Add(contested);
        }
    }

    private void FollowOwn(SiloOwnership silo, Roster roster, MonotonicTime now)
    {
        if (Own is null) TurnTo(new(GroupWhereabouts.Here, silo.Self, roster.Holder.Epoch));
        (Own, KeptUntil) = (roster.Holder, silo.LeaseOf(roster.Holder));
        if (!_isDue && _arriving.Count == 0 && !roster.IsContested) return;
        var renewal = Renew(now);
        OnGrant(renewal, roster.Answer(Roster.Own, renewal, KeptUntil, now), now);
    }

    private void FollowOther(SiloOwnership silo, GroupLocation location)
    {
        var isInSite = location.Holder?.Site == silo.Self.Site;

        // Nobody would admit them, and their callers can be told why.
        if (_arriving.Count > 0)
            foreach (var arriving in _arriving.Where(one => !isInSite || one.IsResident).ToArray()) Lose(arriving);
        if (isInSite)
        {
            var isAnother = (location.Epoch, location.Holder!.Silo) != (Location?.Epoch, Location?.Holder!.Silo);
            if (isAnother && (_admitted == 0 || location.Epoch > Location!.Epoch)) TurnTo(location);
        }
        else if (Location is null || location.Epoch > (location.Holder is null ? Location.Epoch.Next : Location.Epoch))
        {
            TurnTo(null);
        }
    }

    private void TurnTo(GroupLocation? next)
    {
        // In an epoch that this silo has missed, anybody may have run its grains.
        if (next?.Epoch.Value != _granted.Epoch + 1) LoseAdmitted();
        Lose(one => one.IsContested);

        // The new roster has never heard of these.
        foreach (var (id, _) in _booked.Where(one => one.Value.State == BookingState.Lost)) _booked.Remove(id);
        _ended.Clear();
        (Location, Recall, _sent, _isOpen, _isCounted, _isDue) = (next, null, null, false, false, true);
    }

    private void Expire(MonotonicTime now)
    {
        if (now < KeptUntil) return;
        (_isOpen, Recall) = (false, null);
        if (_expiredAt == KeptUntil) return;
        _expiredAt = KeptUntil;
        Lose(one => one.EndsWithLease);
    }

    private void LoseAdmitted()
    {
        if (_admitted > 0) Lose(one => one.State == BookingState.Admitted);
    }

    private void Lose(Func<BookedActivation, bool> which)
    {
        foreach (var activation in _booked.Values.Where(which)) Lose(activation);
    }

    private void Change(BookedActivation activation, BookingState state)
    {
        if (activation.State == state) return;
        _admitted += state == BookingState.Admitted ? 1 : activation.State == BookingState.Admitted ? -1 : 0;
        activation.State = state;
        _arriving.Remove(activation);
        _changed.Add(activation);
    }
}

internal enum SubleaseStanding
{
    Valid,

    /// <summary>The activation stays, and its calls wait.</summary>
    Paused,

    Lost,
}
