using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;
using ActiveActive.Store;

namespace ActiveActive.Replication;

/// <summary>
/// Stores a partition's retired lives as a log, so that writing and rereading them costs what was added. Once the additions weigh as much
/// as the whole set, the set is appended in ranges and everything before is deleted: the log follows the set's size, not its history.
/// </summary>
/// <remarks>The lives are the union of all parts and of the one value in which format 1 keeps them. A part is deleted only after later
/// parts cover it. So whoever reads on to the end has everything, whatever happens meanwhile.</remarks>
internal sealed class RetiredLivesLog(ITombstoneTable table)
{
    private const int PartIntervals = 2048;

    /// <summary>What a part weighs at least, in intervals. Bounds the number of parts, and so the round trips of a first read.</summary>
    private const int LeastWeight = 256;

    /// <summary>The weight that a log may gain however small the set is.</summary>
    private const int Slack = 32 * LeastWeight;

    private const int PartsAtOnce = 16;

    /// <summary>Reads a partition's retired lives, in either form.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="known">An earlier result, which need not be read again; null for none.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<StoredLives> ReadAsync(int partition, StoredLives? known, CancellationToken cancellationToken)
    {
        var (before, incarnation, last) = (known?.Retired ?? RetiredLives.None, known?.Incarnation, known?.LastPart ?? 0);
        var parts = new List<LifeSet>();
        while (true)
        {
            var page = await table.ReadLivesAsync(partition, last, PartsAtOnce, cancellationToken).ConfigureAwait(false);
            // A store that has lost data numbers other parts as it did the lost ones.
            if ((incarnation ?? page.Incarnation) != page.Incarnation || page.LastPart < last || page.Version < before.Version)
                return await ReadAsync(partition, null, cancellationToken).ConfigureAwait(false);
            parts.AddRange(page.Parts.Select(part => Decode(part)));
            (incarnation, last) = (page.Incarnation, Math.Max(last + PartsAtOnce, page.Trimmed));
            if (last < page.LastPart) continue;
            if (!page.OneValue.IsEmpty) parts.Add(Decode(page.OneValue));
            var lives = before.Lives.Union(LifePages.Join(CollectionsMarshal.AsSpan(parts)));
            return new StoredLives(new RetiredLives(page.Version, lives), incarnation, page.LastPart, page.Weight, page.OneValue);
        }
    }

    /// <summary>Retires lives, unless the store has another incarnation. Only once no silo of an earlier release uses the store.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="incarnation">The store incarnation it must happen under.</param>
    /// <param name="known">What was read last.</param>
    /// <param name="lives">The lives to add.</param>
    /// <param name="areUntold">Whether some grains may remember them without being told.</param>
    /// <param name="cancellationToken">Gives up waiting.</param>
    /// <exception cref="StoreException">The call failed or its outcome is unknown; some may be retired. Safe to retry.</exception>
    public async Task AddAsync(
        int partition, string incarnation, StoredLives known, LifeSet lives, bool areUntold, CancellationToken cancellationToken)
    {
        if (!known.OneValue.IsEmpty || known.Weight > Slack + known.Retired.Lives.Intervals)
            await CompactAsync(partition, known, cancellationToken).ConfigureAwait(false);
        var intervals = known.Retired.Lives.Union(lives).Intervals;
        await AppendAsync(
            LifePages.Of(lives, PartIntervals).Where(part => !known.Retired.Lives.Covers(part)).Select(part => table.AppendLivesAsync(
                partition, incarnation, part.Encode(), new(Math.Max(LeastWeight, part.Intervals), intervals, areUntold),
                cancellationToken))).ConfigureAwait(false);
    }

    private static LifeSet Decode(ReadOnlyMemory<byte> bytes) => LifeSet.Decode(bytes, TombstoneStore.AllLives);

    /// <summary>Runs under the incarnation that was read: under another one, the same numbers name other parts.</summary>
    private async Task CompactAsync(int partition, StoredLives known, CancellationToken cancellationToken)
    {
        var appends = LifePages.Of(known.Retired.Lives, PartIntervals)
            .Select(part => table.AppendLivesAsync(partition, known.Incarnation, part.Encode(), added: null, cancellationToken));
        if (await AppendAsync(appends).ConfigureAwait(false))
            await table.TrimLivesAsync(partition, known, cancellationToken).ConfigureAwait(false);
    }

    /// <param name="appends">Each begins when it is enumerated.</param>
    private static async Task<bool> AppendAsync(IEnumerable<Task<bool>> appends)
    {
        foreach (var portion in appends.Chunk(PartsAtOnce))
            if ((await Task.WhenAll(portion).ConfigureAwait(false)).Contains(false)) return false;
        return true;
    }
}

/// <summary>A partition's retired lives, and how they were stored when they were read.</summary>
/// <param name="Retired">The lives.</param>
/// <param name="Incarnation">The partition's incarnation.</param>
/// <param name="LastPart">The end of the log.</param>
/// <param name="Weight">What was added since the log was last compacted.</param>
/// <param name="OneValue">The lives that are stored in format 1; empty for none.</param>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StoredLives(RetiredLives Retired, string Incarnation, long LastPart, long Weight, ReadOnlyMemory<byte> OneValue);
