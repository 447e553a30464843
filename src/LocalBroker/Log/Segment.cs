using System.Globalization;
using Microsoft.Win32.SafeHandles;

namespace ActiveActive.LocalBroker.Log;

/// <summary>
/// One file of a partition's log: batches back to back, named by the first offset. Its index is in memory and rebuilt from the file at
/// start. Used under the partition's lock, except for <see cref="Read"/> and <see cref="FlushToDisk"/>: bytes once written never change.
/// </summary>
internal sealed class Segment : IDisposable
{
    private readonly record struct Entry(long NextOffset, long End, long Timestamp);

    private static readonly Comparer<Entry> ByOffset = Comparer<Entry>.Create((left, right) => left.NextOffset.CompareTo(right.NextOffset));

    private readonly string _path;
    private readonly SafeFileHandle _file;
    private readonly List<Entry> _batches = [];

    /// <summary>Opens or creates a segment; <see cref="Recover"/> then reads what it holds.</summary>
    public Segment(string path, DateTimeOffset lastAppend)
    {
        (_path, LastAppend) = (path, lastAppend);
        BaseOffset = long.Parse(Path.GetFileNameWithoutExtension(path), CultureInfo.InvariantCulture);
        _file = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.Read | FileShare.Delete);
    }

    public long BaseOffset { get; }

    public long NextOffset => _batches.Count == 0 ? BaseOffset : _batches[^1].NextOffset;

    public long Bytes => _batches.Count == 0 ? 0 : _batches[^1].End;

    /// <summary>When this broker last appended: retention counts from here, since producer timestamps can be anything.</summary>
    public DateTimeOffset LastAppend { get; private set; }

    public static string FileName(long baseOffset) => $"{baseOffset:D20}.log";

    /// <summary>
    /// Reads a segment back, verifying every checksum and that offsets are contiguous. Anything after the last good batch is truncated if
    /// <paramref name="isLast"/> (a torn write), and an error otherwise: a sealed segment was complete.
    /// </summary>
    /// <returns>Bytes cut off.</returns>
    /// <exception cref="InvalidDataException">A sealed segment is damaged.</exception>
    public long Recover(bool isLast, Action<RecordBatch> onBatch)
    {
        using var stream = new FileStream(_path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite, 1 << 20);
        var buffer = new byte[RecordBatch.HeaderBytes];
        while (TryReadNext(stream, ref buffer) is { } batch)
        {
            Index(batch);
            onBatch(batch);
        }

        var torn = stream.Length - Bytes;
        if (torn > 0 && !isLast)
            throw new InvalidDataException(
                $"{_path} is damaged at byte {Bytes} of {stream.Length}, and it is not the last segment: messages that "
                + $"were acknowledged are lost. " +
                "Restore the data folder from a copy, or delete it to start an empty log (consumers then see another cluster id).");
        if (torn > 0)
            RandomAccess.SetLength(_file, Bytes);
        return torn;
    }

    /// <summary>Appends a batch that already has its offset. After an error the file is unchanged, or the error is fatal.</summary>
    public void Append(in RecordBatch batch, ReadOnlySpan<byte> bytes, DateTimeOffset now)
    {
        try
        {
            RandomAccess.Write(_file, bytes, Bytes);
        }
        catch (IOException)
        {
            // A half-written batch must not remain past the end: after a later, shorter one, its tail would be mistaken for data.
            RandomAccess.SetLength(_file, Bytes);
            throw;
        }

        LastAppend = now;
        Index(batch);
    }

    /// <summary>
    /// Finds whole batches, from the one containing <paramref name="offset"/> to below <paramref name="limitOffset"/>: at most
    /// <paramref name="maxBytes"/>, but always the first batch, or a larger one would block readers.
    /// </summary>
    public (long Position, int Bytes) Locate(long offset, long limitOffset, int maxBytes)
    {
        var found = _batches.BinarySearch(new Entry(offset + 1, 0, 0), ByOffset);
        var next = found < 0 ? ~found : found;
        var start = next == 0 ? 0 : _batches[next - 1].End;
        var end = start;
        for (; next < _batches.Count && _batches[next].NextOffset <= limitOffset; next++)
        {
            if (end > start && _batches[next].End - start > maxBytes)
                break;
            end = _batches[next].End;
        }

        return (start, (int)(end - start));
    }

    /// <summary>The first batch that may hold a record stamped at or after the given time.</summary>
    public (long Offset, long Timestamp)? Find(long timestamp)
    {
        var found = _batches.FindIndex(batch => batch.Timestamp >= timestamp);
        return found < 0 ? null : (found == 0 ? BaseOffset : _batches[found - 1].NextOffset, _batches[found].Timestamp);
    }

    public void Read(long position, Span<byte> bytes)
    {
        while (bytes.Length > 0)
        {
            var count = RandomAccess.Read(_file, bytes, position);
            if (count == 0)
                throw new EndOfStreamException($"{_path} ends at byte {position}, and {bytes.Length} more were written");
            position += count;
            bytes = bytes[count..];
        }
    }

    public void FlushToDisk() => RandomAccess.FlushToDisk(_file);

    /// <summary>No more appends: stamps the file with the time of its last one, from which retention counts after a restart.</summary>
    public void Seal() => File.SetLastWriteTimeUtc(_file, LastAppend.UtcDateTime);

    /// <summary>Deletes the file. Its handle stays open for current readers, and closes once the segment is unreferenced.</summary>
    public void Delete() => File.Delete(_path);

    public void Dispose() => _file.Dispose();

    private void Index(in RecordBatch batch) => _batches.Add(new Entry(batch.NextOffset, Bytes + batch.TotalBytes, batch.MaxTimestamp));

    private RecordBatch? TryReadNext(FileStream stream, ref byte[] buffer)
    {
        if (stream.ReadAtLeast(
            buffer.AsSpan(0, RecordBatch.HeaderBytes), RecordBatch.HeaderBytes, throwOnEndOfStream: false) < RecordBatch.HeaderBytes)
            return null;
        if (RecordBatch.TryRead(buffer) is not { } batch || batch.BaseOffset != NextOffset || batch.TotalBytes > stream.Length - Bytes)
            return null;
        if (buffer.Length < batch.TotalBytes)
            Array.Resize(ref buffer, batch.TotalBytes);
        stream.ReadExactly(buffer.AsSpan(RecordBatch.HeaderBytes, batch.TotalBytes - RecordBatch.HeaderBytes));
        return batch.ChecksumHolds(buffer) ? batch : null;
    }
}
