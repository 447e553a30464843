using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>The authority and the cut at the far arbiter. A change of one fails if either has changed since they were read.</summary>
/// <remarks>Every method may throw <see cref="ActiveActiveException"/>.</remarks>
internal sealed class FarRecords(IArbiter far)
{
    /// <summary>Only a far site's arbiter has this key.</summary>
    public const string FirstPart = CutPrefix + "00";

    private const string CutPrefix = "far/cut/";

    public async Task<FarState> ReadAsync(CancellationToken cancellationToken)
    {
        // In this order: no cut is recorded once a promotion has begun.
        var authority = await far.RequireEntryAsync(OwnershipKeys.Authority, cancellationToken).ConfigureAwait(false);
        var parts = (await far.ListAsync(CutPrefix, cancellationToken).ConfigureAwait(false)).RequireEntries();
        return new(Authority.In(authority), parts.Count == 0 ? null : FarCut.Decode([.. parts.SelectMany(part => part.Value.ToArray())]))
        {
            AuthorityAt = authority.Revision, PartsAt = [.. parts.Select(part => part.Revision)],
        };
    }

    /// <exception cref="ConflictException">Another follower or an operator came first.</exception>
    public async Task<FarState> WriteAsync(FarState before, FarCut cut, CancellationToken cancellationToken)
    {
        var parts = cut.Encode().Chunk(ArbiterLimits.MaxValueBytes).ToArray();
        var change = ArbiterTransaction.Empty.Expect(OwnershipKeys.Authority, before.AuthorityAt);
        for (var i = 0; i < Math.Max(parts.Length, before.PartsAt.Count); i++)
            change = i < parts.Length
                ? change.Put(Part(i), before.PartsAt.ElementAtOrDefault(i), parts[i]) : change.Delete(Part(i), before.PartsAt[i]);
        var at = await CommitAsync(change, cancellationToken).ConfigureAwait(false);
        return before with { Cut = cut, PartsAt = [.. parts.Select(_ => at)] };
    }

    /// <exception cref="ConflictException">The follower or another operator came first.</exception>
    public async Task<FarState> WriteAsync(FarState before, Authority authority, CancellationToken cancellationToken)
    {
        var change = ArbiterTransaction.Empty.Put(OwnershipKeys.Authority, before.AuthorityAt, authority.Encode())
            .Expect(Part(0), before.PartsAt.ElementAtOrDefault(0));
        return before with { Authority = authority, AuthorityAt = await CommitAsync(change, cancellationToken).ConfigureAwait(false) };
    }

    /// <summary>Copies an authority to the city's arbiter, unless that has a later one. Does not throw.</summary>
    /// <returns>Whether it is there.</returns>
    public static async Task<bool> TryCopyToAsync(IArbiter city, Authority authority)
    {
        var read = await city.ReadAsync([OwnershipKeys.Authority], CancellationToken.None).ConfigureAwait(false);
        if (!read.IsAvailable) return false;
        if (Authority.In(read.Entries[0]).Generation >= authority.Generation) return true;
        var copy = ArbiterTransaction.Empty.Put(
            OwnershipKeys.Authority, read.Entries[0].Revision, (authority with { IsCopy = true }).Encode());
        return (await city.CommitAsync(copy, CancellationToken.None).ConfigureAwait(false)).Status == ArbiterCommitStatus.Committed;
    }

    private static string Part(int number) => $"{CutPrefix}{number:d2}";

    private async Task<ArbiterRevision> CommitAsync(ArbiterTransaction change, CancellationToken cancellationToken) =>
        await far.CommitAsync(change, cancellationToken).ConfigureAwait(false) is var made && made.RequireKnown()
            ? made.Revision : throw new ConflictException("the far site's records were changed by somebody else: try again.");
}

/// <summary>The far arbiter's records as they were read.</summary>
/// <param name="Authority">Which arbiter decides.</param>
/// <param name="Cut">What the far store has; null before the first follower.</param>
internal sealed record FarState(Authority Authority, FarCut? Cut)
{
    public ArbiterRevision AuthorityAt { get; init; }

    /// <summary>The revisions of the values that the cut is split into.</summary>
    public IReadOnlyList<ArbiterRevision> PartsAt { get; init; } = [];
}
