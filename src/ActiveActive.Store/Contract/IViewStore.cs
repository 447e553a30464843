using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Text;

namespace ActiveActive.Store;

/// <summary>The views in a site's store.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public interface IViewStore : IAsyncDisposable
{
    /// <summary>Whether only queries can see its views, so that each query brings its own up to date.</summary>
    bool IsKeptOnDemand { get; }

    IViewTable Open(ViewDefinition view);
}

/// <summary>One view: its rows, and which states have changed since their row was written.</summary>
/// <remarks>One silo at a time keeps it, in rounds. Every call may throw <see cref="StoreException"/>, as a write does once another round
/// has begun. Queries are thread-safe. Times are by the store's clock.</remarks>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public interface IViewTable
{
    /// <summary>Makes the view if there is none. If it is new or has another shape, every state counts as changed.</summary>
    /// <returns>Null while another silo keeps it.</returns>
    Task<ViewRound?> BeginAsync(CancellationToken cancellationToken);

    /// <summary>How far the store has come with each group of strong state.</summary>
    Task<IReadOnlyList<GroupHead>> ReadHeadsAsync(CancellationToken cancellationToken);

    /// <summary>The next changed states by id, as they are now; none at the end.</summary>
    Task<IReadOnlyList<ChangedState>> ReadChangesAsync(Guid after, CancellationToken cancellationToken);

    /// <exception cref="FormatException">The table rejects one of the rows, and has none of them.</exception>
    Task WriteAsync(ViewRound round, IReadOnlyList<ViewRow> rows, CancellationToken cancellationToken);

    /// <param name="round">The round.</param>
    /// <param name="isWhole">Whether every row has the view's shape now.</param>
    /// <param name="asOf">A time up to which it has every write; null if the round proves none.</param>
    /// <param name="trouble">What holds it back; null for nothing.</param>
    /// <param name="cancellationToken">Gives up.</param>
    Task EndAsync(ViewRound round, bool isWhole, DateTimeOffset? asOf, string? trouble, CancellationToken cancellationToken);

    Task<ViewStanding> ReadStandingAsync(CancellationToken cancellationToken);

    /// <summary>The first matching rows after an id.</summary>
    Task<List<(Guid Id, string Name)>> FindAsync(ViewFilter filter, Guid after, int most, CancellationToken cancellationToken);
}

/// <param name="Name">Needs no quotes in SQL.</param>
/// <param name="Source">The states that it shows.</param>
/// <param name="Shape">A word for each thing that its rows say, such as a member with its type.</param>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ViewDefinition(string Name, ViewSource Source, string[] Shape);

/// <summary>The cells or replicated states whose names have a prefix after so many bytes, then a grain's key, then a suffix.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ViewSource(bool IsStrong, int Skipped, string Prefix, string Suffix)
{
    /// <returns>Null for the name of another state.</returns>
    public string? KeyIn(string name) =>
        Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(name).AsSpan(Skipped)) is var rest
        && rest.StartsWith(Prefix, StringComparison.Ordinal) && rest.AsSpan(Prefix.Length).EndsWith(Suffix, StringComparison.Ordinal)
            ? rest[Prefix.Length..^Suffix.Length] : null;
}

[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ViewRound(string Id, DateTimeOffset BeganAt);

/// <param name="Group">The group.</param>
/// <param name="Life">The store's incarnation.</param>
/// <param name="Shown">Entries up to here are in the rows or the changes; -1 while a copy replaces the cells.</param>
/// <param name="Last">The last entry.</param>
/// <param name="IsLastInDoubt">Whether an earlier holder left that uncommitted, so that it may never be.</param>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record GroupHead(int Group, string Life, long Shown, long Last, bool IsLastInDoubt);

/// <summary>A state as the store has it, which is empty if it is gone. Its id is the first half of its name's SHA-256.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ChangedState(
    Guid Id, string Name, int Group, long Version, ReadOnlyMemory<byte> State, IReadOnlyList<ReadOnlyMemory<byte>> Patches)
{
    /// <summary>Tells this change from a later one.</summary>
    public long Stamp { get; init; }

    /// <summary>Whether a copy is about to replace it, without another change.</summary>
    public bool IsBeingCopied { get; init; }

    /// <summary>Of a replicated state.</summary>
    public (int Schema, long Digest) Form { get; init; }
}

/// <param name="Of">What it was made of.</param>
/// <param name="Key">The grain's, as the application writes it.</param>
/// <param name="Json">Null to have no row.</param>
/// <param name="IsFinal">False if the state is to count as changed still.</param>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ViewRow(ChangedState Of, string Key, string? Json, bool IsFinal);

/// <param name="Now">When it was read.</param>
/// <param name="AsOf">Null until the view has been complete once.</param>
/// <param name="Shape">What all of its rows say.</param>
/// <param name="Trouble">What held its last round back.</param>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ViewStanding(DateTimeOffset Now, DateTimeOffset? AsOf, IReadOnlyCollection<string> Shape, string? Trouble);
