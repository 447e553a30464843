using System.Security.Cryptography;

namespace ActiveActive.Security;

/// <summary>
/// A value made from small files that may be replaced while the process runs. It is never more than a second behind them: key rotation
/// relies on that. Files that cannot be used leave the last value in force. Safe for concurrent use.
/// </summary>
/// <remarks>It reads when asked, so there is no timer and no watcher. It compares contents, because time stamps miss a swapped
/// link.</remarks>
internal sealed class WatchedFiles<T> where T : class
{
    private readonly Lock _lock = new();
    private readonly Func<string[]> _read;
    private readonly Func<string[], T> _parse;
    private readonly TimeProvider _time;
    private string[] _texts;
    private volatile T _value;
    private long _readAt;

    /// <summary>Reads the files. This first time, failures are the caller's: see <see cref="WatchedFiles.IsUnusable"/>.</summary>
    public WatchedFiles(Func<string[]> read, Func<string[], T> parse, TimeProvider? time = null)
    {
        (_read, _parse, _time) = (read, parse, time ?? TimeProvider.System);
        _readAt = _time.GetTimestamp();
        _value = parse(_texts = read());
    }

    /// <summary>Names the files in the log, where the reason of a refusal does not.</summary>
    public string Name { get; init; } = "";

    /// <summary>The value in force.</summary>
    public T Current
    {
        get
        {
            if (IsStale) Refresh();
            return _value;
        }
    }

    /// <summary>Why the files were refused at the last look; null when they are in force.</summary>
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
    /// <summary>How far a value may be behind its files.</summary>
    public static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Raised once for each refusal, with its reason. For the whole process: most files are opened before there is a log.
    /// </summary>
    public static event Action<string>? Refused;

    public static void Tell(string reason) => Refused?.Invoke(reason);

    /// <summary>Whether a failure is the fault of a file, and not of the program.</summary>
    public static bool IsUnusable(Exception error) =>
        error is IOException or UnauthorizedAccessException or FormatException or CryptographicException or ArgumentException;
}
