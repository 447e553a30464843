using System.Security.Cryptography;

namespace ActiveActive.Security;

/// <summary>
/// A value parsed from small files that may be replaced at run time. Never more than a second stale: key rotation relies on that. If the
/// files are invalid, the last good value stays. Thread-safe.
/// </summary>
/// <remarks>Reads on demand, with no timer or watcher. Compares contents, because timestamps miss a swapped symlink.</remarks>
internal sealed class WatchedFiles<T> where T : class
{
    private readonly Lock _lock = new();
    private readonly Func<string[]> _read;
    private readonly Func<string[], T> _parse;
    private readonly TimeProvider _time;
    private string[] _texts;
    private volatile T _value;
    private long _readAt;

    /// <summary>Reads the files. Failures of this first read reach the caller: see <see cref="WatchedFiles.IsUnusable"/>.</summary>
    public WatchedFiles(Func<string[]> read, Func<string[], T> parse, TimeProvider? time = null)
    {
        (_read, _parse, _time) = (read, parse, time ?? TimeProvider.System);
        _readAt = _time.GetTimestamp();
        _value = parse(_texts = read());
    }

    /// <summary>Identifies the files in the log when the rejection reason does not.</summary>
    public string Name { get; init; } = "";

    /// <summary>The current value.</summary>
    public T Current
    {
        get
        {
            if (IsStale) Refresh();
            return _value;
        }
    }

    /// <summary>Why the last check rejected the files; null if they are in use.</summary>
    public string? Problem { get; private set; }

    private bool IsStale => _time.GetElapsedTime(Volatile.Read(ref _readAt)) >= WatchedFiles.MaxAge;

    private void Refresh()
    {
        lock (_lock)
        {
            if (!IsStale) return;
            var began = _time.GetTimestamp();
            try
            {
                var texts = _read();
                if (!texts.SequenceEqual(_texts)) (_value, _texts) = (_parse(texts), texts);
                Problem = null;
            }
            catch (Exception error) when (WatchedFiles.IsUnusable(error))
            {
                if (Problem != error.Message) WatchedFiles.Tell($"{Name} {error.Message}".Trim());
                Problem = error.Message;
            }

            Volatile.Write(ref _readAt, began);
        }
    }
}

/// <summary>What all <see cref="WatchedFiles{T}"/> share.</summary>
internal static class WatchedFiles
{
    /// <summary>How stale a value may be.</summary>
    public static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(1);

    /// <summary>Raised once per rejection, with the reason. Process-wide, because most files are opened before logging is set up.</summary>
    public static event Action<string>? Refused;

    public static void Tell(string reason) => Refused?.Invoke(reason);

    /// <summary>Whether a failure is the fault of a file, and not of the program.</summary>
    public static bool IsUnusable(Exception error) =>
        error is IOException or UnauthorizedAccessException or FormatException or CryptographicException or ArgumentException;
}
