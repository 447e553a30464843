using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>
/// Which silo runs each active grain during one hold, and how long the other silos, its <i>guests</i>, have a sublease (S14). Orleans'
/// directory may name two. Pure; not thread-safe.
/// </summary>
/// <remarks>
/// A grain goes to another silo only once its activation has ended or migrated. A silent guest may still be running a call, so its grains
/// wait for the next epoch, which gives them a higher fencing token.
/// </remarks>
internal sealed class Roster(GroupHolder holder, LeaseTimings timings, MonotonicTime since)
{
    /// <summary>Stands for the holder's own silo.</summary>
    public const string Own = "";

    private readonly Dictionary<string, Guest> _guests = new(StringComparer.Ordinal);
    private readonly Guest _own = new(Own);
    private readonly Dictionary<GrainId, (Guest At, ActivationId Activation)> _grains = [];
    private readonly Dictionary<GrainId, int> _requests = [];
    private readonly Dictionary<GrainId, MonotonicTime> _contested = [];

    /// <summary>The grains that this hold has admitted; null once no guest of the last hold is waited for.</summary>
    private HashSet<GrainId>? _seen = [];
    private int _contests;

    /// <summary>When the hold was last without a lease. No guest is blamed for the time before.</summary>
    private MonotonicTime _suspendedAt = MonotonicTime.Never;
    private (HolderPhase Phase, Departure? Recall, int Contests) _told;

    public GroupHolder Holder => holder;

    /// <summary>Null if a silent guest cannot be told from a dead one. Guests are named by their addresses.</summary>
    public ILivenessEvidence? Evidence { private get; init; }

    /// <summary>Set by a departure for which the guests' grains deactivate too.</summary>
    public Departure? Recall { get; set; }

    /// <summary>Set once the site's other silos have reported what they have carried over.</summary>
    public bool HasHeardAll { private get; set; }

    public bool IsEmpty => _grains.Count == 0;

    public bool IsContested => _contested.Count > 0;

    public IEnumerable<GrainId> GrainsOfGuests => _grains.Where(grain => grain.Value.At != _own).Select(grain => grain.Key);

    /// <summary>The addresses of the guests that run grains.</summary>
    public IEnumerable<string> BusyGuests => _guests.Values.Where(guest => guest.Grains > 0).Select(guest => guest.Address);

    public IEnumerable<GrainId> Waiting => _guests.Values.SelectMany(guest => guest.Waiting);

    private TimeSpan Tolerance => Evidence?.MemberTolerance ?? TimeSpan.Zero;

    /// <summary>Whether no more guests are expected. No safety rests on it: one that misses an epoch loses its activations.</summary>
    public bool IsComplete(MonotonicTime now) => HasHeardAll || now - since >= 2 * timings.RenewEvery;

    /// <summary>Whether a guest may start a call. If so, no other hold may begin before this silo's lease is over.</summary>
    public bool IsSubleased(MonotonicTime now) => _guests.Values.Any(guest => now < guest.LeasedUntil);

    /// <summary>The activations that a recall waits for. None once the hold is over: its guests then report to the next one.</summary>
    public int CountAtGuests(MonotonicTime now) => holder.Phase == HolderPhase.Closed
        ? 0
        : _guests.Values.Where(guest => !IsSilent(guest, now)).Sum(guest => guest.Grains) + (IsComplete(now) ? 0 : 1);

    /// <summary>Lets time pass.</summary>
    /// <returns>Whether it has grains that only a new epoch can free.</returns>
    public bool Tick(MonotonicTime now)
    {
        if (holder.IsSuspended) _suspendedAt = now;
        if (WatchedSince(since, now) >= timings.Duration + Tolerance) _seen = null;
        foreach (var guest in _guests.Values)
            if (guest.Grains > 0 && IsSilent(guest, now)) return true;
        return IsContested && WatchedSince(_contested.Values.Min(), now) >= timings.HolderSpan;
    }

    /// <summary>The guests that should renew now, because their grant would be another one.</summary>
    public string[] TakeOutdated()
    {
        if (_told == (holder.Phase, Recall, _contests)) return [];
        _told = (holder.Phase, Recall, _contests);
        return [.. _guests.Where(guest => guest.Value.IsListening).Select(guest => guest.Key)];
    }

    /// <param name="silo">Names one run of the sender.</param>
    /// <param name="renewal">What it has sent.</param>
    /// <param name="deadline">The end of the hold's lease.</param>
    /// <param name="now">The present.</param>
    /// <returns>Null if the renewal is for another hold, or was overtaken.</returns>
    public Grant? Answer(string silo, Renewal renewal, MonotonicTime deadline, MonotonicTime now)
    {
        if (renewal.Epoch != holder.Epoch.Value) return null;
        var guest = silo == Own ? _own : _guests.GetValueOrDefault(silo) ?? (_guests[silo] = new(silo));
        if (renewal.Number <= guest.Number) return null;
        (guest.Number, guest.HeardAt, guest.Waiting) = (renewal.Number, now, renewal.Waiting);
        foreach (var ended in renewal.Ended)
            if (Has(ended.Grain, ended.Activation)) Vacate(ended.Grain);
        List<ActivationId> admitted = [], refused = [];
        foreach (var carried in renewal.Carried)
            if (!TryCarry(guest, carried)) refused.Add(carried.Activation);
        foreach (var arriving in now < deadline ? renewal.Arriving : [])
            if (Admit(guest, arriving, now) is { } isAdmitted) (isAdmitted ? admitted : refused).Add(arriving.Activation);

        var kind = holder.Phase switch
        {
            HolderPhase.Closed => MayHaveLostWrites(holder.Closed) ? GrantKind.Lost : GrantKind.HandedOver,
            HolderPhase.Serving when guest.Grains > 0 && now < deadline => GrantKind.Open,
            _ => GrantKind.Paused,
        };
        if (kind == GrantKind.Open) guest.LeasedUntil = deadline;
        else if (!renewal.HasLease) guest.LeasedUntil = MonotonicTime.Never;
        guest.IsListening = guest.Grains > 0 || renewal.Arriving.Length > 0 || Recall is not null;

        // The guest's clock may be as slow as this one is fast.
        return new(new(holder.Epoch.Value, holder.Nonce), kind, (deadline - now) * ((1 - timings.DriftRate) / (1 + timings.DriftRate)))
        {
            Admitted = [.. admitted],
            Refused = [.. refused],
            Contested = IsContested ? ContestedAt(guest) : [],
            RecalledSince = Recall?.Since,
            Waiting = Recall is null ? [] : [.. Recall.Waiting],
        };
    }

    /// <summary>Whether a guest's activation may read or write. If so, its grain's next one waits for <see cref="EndRequest"/>.</summary>
    public bool TryBeginRequest(Booking booking)
    {
        if (!Has(booking.Grain, booking.Activation)) return false;
        _requests[booking.Grain] = _requests.GetValueOrDefault(booking.Grain) + 1;
        return true;
    }

    public void EndRequest(Booking booking)
    {
        if (--_requests[booking.Grain] == 0) _requests.Remove(booking.Grain);
    }

    private static bool MayHaveLostWrites(CloseReason reason) =>
        reason is CloseReason.OwnStoreLost or CloseReason.Diverged or CloseReason.Unreadable or CloseReason.ArbiterForgot;

    private TimeSpan WatchedSince(MonotonicTime time, MonotonicTime now) => now - (time > _suspendedAt ? time : _suspendedAt);

    private bool IsSilent(Guest guest, MonotonicTime now) =>
        now - guest.HeardAt >= timings.HolderSpan
        && (WatchedSince(guest.HeardAt, now) >= timings.HolderSpan + Tolerance || Evidence?.IsDead(guest.Address) == true);

    private bool Has(GrainId grain, ActivationId activation) => _grains.TryGetValue(grain, out var found) && found.Activation == activation;

    private ActivationId[] ContestedAt(Guest guest) =>
        [.. _contested.Keys.Select(grain => _grains[grain]).Where(found => found.At == guest).Select(found => found.Activation)];

    /// <summary>Nobody else has run its grain in the last epoch, so its memory is current unless somebody has in this one.</summary>
    private bool TryCarry(Guest guest, Booking booking) =>
        Has(booking.Grain, booking.Activation)
        || ((_seen?.Contains(booking.Grain) == false || Has(booking.Grain, booking.Predecessor)) && Enter(guest, booking));

    /// <returns>Null if it has to wait.</returns>
    private bool? Admit(Guest guest, Booking booking, MonotonicTime now)
    {
        if (Has(booking.Grain, booking.Activation)) return true;

        // A departure counts its own silo's activations before they get here.
        if (holder.Phase == HolderPhase.Closed || (guest != _own && Recall is { IsSealed: true })) return null;
        if (_requests.ContainsKey(booking.Grain)) return null;
        if (!booking.Predecessor.IsDefault)
            return Has(booking.Grain, booking.Predecessor) ? Enter(guest, booking) : IsComplete(now) ? false : null;
        if (!_grains.TryGetValue(booking.Grain, out var other) || other.At == guest) return Enter(guest, booking);
        if (_contested.TryAdd(booking.Grain, now)) _contests++;
        return null;
    }

    private bool Enter(Guest guest, Booking booking)
    {
        Vacate(booking.Grain);
        _grains.Add(booking.Grain, (guest, booking.Activation));
        _seen?.Add(booking.Grain);
        guest.Grains++;
        return true;
    }

    private void Vacate(GrainId grain)
    {
        if (_grains.Remove(grain, out var gone)) gone.At.Grains--;
        if (_contested.Remove(grain)) _contests++;
    }

    private sealed class Guest(string address)
    {
        public string Address => address;

        public long Number { get; set; }

        public int Grains { get; set; }

        public bool IsListening { get; set; }

        public MonotonicTime HeardAt { get; set; }

        public MonotonicTime LeasedUntil { get; set; } = MonotonicTime.Never;

        public GrainId[] Waiting { get; set; } = [];
    }
}
