namespace ActiveActive.LocalWorld.Store;

/// <summary>
/// Garnet ends its log with a commit record, and writes whole sectors. If it is killed while such a record straddles the end of the last
/// sector, the written part reads as a valid record of an empty log, and the store restarts empty.
/// </summary>
/// <remarks>This only happens when the record's first eight bytes are the last of the log. What it would have committed was not yet
/// acknowledged. Seen with 2.2.8 and 2.2.13.</remarks>
internal static class TornCommit
{
    private const int HeadBytes = 2 * sizeof(int);

    /// <summary>A 40-byte record, marked as a commit by its sign, version 1.</summary>
    private static readonly byte[] Head = [0xd8, 0xff, 0xff, 0xff, 1, 0, 0, 0];

    /// <summary>Takes such a record out of the log, before a server reads it.</summary>
    /// <param name="folder">The store's folder.</param>
    /// <returns>Whether there was one.</returns>
    public static bool Remove(string folder)
    {
        var logs = Path.Combine(folder, "AOF");
        if (!Directory.Exists(logs)) return false;
        var last = Directory.EnumerateFiles(logs, "aof.log.*").MaxBy(f => int.TryParse(Path.GetExtension(f)[1..], out var n) ? n : -1);
        if (last is null) return false;
        using var file = new FileStream(last, FileMode.Open, FileAccess.ReadWrite);
        if (file.Length < HeadBytes) return false;
        var end = new byte[HeadBytes];
        file.Seek(-HeadBytes, SeekOrigin.End);
        file.ReadExactly(end);
        if (!end.AsSpan().SequenceEqual(Head)) return false;
        file.Seek(-HeadBytes, SeekOrigin.End);
        file.Write(new byte[HeadBytes]);
        file.Flush(flushToDisk: true);
        return true;
    }
}
