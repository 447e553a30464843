using System.Text;
using System.Text.Json;
using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Arbitration;

/// <summary>
/// Keeps a silo from starting whose settings do not fit the sites that run. While the arbiter is away nothing is checked: replicated state
/// works without it.
/// </summary>
internal sealed partial class SiteAdmission(IOwnership engine, IArbiter arbiter, ILogger logger)
{
    /// <summary>A silo whose store was emptied renews for a moment longer, and then marks that store.</summary>
    private const int Looks = 3;

    private bool _hasFollowed;

    /// <exception cref="StrongStateSetupException">It lacks a site in use, others lack its own, or its affinity rule differs.</exception>
    public async Task CheckSitesAsync(CancellationToken cancellationToken)
    {
        try
        {
            var listed = await engine.Sites.ListAsync(cancellationToken).ConfigureAwait(false);
            if (engine.Options.FarSite.IsNone && listed.Authority is { IsAtReplacedArbiter: true } replaced)
                throw new StrongStateSetupException(
                    $"site {replaced.Site} was promoted, and its arbiter decides now: set FarSite:Site and FarSite:Endpoints.");
            if (listed.Affinity.Refuse(engine.Affinity) is { } refusal) throw new StrongStateSetupException(refusal);
            engine.Sites.OnListed(listed.Sites);
            _hasFollowed = listed.Followers.Contains(engine.Site);
            if (listed.FindUnknown(engine.Options.Sites) is { } unknown)
                throw new StrongStateSetupException(
                    $"site {unknown} has a copy of strong state, and this silo does not know it: set SiteLink:Peers:{unknown} and "
                    + $"Replication:Hubs:{unknown}. To go on without that site, run 'activeactive sites remove {unknown}' first.");
            if (listed.Sites?.Removed.Contains(engine.Site) == true) LogRemoved(logger, engine.Site);
            else if (await engine.Sites.FindRunningAsync(listed.Unaware(engine.Site), cancellationToken).ConfigureAwait(false)
                is [_, ..] unaware)
                throw new StrongStateSetupException(SiteList.Unaware(engine.Site, unaware));
        }
        catch (Exception error) when (error is ArbiterUnreachableException or JsonException)
        {
            LogNotChecked(logger, error.Message);
        }
    }

    /// <summary>
    /// Makes the first probe of a store. One without the site's mark becomes its new incarnation, unless the site's silos go on writing to
    /// another: then this is a second site under the same name, and the two would keep ending each other's incarnations.
    /// </summary>
    /// <exception cref="StrongStateSetupException">The site runs on another store.</exception>
    /// <exception cref="ActiveActiveException">The probe failed.</exception>
    public async Task ProbeAsync(IStrongStore store, CancellationToken cancellationToken)
    {
        if (DurableStrongStore.Behind(store)?.Admission is { Number: 0 } admission
            && await ProbeIfMarkedAsync(store, admission, cancellationToken).ConfigureAwait(false)) return;
        await store.ProbeAsync(engine.Silo, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Lets a site that was far be near, once its store is empty. Otherwise a follower's fences would depose every holder.
    /// </summary>
    /// <exception cref="StrongStateSetupException">It still has the store that followed.</exception>
    /// <exception cref="ActiveActiveException">The store or the arbiter did not answer.</exception>
    public async Task CheckFormerFollowerAsync(IStrongStore store, CancellationToken cancellationToken)
    {
        if (engine.Options.FarSite == engine.Site || !_hasFollowed) return;
        var mark = await arbiter.RequireEntryAsync(OwnershipKeys.Follower(engine.Site), cancellationToken).ConfigureAwait(false);
        var life = await store.ProbeAsync(engine.Silo, cancellationToken).ConfigureAwait(false);
        if (!mark.Exists || StoreNumbers.Of(life) != 0) return;
        if (Encoding.UTF8.GetString(mark.Value.Span) == life)
            throw new StrongStateSetupException(
                $"the store of site {engine.Site} is that of a far site: set FarSite:Site={engine.Site}, or empty the store to make the "
                + "site a near one.");
        await arbiter.CommitAsync(ArbiterTransaction.Empty.Delete(mark.Key, mark.Revision), cancellationToken).ConfigureAwait(false);
    }

    /// <returns>False if it lacks the mark, and no silo of the site runs.</returns>
    private async Task<bool> ProbeIfMarkedAsync(IStrongStore store, StrongStoreAdmission admission, CancellationToken cancellationToken)
    {
        IReadOnlyList<SeenSession> running = [];
        try
        {
            for (var look = 0; look <= Looks; look++)
            {
                if (look > 0 && (running = await FindRunningAsync(cancellationToken).ConfigureAwait(false)) is []) return false;
                (admission.NeedsMark, admission.LackedMark) = (true, false);
                try
                {
                    await store.ProbeAsync(engine.Silo, cancellationToken).ConfigureAwait(false);
                    return true;
                }
                catch (ActiveActiveException) when (admission.LackedMark)
                {
                    // Looks at the site's silos next.
                }
            }
        }
        finally
        {
            admission.NeedsMark = false;
        }

        throw new StrongStateSetupException(
            $"site {engine.Site} is already running on another store, with the silos {SiteList.Names(running)}. If this is a new site, "
            + "give it a name of its own in Silo:Site; otherwise correct Store:ConnectionString.");
    }

    private async Task<IReadOnlyList<SeenSession>> FindRunningAsync(CancellationToken cancellationToken)
    {
        var listed = await engine.Sites.ListAsync(cancellationToken).ConfigureAwait(false);
        return await engine.Sites.FindRunningAsync(listed.SessionsOf(engine.Site), cancellationToken).ConfigureAwait(false);
    }

    [LoggerMessage(EventId = 40, Level = LogLevel.Warning,
        Message = "site {Site} was removed: it gets no copy of strong state until 'activeactive sites register' is run for it")]
    private static partial void LogRemoved(ILogger logger, SiteId site);

    [LoggerMessage(EventId = 41, Level = LogLevel.Information, Message = "the list of sites could not be checked: {Reason}")]
    private static partial void LogNotChecked(ILogger logger, string reason);
}
