using ActiveActive.Client.World;
using ActiveActive.Store;

namespace ActiveActive.Operator.Backup;

/// <summary>A backup on disk: it gets its name only when complete, and only its owner can read it.</summary>
internal static class BackupFile
{
    /// <summary>Writes one.</summary>
    /// <exception cref="UsageException">It already exists, or cannot be written.</exception>
    public static async Task<T> WriteAsync<T>(string path, bool replaces, Func<Stream, Task<T>> write)
    {
        if (File.Exists(path) && !replaces)
            throw new UsageException($"'{path}' is there already: choose another name, or replace it with --force.");
        var unfinished = $"{path}.unfinished";
        try
        {
            var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write };
            if (!OperatingSystem.IsWindows()) options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
            T result;
            await using (var stream = new FileStream(unfinished, options))
            {
                result = await write(stream).ConfigureAwait(false);
                stream.Flush(flushToDisk: true);
            }

            File.Move(unfinished, path, overwrite: replaces);
            return result;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"'{path}' cannot be written: {error.Message}");
        }
        finally
        {
            File.Delete(unfinished);
        }
    }

    /// <summary>Reads the whole backup before acting on it, so nothing is started with an incomplete one.</summary>
    /// <exception cref="UsageException">It cannot be read.</exception>
    /// <exception cref="BackupException">It cannot be used.</exception>
    public static async Task<T> ReadAsync<T>(
        string path, Func<BackupHeader, BackupSummary, Func<CancellationToken, IAsyncEnumerable<BackupRecord>>, Task<T>> act,
        CancellationToken cancellationToken)
    {
        try
        {
            await using var stream = File.OpenRead(path);
            using var whole = await BackupReader.OpenAsync(stream, cancellationToken).ConfigureAwait(false);
            await foreach (var _ in whole.ReadAsync(cancellationToken).ConfigureAwait(false))
            {
                // Each block is verified against its checksum.
            }

            stream.Position = 0;
            using var again = await BackupReader.OpenAsync(stream, cancellationToken).ConfigureAwait(false);
            return await act(whole.Header, whole.Summary!, again.ReadAsync).ConfigureAwait(false);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"'{path}' cannot be read: {error.Message}");
        }
    }
}
