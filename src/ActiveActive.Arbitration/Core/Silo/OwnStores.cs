using ActiveActive.Store;

namespace ActiveActive.Protocol.Ownership;

/// <summary>What its probes have told a silo of its site's stores. All are probed at the same moments. Not thread-safe.</summary>
internal sealed class OwnStores(SiteId site, LeaseTimings timings)
{
    private readonly Answer[] _answers = [.. Enumerable.Repeat(Answer.None, StoreLayout.MostStores)];

    /// <summary>
    /// Probes that any store has answered. They are counted, not timed: a pause of this silo must not count against the store that
    /// answers second.
    /// </summary>
    private long _rounds;

    /// <summary>When the latest of them was sent.</summary>
    public MonotonicTime WrittenAt { get; private set; } = MonotonicTime.Never;

    /// <summary>One bit for each store that this silo can use.</summary>
    public int Working => Enumerable.Range(0, _answers.Length).Sum(store => _answers[store].Round > 0 && !Fails(store) ? 1 << store : 0);

    private bool AllRefuse => Array.TrueForAll(_answers, static answer => answer.HasRefused);

    /// <returns>False if a later probe of that store has been answered.</returns>
    public bool OnWritten(string incarnation, MonotonicTime sentAt)
    {
        var store = StoreNumbers.Of(incarnation);
        if (sentAt <= _answers[store].SentAt) return false;
        if (sentAt > WrittenAt) (WrittenAt, _rounds) = (sentAt, _rounds + 1);
        _answers[store] = new(incarnation, sentAt, _rounds);
        return true;
    }

    /// <returns>Whether that is news.</returns>
    public bool OnRefused(int store)
    {
        if (_answers[store].HasRefused) return false;
        _answers[store] = _answers[store] with { HasRefused = true };
        return true;
    }

    /// <summary>Whether one has taken a write just now.</summary>
    public bool AreFresh(MonotonicTime now) => now - WrittenAt <= timings.StoreFreshness;

    /// <summary>Whether the silo may renew its lease: a store takes writes, or may only be slow.</summary>
    public bool AllowRenewal(MonotonicTime now) => AreFresh(now) || (!AllRefuse && now - WrittenAt <= timings.StallTolerance);

    /// <summary>Whether a renewal that is sent now may be the last.</summary>
    public bool AreFailing(MonotonicTime now) =>
        AllRefuse || (!AreFresh(now) && !AllowRenewal(now + timings.RenewEvery + timings.ArbiterTimeout));

    /// <summary>Whether only others have answered for long. When none answers, the lease runs out instead.</summary>
    public bool Fails(int store) =>
        (_rounds - _answers[store].Round) * timings.RenewEvery / 2 is var silence && silence > timings.HolderSpan
        && (_answers[store].HasRefused || silence > timings.StallTolerance);

    public bool Fails(GroupRecord record) => StoreNumbers.In(record, site) is { } store && Fails(store);

    /// <summary>The present incarnation of the store that a group's set names here; of store 0 if it names none.</summary>
    public InSyncMember MemberFor(GroupRecord record) => new(site, _answers[StoreNumbers.In(record, site) ?? 0].Incarnation);

    /// <summary>When the last probe that this store has answered was sent.</summary>
    public MonotonicTime WrittenAtFor(GroupRecord record) => StoreNumbers.In(record, site) is { } store
        ? _answers[store].SentAt : WrittenAt;

    /// <summary>Whether a group can be served from here.</summary>
    public bool CanServe(GroupRecord record) => record.Has(MemberFor(record)) && !Fails(record);

    private readonly record struct Answer(string Incarnation, MonotonicTime SentAt, long Round, bool HasRefused = false)
    {
        public static Answer None => new("", MonotonicTime.Never, 0, HasRefused: true);
    }
}
