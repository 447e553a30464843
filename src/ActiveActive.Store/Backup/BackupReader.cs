using System.Buffers.Binary;
using System.ComponentModel;
using System.IO.Compression;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text.Json;

namespace ActiveActive.Store;

/// <summary>Reads a backup block by block. No data is returned before its checksum is verified.</summary>
/// <remarks>A backup is known to be complete only at its end: read it through once before using it. Not thread-safe.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class BackupReader : IDisposable
{
    private readonly Stream _stream;
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);

    private BackupReader(Stream stream) => _stream = stream;

    /// <summary>The backup's header.</summary>
    public BackupHeader Header { get; private set; } = null!;

    /// <summary>The summary; null until everything was read.</summary>
    public BackupSummary? Summary { get; private set; }

    /// <summary>Opens a backup.</summary>
    /// <param name="stream">The backup; stays open.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="BackupException">It is not a backup, is from a newer version, or is corrupt.</exception>
    public static async Task<BackupReader> OpenAsync(Stream stream, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(stream);
        var reader = new BackupReader(stream);
        try
        {
            var start = new byte[BackupFormat.Magic.Length + 4];
            var length = await stream.ReadAtLeastAsync(start, start.Length, throwOnEndOfStream: false, cancellationToken)
                .ConfigureAwait(false);
            if (length < start.Length || !start.AsSpan().StartsWith(BackupFormat.Magic))
                throw new BackupException("it is no backup: 'activeactive backup' makes them.");
            var version = BinaryPrimitives.ReadInt32LittleEndian(start.AsSpan(BackupFormat.Magic.Length));
            if (version is < BackupFormat.FirstVersion or > BackupFormat.Version)
                throw new BackupException(
                    $"it has format {version}, and this program reads up to format {BackupFormat.Version}: use the version that made it, "
                    + "or a later one.");
            reader._hash.AppendData(BackupFormat.Start(BackupFormat.FirstVersion));
            var (kind, content) = await reader.ReadBlockAsync(cancellationToken).ConfigureAwait(false);
            if (kind != BackupFormat.Header) throw Damaged("it does not begin with its header");
            reader.Header = Parse(content, BackupJson.Default.BackupHeader);
            return reader;
        }
        catch
        {
            reader.Dispose();
            throw;
        }
    }

    /// <summary>Reads all records. Call it only once.</summary>
    /// <exception cref="BackupException">It is corrupt or truncated.</exception>
    public async IAsyncEnumerable<BackupRecord> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        long count = 0;
        while (true)
        {
            var (kind, content) = await ReadBlockAsync(cancellationToken).ConfigureAwait(false);
            if (kind == BackupFormat.End)
            {
                var summary = Parse(content, BackupJson.Default.BackupSummary);
                if (summary.Records.Values.Sum(records => (decimal)records) != count)
                    throw Damaged($"it has {count} records, but declares a different number");
                if (await _stream.ReadAsync(new byte[1], cancellationToken).ConfigureAwait(false) > 0)
                    throw Damaged("something follows its end");
                Summary = summary;
                yield break;
            }

            if (kind == BackupFormat.VersionTwo && content.IsEmpty) continue;
            if (kind != BackupFormat.Records) throw Damaged($"it has a block of kind {kind}");
            foreach (var record in BackupFormat.Read(content))
            {
                count++;
                yield return record;
            }
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _hash.Dispose();

    private async Task<(byte Kind, ReadOnlyMemory<byte> Content)> ReadBlockAsync(CancellationToken cancellationToken)
    {
        var head = await TakeAsync(BackupFormat.BlockHead, cancellationToken).ConfigureAwait(false);
        var (stored, length) =
            (BinaryPrimitives.ReadInt32LittleEndian(head.AsSpan(1)), BinaryPrimitives.ReadInt32LittleEndian(head.AsSpan(5)));
        if (stored < 0 || stored > length || length > BackupFormat.MaxBlockBytes) throw Damaged("a block has an invalid length");
        var content = await TakeAsync(stored, cancellationToken).ConfigureAwait(false);
        var expected = _hash.GetCurrentHash();
        if (!(await TakeAsync(expected.Length, cancellationToken).ConfigureAwait(false)).AsSpan().SequenceEqual(expected))
            throw Damaged("a checksum does not match");
        if (stored == length) return (head[0], content);
        var unpacked = new byte[length];
        return BrotliDecoder.TryDecompress(content, unpacked, out var written) && written == length
            ? (head[0], unpacked) : throw Damaged("a block cannot be unpacked");
    }

    private async Task<byte[]> TakeAsync(int length, CancellationToken cancellationToken)
    {
        // Checked first, so that no memory is allocated for bytes that are not there.
        if (_stream.CanSeek && _stream.Length - _stream.Position < length) throw CutOff();
        var bytes = new byte[length];
        if (await _stream.ReadAtLeastAsync(bytes, length, throwOnEndOfStream: false, cancellationToken).ConfigureAwait(false) < length)
            throw CutOff();
        _hash.AppendData(bytes);
        return bytes;
    }

    private static T Parse<T>(ReadOnlyMemory<byte> json, System.Text.Json.Serialization.Metadata.JsonTypeInfo<T> type) where T : class
    {
        try
        {
            return JsonSerializer.Deserialize(json.Span, type) ?? throw Damaged("a part of it is empty");
        }
        catch (JsonException error)
        {
            throw Damaged(error.Message);
        }
    }

    private static BackupException CutOff() => new("it is cut off: its end is missing. Use another backup.");

    private static BackupException Damaged(string how) => new($"it is damaged: {how}. Use another backup.");
}
