using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;
using ActiveActive.Protocol.Replication;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Concurrency;

namespace ActiveActive.Replication;

/// <summary>
/// A site's stored conflicts: lists them and replays discarded values. The records themselves are written with their merges.
/// </summary>
internal sealed class ConflictLedger(StoreConnection connection, GrainMerger merger, TimeProvider time)
{
    /// <summary>Marks read per partition when a filter may drop most of them.</summary>
    private const int FilteredPortion = 512;

    /// <summary>Lists a page.</summary>
    /// <exception cref="InvalidRequestException">The query is not legal.</exception>
    public async Task<ConflictPage> ListAsync(ConflictQuery query)
    {
        ArgumentNullException.ThrowIfNull(query);
        if (query.Most is < 1 or > ConflictPage.MaxConflicts)
            throw new InvalidRequestException("most", $"{query.Most} is out of range: 1 to {ConflictPage.MaxConflicts}.");
        ConflictMark? after = query.After.Length == 0 ? null
            : ConflictMark.TryParse(query.After, out var place)
            ? place : throw new InvalidRequestException("after", "this is not a valid page cursor.");
        IEnumerable<int> partitions = query.Grain.Length > 0
            ? [connection.Keys.PartitionFor(query.Grain)] : Enumerable.Range(0, connection.Keys.Count);
        var portion = query.Grain.Length + query.Type.Length > 0 ? FilteredPortion : query.Most;
        var portions = await Task.WhenAll(
            partitions.Select(p => connection.Store.Conflicts.ListAsync(p, after, query.Since, query.Until, portion)));
        var (chosen, next) = ConflictSelection.Choose(portions, IsWanted, query.Most);
        var replays = await connection.Store.Conflicts.ReadReplaysAsync();
        var entries = await Task.WhenAll(chosen.Select(mark => ReadAsync(mark, replays)));
        return new ConflictPage(
            [.. entries.OfType<ConflictEntry>()], next?.ToString(), DateTimeOffset.FromUnixTimeMilliseconds(next?.At ?? 0));

        bool IsWanted(ConflictMark mark) =>
            ConflictMarks.TryParse(mark.Name, out _, out var key)
            && (query.Type.Length == 0 || GrainTypes.OfStoreKey(key) == query.Type)
            && (query.Grain.Length == 0 || (connection.Keys.TryParse(key, out var grain, out _) && grain == query.Grain));
    }

    /// <summary>Writes a discarded value again.</summary>
    /// <exception cref="ActiveActiveException">The store or the grain did not answer.</exception>
    public async Task<ConflictReplayFate> ReplayAsync(string grain, string state, string id)
    {
        var record = await connection.Store.Conflicts.FindAsync(connection.Keys.Grain(grain, state).ToString(), id);
        if (record is null) return ConflictReplayFate.NotFound;
        if (record.Replay is not { } replay) return ConflictReplayFate.NotReplayable;
        var reached = merger.Reach(grain) ?? throw new NotFoundException($"there is no grain {grain}.");
        if (!await reached.Restore(state, new EncodedDelta(record.Schema, replay))) return ConflictReplayFate.AlreadyShown;
        // The write stands even if the note fails.
        await connection.Store.Conflicts.NoteReplayAsync(NameOf(grain, state, id), time.GetUtcNow())
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        return ConflictReplayFate.Replayed;
    }

    private static string NameOf(string grain, string state, string id) => $"{id}/{state}/{grain}";

    /// <summary>The index may name a record that was never written.</summary>
    private async Task<ConflictEntry?> ReadAsync(ConflictMark mark, IReadOnlyDictionary<string, DateTimeOffset> replays)
    {
        if (!ConflictMarks.TryParse(mark.Name, out var slot, out var key) || !connection.Keys.TryParse(key, out var grain, out var state)
            || await connection.Store.Conflicts.ReadAsync(key, slot) is not { } record)
            return null;
        return new ConflictEntry
        {
            Id = record.Id, Grain = grain, State = state, Path = record.Path, At = record.At, Rule = record.Rule, Kept = record.Kept,
            Discarded = record.Discarded,
            IsReplayable = record.Replay is not null, Place = mark.ToString(),
            ReplayedAt = replays.TryGetValue(NameOf(grain, state, record.Id), out var at) ? at : null,
        };
    }
}

/// <summary>An entry in a partition's conflict index, and a cursor in the listing of all conflicts.</summary>
/// <param name="At">When it was recorded, in ms of Unix time.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Name">Slot and grain, as <see cref="ConflictMarks.NameOf"/> writes them.</param>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ConflictMark(long At, int Partition, string Name) : IComparable<ConflictMark>
{
    /// <summary>Newest first; ties by partition, then in the store's reverse sorted-set order.</summary>
    public int CompareTo(ConflictMark other)
    {
        var order = other.At.CompareTo(At);
        if (order == 0) order = Partition.CompareTo(other.Partition);
        return order != 0 ? order : Encoding.UTF8.GetBytes(other.Name).AsSpan().SequenceCompareTo(Encoding.UTF8.GetBytes(Name));
    }

    /// <summary>The cursor as text.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{At}:{Partition}:{Name}");

    /// <summary>Parses a cursor; false for any other text.</summary>
    public static bool TryParse(string text, out ConflictMark mark)
    {
        mark = default;
        if (text.Split(':', 3) is not [var at, var partition, var name]
            || !long.TryParse(at, NumberStyles.None, CultureInfo.InvariantCulture, out var time)
            || !int.TryParse(partition, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            || number >= ReplicatedKeys.MostPartitions)
            return false;
        mark = new ConflictMark(time, number, name);
        return true;
    }
}

/// <summary>Merges the newest conflicts of several partitions into one sorted list. Pure.</summary>
internal static class ConflictSelection
{
    /// <summary>Picks the newest matching conflicts.</summary>
    /// <param name="portions">What was read of each partition's index, newest first, and whether that was all.</param>
    /// <param name="isWanted">The filter.</param>
    /// <param name="most">Maximum to pick; at least 1.</param>
    /// <returns>The picked marks in order, and the cursor up to which all were examined; null if none are left.</returns>
    public static (IReadOnlyList<ConflictMark> Chosen, ConflictMark? Next) Choose(
        IReadOnlyCollection<(IReadOnlyList<ConflictMark> Marks, bool IsAll)> portions, Func<ConflictMark, bool> isWanted, int most)
    {
        // Nothing is known of a partition beyond the last mark read, so the list must stop at the first such end.
        ConflictMark? end = null;
        foreach (var (marks, isAll) in portions)
            if (!isAll && (end is not { } first || marks[^1].CompareTo(first) < 0)) end = marks[^1];
        var known = portions.SelectMany(p => p.Marks).Where(mark => end is not { } last || mark.CompareTo(last) <= 0).Order().ToArray();
        var chosen = new List<ConflictMark>();
        foreach (var mark in known)
        {
            if (!isWanted(mark)) continue;
            chosen.Add(mark);
            if (chosen.Count == most) return (chosen, end is null && mark == known[^1] ? null : mark);
        }

        return (chosen, end);
    }
}

/// <inheritdoc cref="IConflictGrain"/>
[StatelessWorker(1), GrainType("aa.conflicts")]
internal sealed class ConflictGrain(IServiceProvider services) : Grain, IConflictGrain, IIncomingGrainCallFilter
{
    /// <summary>Not a constructor parameter: every silo with this library knows the class, even if it does not use it.</summary>
    private readonly ConflictLedger? _ledger = services.GetService<ConflictLedger>();

    private ConflictLedger Ledger => _ledger ?? throw new SiteUnavailableException("this site runs without replicated state.");

    Task IIncomingGrainCallFilter.Invoke(IIncomingGrainCallContext context) => ToldFailures.TellOperatorAsync(context.Invoke());

    public Task<ConflictPage> ListAsync(ConflictQuery query) => Ledger.ListAsync(query);

    public Task<ConflictReplayFate> ReplayAsync(string grain, string state, string id) => Ledger.ReplayAsync(grain, state, id);
}
