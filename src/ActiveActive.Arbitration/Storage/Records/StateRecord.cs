using System.Buffers.Binary;
using System.Globalization;
using System.IO.Hashing;
using System.Security.Cryptography;

namespace ActiveActive.Arbitration;

/// <summary>A committed strong state, as a storage provider sees it.</summary>
/// <param name="Index">The log index of its last write.</param>
/// <param name="Bytes">Its stored form; empty if it was never written, or was deleted.</param>
[GenerateSerializer, Immutable, Alias("aa.StateRecord")]
internal sealed record StateRecord([property: Id(0)] long Index, [property: Id(1)] ReadOnlyMemory<byte> Bytes)
{
    /// <summary>The ETag that matches any record, as with Orleans' memory and Azure providers.</summary>
    public const string AnyETag = "*";

    /// <summary>Making one takes longer than hashing a small state.</summary>
    [ThreadStatic]
    private static IncrementalHash? _hash;

    /// <summary>Null if there is no state.</summary>
    public string? ETag => StorageForms.HasState(Bytes.Span) ? ETagOf(Index, Bytes.Span) : null;

    /// <summary>The index, which is the same at every owner, and a digest: after a forced takeover an index may be used again.</summary>
    public static string ETagOf(long index, ReadOnlySpan<byte> bytes)
    {
        Span<byte> digest = stackalloc byte[SHA256.HashSizeInBytes];
        (_hash ??= IncrementalHash.CreateHash(HashAlgorithmName.SHA256)).AppendData(bytes);
        _hash.GetHashAndReset(digest);
        var first = BinaryPrimitives.ReadUInt32BigEndian(digest);
        return string.Create(CultureInfo.InvariantCulture, stackalloc char[32], $"{index}-{first:x8}");
    }

    /// <summary>The part of an ETag that stands for the bytes; empty if there is no state.</summary>
    public static string DigestIn(string? eTag) => eTag?.Split('-')[^1] ?? "";

    public static ulong DigestOf(ReadOnlyMemory<byte> bytes) => XxHash3.HashToUInt64(bytes.Span);

    /// <summary>A grain's key may contain the separator, so the state's name must not.</summary>
    public static string CellOf(GrainId grain, string state) => $"{grain}{SuffixOf(state)}";

    /// <inheritdoc cref="CellOf"/>
    public static string SuffixOf(string state) =>
        $"|{state.Replace("%", "%25", StringComparison.Ordinal).Replace("|", "%7C", StringComparison.Ordinal)}";

    /// <returns>False for a cell of the group itself.</returns>
    public static bool TryParseCell(string cell, out GrainId grain, out string state)
    {
        var end = cell.LastIndexOf('|');
        (grain, state) = (default, Uri.UnescapeDataString(cell[(end + 1)..]));
        return end > 0 && GrainId.TryParse(cell[..end], null, out grain);
    }
}

/// <summary>Reads and writes the strong states of one group, by the names of their cells.</summary>
internal interface IStateRecords
{
    Task<StateRecord> ReadAsync(string cell);

    /// <summary>Commits a stored form; an empty one deletes the state.</summary>
    /// <returns>The new ETag.</returns>
    /// <exception cref="Orleans.Storage.InconsistentStateException">The state has another ETag.</exception>
    Task<string?> WriteAsync(string cell, byte[] bytes, string? eTag);

    /// <summary>Commits a stored form unless there is one.</summary>
    /// <returns>The one that there is now.</returns>
    Task<StateRecord> SeedAsync(string cell, byte[] bytes);
}
