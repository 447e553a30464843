using System.Security.Cryptography;

namespace ActiveActive.Operator;

/// <summary>A file that gets its name only when it is complete and on disk. Only its owner can read it.</summary>
internal sealed class WholeFile : IDisposable
{
    private const string Ending = ".unfinished";
    private const int RandomDigits = 8;

    private readonly string _path;

    /// <summary>Each writer has a file of its own until then, so any number may run at once.</summary>
    /// <exception cref="IOException">It cannot be made.</exception>
    public WholeFile(string path)
    {
        _path = Path.GetFullPath(path);
        DeleteAbandoned();
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.ReadWrite, Share = FileShare.Delete };
        if (!OperatingSystem.IsWindows())
            (options.UnixCreateMode, options.Share) = (UnixFileMode.UserRead | UnixFileMode.UserWrite, FileShare.None);
        Stream = new($"{_path}.{RandomNumberGenerator.GetHexString(RandomDigits, lowercase: true)}{Ending}", options);
    }

    public FileStream Stream { get; }

    /// <exception cref="IOException">The name is taken, and is not to be replaced.</exception>
    public void Finish(bool replaces)
    {
        Stream.Flush(flushToDisk: true);
        File.Move(Stream.Name, _path, replaces);
    }

    /// <summary>Whether a file of that name has just what was written here.</summary>
    public bool IsThereAlready()
    {
        if (!File.Exists(_path)) return false;
        using var other = File.OpenRead(_path);
        Stream.Position = 0;
        return SHA256.HashData(other).AsSpan().SequenceEqual(SHA256.HashData(Stream));
    }

    public void Dispose()
    {
        File.Delete(Stream.Name);
        Stream.Dispose();
    }

    /// <summary>A writer that was killed has left its file, and no lock on it. An empty one may be about to be locked.</summary>
    private void DeleteAbandoned()
    {
        var pattern = $"{Path.GetFileName(_path)}.{new string('?', RandomDigits)}{Ending}";
        foreach (var file in new FileInfo(_path).Directory!.EnumerateFiles(pattern))
            try
            {
                if (file.Length > 0)
                    new FileStream(file.FullName, FileMode.Open, FileAccess.Write, FileShare.None, 0, FileOptions.DeleteOnClose).Dispose();
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                // Its writer still runs, or it is another user's.
            }
    }
}
