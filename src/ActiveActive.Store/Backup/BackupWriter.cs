using System.Buffers;
using System.Buffers.Binary;
using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text.Json;

namespace ActiveActive.Store;

/// <summary>Writes a backup block by block, so memory use does not grow with its size. Not thread-safe.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class BackupWriter : IDisposable, IRecordWriter
{
    private const int Quality = 1;
    private const int Window = 22;

    private readonly Stream _stream;
    private readonly bool _compresses;
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly ArrayBufferWriter<byte> _block = new(BackupFormat.BlockBytes);
    private readonly SortedDictionary<BackupPart, long> _records = [];

    private BackupWriter(Stream stream, BackupHeader header, bool compresses) =>
        (_stream, Header, _compresses) = (stream, header, compresses);

    internal BackupHeader Header { get; }

    /// <summary>Records written so far.</summary>
    public long Count { get; private set; }

    /// <summary>Bytes written so far.</summary>
    public long Bytes { get; private set; }

    /// <summary>Whether records of version 2 may be added.</summary>
    internal bool IsVersionTwo { get; private set; }

    /// <summary>See <see cref="BackupSummary.Skipped"/>.</summary>
    internal int Skipped { get; set; }

    /// <summary>See <see cref="BackupSummary.IsTorn"/>.</summary>
    internal bool IsTorn { get; set; }

    /// <summary>Begins a backup.</summary>
    /// <param name="stream">Where it goes; stays open.</param>
    /// <param name="header">The backup's header.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public static Task<BackupWriter> CreateAsync(Stream stream, BackupHeader header, CancellationToken cancellationToken = default) =>
        CreateAsync(stream, header, compresses: true, cancellationToken);

    /// <summary>Compression can be off for the captured sample, which must not depend on the Brotli version.</summary>
    internal static async Task<BackupWriter> CreateAsync(
        Stream stream, BackupHeader header, bool compresses, CancellationToken cancellationToken)
    {
        var writer = new BackupWriter(stream, header, compresses);
        var start = BackupFormat.Start(header is { Affinity: not null } ? BackupFormat.Version : BackupFormat.FirstVersion);
        writer._hash.AppendData(BackupFormat.Start(BackupFormat.FirstVersion));
        writer.Bytes = start.Length;
        await stream.WriteAsync(start, cancellationToken).ConfigureAwait(false);
        await writer.WriteBlockAsync(
            BackupFormat.Header, JsonSerializer.SerializeToUtf8Bytes(header, BackupJson.Default.BackupHeader), cancellationToken)
            .ConfigureAwait(false);
        return writer;
    }

    /// <summary>Adds a record.</summary>
    public async ValueTask WriteAsync(BackupRecord record, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(record);
        BackupFormat.Write(_block, record);
        _records[record.Part] = _records.GetValueOrDefault(record.Part) + 1;
        Count++;
        if (_block.WrittenCount >= BackupFormat.BlockBytes) await FlushAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Makes earlier releases refuse the file: by its version, or by an unknown block if the stream cannot seek.</summary>
    internal async ValueTask RequireVersionTwoAsync(CancellationToken cancellationToken)
    {
        if (IsVersionTwo) return;
        IsVersionTwo = true;
        await FlushAsync(cancellationToken).ConfigureAwait(false);
        await WriteBlockAsync(BackupFormat.VersionTwo, default, cancellationToken).ConfigureAwait(false);
        if (!_stream.CanSeek || Header.Affinity is not null) return;
        var end = _stream.Position;
        _stream.Position = end - Bytes;
        await _stream.WriteAsync(BackupFormat.Start(BackupFormat.SecondVersion), cancellationToken).ConfigureAwait(false);
        _stream.Position = end;
    }

    /// <inheritdoc/>
    async ValueTask IRecordWriter.RequireVersionTwoAsync(CancellationToken cancellationToken) =>
        await RequireVersionTwoAsync(cancellationToken).ConfigureAwait(false);

    /// <summary>Completes the backup; without this it is rejected as truncated.</summary>
    /// <param name="endedAt">When its last data was read.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task<BackupSummary> CompleteAsync(DateTimeOffset endedAt, CancellationToken cancellationToken = default)
    {
        await FlushAsync(cancellationToken).ConfigureAwait(false);
        var summary = new BackupSummary { EndedAt = endedAt, Records = _records, Skipped = Skipped > 0 ? Skipped : null, IsTorn = IsTorn };
        await WriteBlockAsync(
            BackupFormat.End, JsonSerializer.SerializeToUtf8Bytes(summary, BackupJson.Default.BackupSummary), cancellationToken)
            .ConfigureAwait(false);
        await _stream.FlushAsync(cancellationToken).ConfigureAwait(false);
        return summary;
    }

    /// <inheritdoc/>
    public void Dispose() => _hash.Dispose();

    private async ValueTask FlushAsync(CancellationToken cancellationToken)
    {
        if (_block.WrittenCount == 0) return;
        await WriteBlockAsync(BackupFormat.Records, _block.WrittenMemory, cancellationToken).ConfigureAwait(false);
        _block.ResetWrittenCount();
    }

    private async Task WriteBlockAsync(byte kind, ReadOnlyMemory<byte> content, CancellationToken cancellationToken)
    {
        if (content.Length > BackupFormat.MaxBlockBytes)
            throw new InvalidOperationException($"a record of {content.Length} bytes is larger than any state may be.");
        var packed = ArrayPool<byte>.Shared.Rent(_compresses ? BrotliEncoder.GetMaxCompressedLength(content.Length) : 1);
        try
        {
            var stored = _compresses && BrotliEncoder.TryCompress(content.Span, packed, out var length, Quality, Window)
                && length < content.Length ? packed.AsMemory(0, length) : content;
            var head = new byte[BackupFormat.BlockHead];
            head[0] = kind;
            BinaryPrimitives.WriteInt32LittleEndian(head.AsSpan(1), stored.Length);
            BinaryPrimitives.WriteInt32LittleEndian(head.AsSpan(5), content.Length);
            await AppendAsync(head, cancellationToken).ConfigureAwait(false);
            await AppendAsync(stored, cancellationToken).ConfigureAwait(false);
            await AppendAsync(_hash.GetCurrentHash(), cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(packed);
        }
    }

    private async Task AppendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken)
    {
        _hash.AppendData(bytes.Span);
        Bytes += bytes.Length;
        await _stream.WriteAsync(bytes, cancellationToken).ConfigureAwait(false);
    }
}

/// <summary>Takes the records that are read from a store.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public interface IRecordWriter
{
    ValueTask WriteAsync(BackupRecord record, CancellationToken cancellationToken);

    /// <summary>What follows is not for the releases that know only version 1.</summary>
    ValueTask RequireVersionTwoAsync(CancellationToken cancellationToken);
}
