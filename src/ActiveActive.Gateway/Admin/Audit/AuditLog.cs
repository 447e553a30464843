using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActiveActive.Gateway.Admin.Audit;

/// <summary>
/// The append-only record of changes: one JSON document per line, flushed to disk before the call returns. The newest
/// <see cref="Remembered"/> changes are kept in memory for reading, each as of its last line.
/// </summary>
/// <remarks>A full file rotates to <c>{name}.1</c>, <c>{name}.2</c> and so on. No file is ever deleted, so new changes cannot push old ones
/// out. A line truncated by a crash or a full disk is skipped. After a failure the log stays open, and the next line retries. Safe for
/// concurrent use.</remarks>
internal sealed class AuditLog : IDisposable
{
    /// <summary>Entries that can be read back.</summary>
    public const int Remembered = 1000;

    /// <summary>Size at which the file is rotated.</summary>
    public const long MaxFileBytes = 16 * 1024 * 1024;

    private readonly Lock _lock = new();
    private readonly List<AuditEntry> _newest = [];
    private readonly string _path;
    private readonly long _bound;
    private FileStream _file;
    private AuditChain _chain = new();
    private bool _cut;

    /// <summary>Whether a write failed, leaving an unknown part of it on disk.</summary>
    private bool _isUnsure;

    /// <summary>Opens the log and reads its end.</summary>
    /// <param name="path">The file.</param>
    /// <param name="bound">Size in bytes at which it is rotated.</param>
    public AuditLog(string path, long bound = MaxFileBytes)
    {
        (_path, _bound) = (path, bound);
        _file = Open();
        ReadEnd();
    }

    /// <summary>Hears when the log has taken most of the room that its disk has for it; null for nobody.</summary>
    public ILimitLog? Limits { get; init; }

    /// <summary>Free bytes on the disk of a folder.</summary>
    public Func<string, long> FreeBytes { get; init; } = folder => new DriveInfo(folder).AvailableFreeSpace;

    private string Folder => Path.GetDirectoryName(Path.GetFullPath(_path))!;

    /// <summary>Writes a line; on return it is on the disk.</summary>
    /// <returns>The head of the chain after it.</returns>
    /// <exception cref="AuditUnavailableException">It is not, or not known to be.</exception>
    public string Append(AuditEntry entry)
    {
        var json = JsonSerializer.Serialize(entry, AuditJson.Default.AuditEntry);
        lock (_lock)
        {
            ReportRoom();
            try
            {
                if (_isUnsure) Reopen();
                var line = _chain.Link(json);
                if (_file.Length + line.Length >= _bound) PutAside();
                _isUnsure = true;
                // After a torn line, start a new line.
                _file.Write(Encoding.UTF8.GetBytes(_cut ? $"\n{line}\n" : $"{line}\n"));
                _file.Flush(flushToDisk: true);
                (_cut, _isUnsure) = (false, false);
                _chain.Add(line);
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                throw new AuditUnavailableException(_path, error);
            }

            Remember(entry);
            return _chain.Head;
        }
    }

    /// <summary>Checks the chain through all files. Writers wait only while the open one is read.</summary>
    /// <param name="known">A head from an earlier check; null for none.</param>
    /// <param name="from">The head at which the log starts after older files were archived; null if none were.</param>
    public AuditVerdict Verify(string? known, string? from = null)
    {
        IEnumerable<(string, int, string)> lines;
        string end;
        lock (_lock)
        {
            if (_isUnsure) Reopen();
            (lines, end) = (Aside().SelectMany(number => Lines($"{_path}.{number}")).Concat([.. Lines(_path)]), _chain.Head);
        }

        return AuditChain.Verify(lines, end, known, from);
    }

    /// <summary>Every line of all files that can be read, oldest first. Writers wait only while the open one is read.</summary>
    /// <returns>Each with its position, which increases with every line and survives rotation.</returns>
    public IEnumerable<(long Place, AuditEntry Entry)> All()
    {
        const long PlacesOfAFile = 1_000_000_000;
        int[] aside;
        (string, int, string)[] open;
        lock (_lock) (aside, open) = (Aside(), [.. Lines(_path)]);
        foreach (var (file, lines) in aside.Select(n => (n, Lines($"{_path}.{n}"))).Append((aside.LastOrDefault() + 1, open)))
            foreach (var (_, number, text) in lines)
                if (TryRead(text) is { } entry) yield return ((file * PlacesOfAFile) + number, entry);
    }

    /// <summary>The last entries, newest first.</summary>
    /// <param name="count">How many at most.</param>
    public IReadOnlyList<AuditEntry> Last(int count)
    {
        lock (_lock) return [.. Enumerable.Reverse(_newest).Take(count)];
    }

    /// <summary>Whether a change is among those that can be read back.</summary>
    public bool Remembers(string id)
    {
        lock (_lock) return _newest.Exists(e => e.Id == id);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_lock) _file.Dispose();
    }

    /// <summary>What others keep on the disk is not room: a shared disk that is 80 % full says nothing about this log.</summary>
    private void ReportRoom()
    {
        if (Limits is null) return;
        try
        {
            var used = new DirectoryInfo(Folder).EnumerateFiles($"{Path.GetFileName(_path)}*").Sum(file => file.Length);
            DataLimit.AuditDisk.Report(Limits, used, used + FreeBytes(Folder), Path.GetFileName(_path));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            // A disk that does not tell its size may still take the line.
        }
    }

    private FileStream Open() => new(_path, FileMode.Append, FileAccess.Write, FileShare.Read | FileShare.Delete, bufferSize: 0);

    /// <summary>Keeps the open file until its successor is open, so a failed rotation leaves a writable log.</summary>
    private void PutAside()
    {
        if (File.Exists(_path)) File.Move(_path, $"{_path}.{Aside().LastOrDefault() + 1}");
        var full = _file;
        _file = Open();
        _cut = false;
        full.Dispose();
    }

    /// <summary>Numbers of the rotated files, oldest first.</summary>
    private int[] Aside() =>
    [
        .. Directory.GetFiles(Folder, $"{Path.GetFileName(_path)}.*")
            .Select(file => int.TryParse(Path.GetExtension(file).AsSpan(1), CultureInfo.InvariantCulture, out var number) ? number : 0)
            .Where(number => number > 0).Order(),
    ];

    private static IEnumerable<(string File, int Number, string Text)> Lines(string file)
    {
        if (!File.Exists(file)) yield break;
        using var reader = new StreamReader(new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete));
        for (var number = 1; reader.ReadLine() is { } line; number++) yield return (Path.GetFileName(file), number, line);
    }

    /// <summary>Finds the head and the newest entries in the last two files, which is all that earlier releases left.</summary>
    private void ReadEnd()
    {
        _chain = new AuditChain();
        _newest.Clear();
        foreach (var (_, _, line) in Aside().TakeLast(1).Select(number => $"{_path}.{number}").Append(_path).SelectMany(Lines))
        {
            _chain.Add(line);
            if (TryRead(line) is { } entry) Remember(entry);
        }

        _cut = _file.Length > 0 && !EndsWithLine();
    }

    private void Reopen()
    {
        _file.Dispose();
        _file = Open();
        ReadEnd();
        _isUnsure = false;
    }

    private bool EndsWithLine()
    {
        using var reader = new FileStream(_path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        reader.Seek(-1, SeekOrigin.End);
        return reader.ReadByte() == '\n';
    }

    private void Remember(AuditEntry entry)
    {
        var known = entry.Id is null ? -1 : _newest.FindLastIndex(e => e.Id == entry.Id);
        if (known >= 0) _newest[known] = entry;
        else _newest.Add(entry);
        if (_newest.Count > Remembered) _newest.RemoveAt(0);
    }

    private static AuditEntry? TryRead(string line)
    {
        try
        {
            return JsonSerializer.Deserialize(line, AuditJson.Default.AuditEntry);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}

/// <summary>
/// One change an operator made, or tried to. Two lines of the audit log: one before the change, with <see cref="AuditOutcome.Intended"/>,
/// and one with its outcome.
/// </summary>
public sealed record AuditEntry
{
    /// <summary>Shared by its two lines and unique in the log; null in old single-line entries.</summary>
    public string? Id { get; init; }

    /// <summary>When the line was written, UTC.</summary>
    public required DateTimeOffset At { get; init; }

    /// <summary>
    /// The outcome. <see cref="AuditOutcome.Intended"/> at the end of a log means the gateway stopped midway, or the change is in progress.
    /// </summary>
    public AuditOutcome Outcome { get; init; }

    /// <summary>Why it was not done, or is not known to be; null otherwise.</summary>
    public string? Detail { get; init; }

    /// <summary>The gateway that carried it out.</summary>
    public required string Gateway { get; init; }

    /// <summary>Who: <c>key:name@address</c>, <c>user:subject@address</c>; with the admin key <c>bearer@address</c> or
    /// <c>console@address</c>, or <c>console:name@address</c> with the name that was entered with that key; <c>peer:name</c> for a change
    /// adopted from another gateway, or <c>operator:name</c> for one made at the arbiter.</summary>
    public required string Actor { get; init; }

    /// <summary>
    /// What: <c>traffic.put</c>, <c>site.drain</c>, <c>site.undrain</c>, <c>traffic.adopt</c>, <c>fault.start</c>, <c>fault.end</c>,
    /// <c>replication.replay</c>, <c>replication.drop</c>, <c>ownership.move</c>, <c>ownership.force</c>.
    /// </summary>
    public required string Action { get; init; }

    /// <summary>On what: a site, a process, a fault's id; empty when the action says all.</summary>
    public string Target { get; init; } = "";

    /// <summary>State before; null when there was none.</summary>
    public JsonElement? Old { get; init; }

    /// <summary>State after; null when there is none.</summary>
    public JsonElement? New { get; init; }
}

/// <summary>Serializer contract of the audit log and its endpoint.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    Converters = [typeof(AuditOutcomeConverter)])]
[JsonSerializable(typeof(AuditEntry))]
[JsonSerializable(typeof(AuditPage))]
[JsonSerializable(typeof(AuditVerdict))]
[JsonSerializable(typeof(AuditHistory))]
internal sealed partial class AuditJson : JsonSerializerContext;

/// <summary>Outcomes as words in lower case.</summary>
internal sealed class AuditOutcomeConverter()
    : JsonStringEnumConverter<AuditOutcome>(JsonNamingPolicy.CamelCase, allowIntegerValues: false);
