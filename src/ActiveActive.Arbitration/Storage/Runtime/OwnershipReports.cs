using System.Diagnostics.Metrics;
using ActiveActive.Protocol.Ownership;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Arbitration;

/// <summary>
/// Reports ownership without changing it: snapshots for callers, gauges, and a warning about groups that nobody takes. Thread-safe.
/// </summary>
internal sealed partial class OwnershipReports(IOwnership engine, ILogger logger)
{
    /// <summary>Maximum reasons reported at once: more differ only in their groups.</summary>
    private const int MostObstaclesTold = 4;

    /// <summary>How long a state is reported after it has refused an operation.</summary>
    private static readonly TimeSpan OutOfRoomFor = TimeSpan.FromMinutes(1);

    private MonotonicTime _unownedSince;
    private MonotonicTime _unownedToldAt;
    private MonotonicTime _unownedLookedAt;

    /// <summary>Publishes the gauges.</summary>
    public void Observe(Meter meter)
    {
        meter.CreateObservableGauge(
            "activeactive.strong.groups.held", () => Count(static g => true), "{group}", "Groups this silo holds.");
        meter.CreateObservableGauge(
            "activeactive.strong.groups.serving", () => Count(static g => g.IsServing), "{group}", "Groups this silo serves.");
        meter.CreateObservableGauge(
            "activeactive.strong.groups.alone", () => Count(g => g.Holder.Required.Count < CountMembers()), "{group}",
            "Groups this silo holds whose in-sync set lacks a site.");
        meter.CreateObservableGauge(
            "activeactive.strong.groups.unowned", CountUnowned, "{group}",
            "Groups without a live holder in any site, as this silo knows.");
        meter.CreateObservableGauge(
            "activeactive.strong.differing", () => Sum(static g => g.Differing.Count), "{record}",
            "Records of this silo's groups whose copies were found to differ, and are not repaired.");
        meter.CreateObservableGauge(
            "activeactive.strong.uncommitted", () => Sum(static g => g.Uncommitted), "{entry}", "Entries under way.");
        meter.CreateObservableGauge(
            "activeactive.strong.tail", () => Sum(static g => g.Tail.Count), "{entry}",
            "Committed log entries not yet compacted into the local store's cells.");
        meter.CreateObservableGauge(
            "activeactive.strong.lease.remaining", () => Math.Max(0, engine.LeaseRemaining.TotalSeconds), "s",
            "How long this silo may serve on its last renewal at the arbiter.");
        meter.CreateObservableGauge(
            "activeactive.strong.arbiter_away", () => engine.IsArbiterAway ? 1 : 0, null,
            "1 while the arbiter takes no renewals of this silo, so that a second fault would stop strong state.");
        meter.CreateObservableGauge(
            "activeactive.strong.far.lost", () => ObserveLoss(all => all.Sum(LostWritesOf)), "{entry}",
            "Committed entries of this silo's groups that the far site is not known to have; NaN if unknown.");
        meter.CreateObservableGauge(
            "activeactive.strong.far.lag", () => ObserveLoss(all => all.Select(LagOf).DefaultIfEmpty().Max()), "s",
            "How old the writes may be that the far site lacks of this silo's groups.");
    }

    /// <summary>Everything recorded, as known here.</summary>
    public OwnershipSnapshot Snapshot() => engine.Read(silo =>
    {
        var (machine, now) = (silo.Machine, silo.Now);
        var age = machine.HeardAt == MonotonicTime.Never ? TimeSpan.MaxValue : now - machine.HeardAt;
        return new OwnershipSnapshot(engine.Site, engine.Silo, [.. machine.Groups.Select(g => Describe(g, silo))], age)
        {
            LiveSites = machine.SitesWithSilos(now), KnownSites = machine.SitesWithSilos(), TakeOvers = machine.TakeOvers,
            Far = engine.Options.FarSite is { IsNone: false } far
                ? new(far, IsPromoted: !machine.IsFar(far), [.. machine.Authority.Fenced]) : null,
        };
    });

    /// <summary>How many stores a whole in-sync set has.</summary>
    public int CountMembers() => engine.Read(static silo => silo.Machine.Members.Count);

    /// <summary>Whether a site follows the others now.</summary>
    public bool IsFar(SiteId site) => engine.Read(silo => silo.Machine.IsFar(site));

    /// <inheritdoc cref="SiloOwnership.FindOtherHome"/>
    public SeenSession? FindOtherHome() => engine.Read(static silo => silo.Machine.FindOtherHome(silo.Now));

    /// <summary>What is recorded of one group; null when none is.</summary>
    public GroupOwnership? Find(GroupId group) => engine.Read(silo => silo.Machine.RecordOf(group) is null ? null : Describe(group, silo));

    private GroupOwnership Describe(GroupId group, SiloView silo)
    {
        var now = silo.Now;
        var record = silo.Machine.RecordOf(group)!;
        var serves = silo.Machine.Serves(group, now);
        return new(
            group,
            record.Epoch.Value,
            record.Holder?.Site ?? default,
            record.Holder?.Silo ?? string.Empty,
            [.. record.InSync.Select(m => new InSyncStore(m.Site, m.StoreIncarnation))],
            record.InSyncVersion,
            // The record has the home site only once the group has been there.
            silo.Machine.FindOtherHome(now) is null ? engine.Options.HomeSite ?? record.PreferredSite : record.BelongsIn,
            silo.Machine.HasLiveHolder(group, now),
            serves,
            serves ? silo.Machine.LeaseOf(silo.Machine.Holders[group]) - now : TimeSpan.Zero,
            silo.Machine.NoteOf(group) is { } take ? Report(take.Epoch, take.Note) : null)
        {
            FullState = silo.Held.GetValueOrDefault(group)?.OutOfRoom is var (cell, at) && now - at < OutOfRoomFor ? cell : null,
            Loss = serves && silo.Machine.HasFarSite && silo.Held.TryGetValue(group, out var held) ? LossOf(held, now) : null,
        };
    }

    private double LostWritesOf(HeldGroup held) => LossOf(held, engine.Now) is { IsComplete: true } loss ? loss.Writes : double.NaN;

    private double LagOf(HeldGroup held) => held.Far.Lag(held.Since, engine.Now).TotalSeconds;

    private static CityLoss LossOf(HeldGroup held, MonotonicTime now) => held.Far.Loss(held.Holder.Committed, held.Found, held.Since, now);

    /// <summary>One measurement over the groups that are served here; none without a far site.</summary>
    private Measurement<double>[] ObserveLoss(Func<HeldGroup[], double> figure) => engine.Read<Measurement<double>[]>(silo =>
        silo.Machine.HasFarSite ? [new(figure([.. silo.Held.Values.Where(g => g.IsServing)]))] : []);

    /// <summary>A state has refused an operation because it remembers too many results.</summary>
    public void OnOutOfRoom(HeldGroup held, string cell) => engine.Change(silo =>
    {
        if (held.OutOfRoom is not { } last || silo.Now - last.At >= OutOfRoomFor)
            LogOutOfRoom(logger, cell, engine.Format.MaxResultsInCell ?? 0);
        held.OutOfRoom = (cell, silo.Now);
    });

    public void OnRepaired(int count, GroupId group, string name, string how)
    {
        engine.Metrics.Repaired(count);
        LogRepaired(logger, name, group, how);
    }

    private static TakeOverReport Report(Epoch epoch, ForcedTakeOverNote note) =>
        new(epoch.Value, note.At, note.Operator, note.Reason, note.Before.Epoch.Value, [.. note.Before.InSync.Select(m => m.ToString())]);

    private int CountUnowned() => engine.Read(static silo => silo.Machine.Unowned(silo.Now).Count());

    /// <summary>Within a step: logs why groups are still unowned when a takeover is long overdue; repeats at the same interval.</summary>
    public void TellUnowned(SiloView silo)
    {
        var now = silo.Now;
        if (now - _unownedLookedAt < engine.Options.Timings.RenewEvery) return;
        _unownedLookedAt = now;
        GroupId[] unowned = [.. silo.Machine.Unowned(now)];
        if (unowned.Length == 0) _unownedSince = _unownedToldAt = now;
        if (now - _unownedToldAt < 4 * engine.Options.Timings.ChallengerSpan) return;
        _unownedToldAt = now;
        foreach (var alike in unowned.GroupBy(group => silo.Machine.ObstacleTo(group, now) ?? "it is another silo's turn")
            .Take(MostObstaclesTold))
            LogUnowned(logger, alike.Count(), alike.First(), now - _unownedSince, alike.Key);
    }

    private int Count(Func<HeldGroup, bool> which) => engine.Read(silo => silo.Held.Values.Count(which));

    private int Sum(Func<HeldGroup, int> what) => engine.Read(silo => silo.Held.Values.Sum(what));

    [LoggerMessage(EventId = 14, Level = LogLevel.Warning,
        Message = "{State} remembers {Most} results and refuses operations with an id until some expire: remove Strong:MaxResultsPerState, "
            + "and give every silo Strong:Format=2")]
    private static partial void LogOutOfRoom(ILogger logger, string state, int most);

    [LoggerMessage(EventId = 11, Level = LogLevel.Warning,
        Message = "{Count} groups, {Group} among them, have had no live owner for {Time}, and this silo does not take them: {Reason}")]
    private static partial void LogUnowned(ILogger logger, int count, GroupId group, TimeSpan time, string reason);

    [LoggerMessage(63, LogLevel.Warning, "{Name} of group {Group} is repaired from a good copy: {How}")]
    private static partial void LogRepaired(ILogger logger, string name, GroupId group, string how);
}
