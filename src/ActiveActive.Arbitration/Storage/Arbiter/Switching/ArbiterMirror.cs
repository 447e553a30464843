using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>
/// Gives the arbiter that does not decide what it would need to: groups, the stores' identities and layouts, the list of sites, and what
/// gateways have agreed on.
/// </summary>
internal static class ArbiterMirror
{
    private static readonly string[] Prefixes = [OwnershipKeys.Root, "stores/", AgreedKeys.Root, DataNotes.Root];

    /// <summary>Stands for all sessions of a site, which stays on the list through it.</summary>
    private static readonly byte[] Ended = OwnershipRecords.Encode(new SessionRecord("", 0, IsTombstone: true) { TakesFormatTwo = true });

    /// <param name="from">The arbiter that decides, or did last.</param>
    /// <param name="to">The other.</param>
    /// <param name="authorityAt">The revision of the authority there. Nothing is written once that has changed.</param>
    /// <param name="withGroups">False leaves the groups as they are.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    /// <exception cref="ActiveActiveException">It is not complete; safe to repeat.</exception>
    public static async Task CopyAsync(
        IArbiter from, IArbiter to, ArbiterRevision authorityAt, bool withGroups, CancellationToken cancellationToken)
    {
        foreach (var prefix in Prefixes)
        {
            var wanted = (await from.ListAsync(prefix, cancellationToken).ConfigureAwait(false)).RequireEntries().Where(IsMirrored)
                .Select(entry => OwnershipKeys.TryParseSession(entry.Key, out var site, out _)
                    ? entry with { Key = OwnershipKeys.Session(site, "-"), Value = Ended } : entry)
                .DistinctBy(entry => entry.Key).ToDictionary(entry => entry.Key, entry => entry.Value);
            // An arbiter that has lost its data must not wipe the other.
            if (wanted.Count == 0) continue;
            var found = (await to.ListAsync(prefix, cancellationToken).ConfigureAwait(false)).RequireEntries().Where(IsMirrored)
                .ToDictionary(entry => entry.Key);
            var differing = wanted.Keys.Union(found.Keys).Order(StringComparer.Ordinal).Where(key =>
                !wanted.TryGetValue(key, out var value) || !found.TryGetValue(key, out var entry)
                    || !value.Span.SequenceEqual(entry.Value.Span));
            foreach (var keys in differing.Chunk(ArbiterLimits.MaxKeys - 1))
            {
                var change = keys.Aggregate(ArbiterTransaction.Empty.Expect(OwnershipKeys.Authority, authorityAt), (all, key) =>
                    wanted.TryGetValue(key, out var value)
                        ? all.Put(key, found.GetValueOrDefault(key)?.Revision ?? default, value) : all.Delete(key, found[key].Revision));
                if (!(await to.CommitAsync(change, cancellationToken).ConfigureAwait(false)).RequireKnown())
                    throw new ConflictException("an arbiter was changed while records were copied to it: try again.");
            }
        }

        bool IsMirrored(ArbiterEntry entry) => entry.Key != OwnershipKeys.Authority
            && !entry.Key.StartsWith(OwnershipKeys.Followers, StringComparison.Ordinal)
            && (withGroups || !OwnershipKeys.TryParseGroup(entry.Key, out _));
    }
}
