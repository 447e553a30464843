using ActiveActive.Protocol.Ownership;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Arbitration;

/// <summary>Has one site's store drop the expired results and deleted states of the groups held here.</summary>
/// <remarks>It keeps one bounded request in flight, for as long as work is left. So it keeps up with writers, and never crowds them
/// out.</remarks>
internal sealed partial class StoreTidier(IOwnership engine, SiteId site, ILogger logger)
{
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan AfterDeletion = TimeSpan.FromSeconds(1);

    private Dictionary<HeldGroup, Visit> _visits = [];
    private MonotonicTime _lookedAt = MonotonicTime.Never;
    private volatile bool _isRunning;

    /// <summary>Within a step: begins a round if a group is due.</summary>
    public void Tick(SiloView silo)
    {
        var now = silo.Now;
        if (_isRunning || !engine.Format.IsTwo || now - _lookedAt < AfterDeletion) return;
        _lookedAt = now;
        var expired = (engine.Clock.GetUtcNow() - engine.Options.ResultRetention).ToUnixTimeMilliseconds();
        var (visits, due) = (new Dictionary<HeldGroup, Visit>(), new Queue<(HeldGroup, StoreHolder, TidyCells)>());
        foreach (var held in silo.Held.Values)
        {
            if (!held.IsServing || held.Holder.Required.FirstOrDefault(member => member.Site == site) is not { } member) continue;
            // A copy starts over if a deletion is forgotten that it still needs.
            var graves = held.Holder.IsCopyAdvancing || held.Far.IsCopying(now) ? int.MaxValue : engine.Options.MaxKeptDeletions;
            var everywhere = held.TrimmedEverywhere(silo.Machine.Members.Append(engine.Site));
            var tidy = new TidyCells(expired, silo.Machine.HasFarSite ? Math.Min(everywhere, held.Far.Kept) : everywhere, graves);
            visits[held] = _visits.TryGetValue(held, out var last) && !IsDue(held, last, tidy, now) ? last : new(now, tidy);
            if (visits[held].At == now) due.Enqueue((held, held.Source with { Incarnation = member.StoreIncarnation }, tidy));
            held.Results.Expire(expired);
        }

        (_visits, _isRunning) = (visits, due.Count > 0);
        if (_isRunning) silo.AfterStep(() => _ = Task.Run(() => RunAsync(due)));
    }

    private static bool IsDue(HeldGroup held, Visit last, TidyCells next, MonotonicTime now) =>
        now - last.At >= Every || next.ExpiredUpTo - last.Tidy.ExpiredUpTo >= Every.TotalMilliseconds
        || (held.LastDeletion > last.Tidy.GravesUpTo && next.GravesUpTo > last.Tidy.GravesUpTo);

    /// <summary>Each of the site's stores by itself, so that one that is down does not end the round for the others.</summary>
    private async Task RunAsync(IEnumerable<(HeldGroup Held, StoreHolder Holder, TidyCells Tidy)> due)
    {
        await Task.WhenAll(due.GroupBy(next => next.Holder.Incarnation).Select(ofStore => TidyAsync(new(ofStore)))).ConfigureAwait(false);
        _isRunning = false;
    }

    private async Task TidyAsync(Queue<(HeldGroup Held, StoreHolder Holder, TidyCells Tidy)> due)
    {
        try
        {
            while (due.TryDequeue(out var next))
            {
                if (next.Held.IsClosed) continue;
                var standing = await engine.Stores
                    .ExecuteAsync(site, next.Held.Group, next.Holder, next.Tidy, Every, CancellationToken.None).ConfigureAwait(false);
                if (standing is { HasMore: true }) due.Enqueue(next);
            }
        }
        catch (Exception error)
        {
            LogNotTidied(logger, error is ActiveActiveException or ObjectDisposedException ? LogLevel.Debug : LogLevel.Error, error, site);
        }
    }

    private sealed record Visit(MonotonicTime At, TidyCells Tidy);

    [LoggerMessage(EventId = 32, Message = "expired results and deleted states stay in the store of site {Site} until the next round")]
    private static partial void LogNotTidied(ILogger logger, LogLevel level, Exception error, SiteId site);
}
