using Orleans;
using Orleans.Concurrency;

namespace ActiveActive;

/// <summary>
/// The conflict ledger of one site, for gateways and operators. Answered by whichever silo the call reaches, for the whole site. Key 0.
/// </summary>
/// <remarks>A site without replicated state throws <see cref="SiteUnavailableException"/>.</remarks>
[Alias("aa.IConflictGrain")]
public interface IConflictGrain : IGrainWithIntegerKey
{
    /// <summary>A page of the conflicts on record, newest first.</summary>
    /// <exception cref="InvalidRequestException"><see cref="ConflictQuery.After"/> is not a valid cursor, or
    /// <see cref="ConflictQuery.Most"/> is out of range.</exception>
    [AlwaysInterleave, Alias("List")]
    Task<ConflictPage> ListAsync(ConflictQuery query);

    /// <summary>Reapplies a discarded value as a new write that replaces the current one. Idempotent while that value is shown.</summary>
    /// <param name="grain">The grain, <c>type/key</c>.</param>
    /// <param name="state">Name of the state within the grain.</param>
    /// <param name="id">The conflict.</param>
    /// <exception cref="ActiveActiveException">The store or the grain did not answer; its outcome says what is known.</exception>
    [AlwaysInterleave, Alias("Replay")]
    Task<ConflictReplayFate> ReplayAsync(string grain, string state, string id);
}

/// <summary>Which conflicts to list.</summary>
/// <param name="Grain">Of this grain only, <c>type/key</c>; empty for any.</param>
/// <param name="Type">Of grains of this type only; empty for any.</param>
/// <param name="Since">Recorded then or later; null for any.</param>
/// <param name="Until">Recorded then or earlier; null for any.</param>
/// <param name="After"><see cref="ConflictPage.Next"/> of the page before; empty for the first page.</param>
/// <param name="Most">Maximum page size; 1 to <see cref="ConflictPage.MaxConflicts"/>.</param>
[GenerateSerializer, Immutable, Alias("aa.ConflictQuery")]
public sealed record ConflictQuery(
    [property: Id(0)] string Grain = "", [property: Id(1)] string Type = "", [property: Id(2)] DateTimeOffset? Since = null,
    [property: Id(3)] DateTimeOffset? Until = null,
    [property: Id(4)] string After = "", [property: Id(5)] int Most = ConflictPage.MaxConflicts);

/// <summary>A page of a site's conflicts, newest first.</summary>
/// <param name="Items">The conflicts. May be fewer than requested, or none, even if more exist: a page scans a bounded number of
/// records.</param>
/// <param name="Next">Where the next page begins; null when this is the last.</param>
/// <param name="Until">Every conflict recorded later than this is on this page or one before; irrelevant when it is the last.</param>
[GenerateSerializer, Immutable, Alias("aa.ConflictPage")]
public sealed record ConflictPage(
    [property: Id(0)] IReadOnlyList<ConflictEntry> Items, [property: Id(1)] string? Next, [property: Id(2)] DateTimeOffset Until)
{
    /// <summary>Maximum page size.</summary>
    public const int MaxConflicts = 100;
}
