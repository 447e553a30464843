using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>
/// Creates the groups of a new installation, each once, empty and with every site's store in sync. Silos never do this on their own: one
/// that mistook an arbiter with lost data for a new installation would give groups to stores that have lost theirs.
/// </summary>
/// <param name="arbiter">Keeps the records.</param>
/// <param name="stores">Every site's store: creates the groups' empty logs and returns the store's incarnation, or null if a log has been
/// written to.</param>
/// <param name="preferredSites">Preferred sites, assigned round-robin; null for all sites.</param>
public sealed class GroupCreation(
    IArbiter arbiter,
    IReadOnlyDictionary<SiteId, Func<IReadOnlyList<GroupId>, CancellationToken, Task<string?>>> stores,
    IReadOnlyList<SiteId>? preferredSites = null)
{
    /// <summary>Groups per transaction.</summary>
    private const int Portion = 32;

    private const int Attempts = 20;

    private readonly IReadOnlyList<SiteId> _preferred = preferredSites ?? [.. stores.Keys];

    /// <summary>Creates the missing groups. Idempotent: once all exist, it changes nothing.</summary>
    /// <param name="count">Number of groups: fixed for the life of the data.</param>
    /// <param name="cancellationToken">Cancels it; a rerun resumes from there.</param>
    /// <returns>How many this call created.</returns>
    /// <exception cref="ConflictException">The group count differs, or a store is not empty.</exception>
    /// <exception cref="ArbiterUnreachableException">The arbiter does not answer.</exception>
    /// <exception cref="OutcomeUnknownException">The outcome is unknown.</exception>
    /// <exception cref="ActiveActiveException">A store does not answer.</exception>
    public async Task<int> RunAsync(int count, CancellationToken cancellationToken)
    {
        var present = await PresentAsync(cancellationToken).ConfigureAwait(false);
        // The highest groups are created first, so even an unfinished creation reveals the count.
        if (present.Count > 0 && present.Max(g => g.Value) + 1 is var existing && existing != count)
            throw new ConflictException($"there are {existing} groups, not {count}: their number is fixed for the life of the data.");
        foreach (var portion in Enumerable.Range(0, count).Select(g => new GroupId(g)).Reverse().Chunk(Portion))
            await CreateAsync(portion, cancellationToken).ConfigureAwait(false);
        return count - present.Count;
    }

    private async Task CreateAsync(GroupId[] groups, CancellationToken cancellationToken)
    {
        for (var attempt = 0; attempt < Attempts; attempt++)
        {
            var present = await PresentAsync(cancellationToken).ConfigureAwait(false);
            GroupId[] absent = [.. groups.Where(g => !present.Contains(g))];
            if (absent.Length == 0) return;
            // Group by group, since a site may have them in different stores.
            var creation = ArbiterTransaction.Empty;
            foreach (var group in absent)
                creation = OwnershipOperations.Add(
                    creation, group, await PrepareAsync(group, cancellationToken).ConfigureAwait(false),
                    _preferred[group.Value % _preferred.Count]);

            // The next round checks the result: somebody else may have been faster, or the answer may be lost. Nothing is created twice.
            await arbiter.CommitAsync(creation, cancellationToken).ConfigureAwait(false);
        }

        throw new OutcomeUnknownException($"the groups could not be created in {Attempts} attempts. It is safe to retry.");
    }

    private Task<InSyncMember[]> PrepareAsync(GroupId group, CancellationToken cancellationToken) => Task.WhenAll(stores.Select(
        async store => new InSyncMember(store.Key, await store.Value([group], cancellationToken).ConfigureAwait(false)
            ?? throw new ConflictException(
                $"the store of site {store.Key} has strong state of groups the arbiter does not know. That is an arbiter that lost its "
                + "memory, not a new installation: restore the arbiter's data and run 'activeactive repair-arbiter'."))));

    private async Task<HashSet<GroupId>> PresentAsync(CancellationToken cancellationToken)
    {
        var listed = (await arbiter.ListAsync(OwnershipKeys.Root, cancellationToken).ConfigureAwait(false)).RequireEntries();
        return [.. listed.Where(e => OwnershipKeys.TryParseGroup(e.Key, out _))
            .Select(e => OwnershipKeys.TryParseGroup(e.Key, out var group) ? group : default)];
    }
}
