using ActiveActive.LocalWorld.Warden;

namespace ActiveActive.LocalWorld.Launch;

/// <summary>The data folder of a world, held by one launcher at a time.</summary>
/// <remarks>The lock is on <c>world.lock</c>: the system drops it when the launcher dies, however it dies.</remarks>
internal sealed class WorldFolder : IDisposable
{
    private static readonly TimeSpan ReapWithin = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);

    /// <summary>Another process holds the lock: EWOULDBLOCK on Linux and on macOS, and Windows' sharing violation.</summary>
    private static readonly int[] HeldByAnother = [11, 35, unchecked((int)0x80070020)];

    private readonly FileStream _lock;

    private WorldFolder(string path, FileStream held)
    {
        Path = path;
        _lock = held;
    }

    /// <summary>Full path.</summary>
    public string Path { get; }

    /// <summary>What runs where.</summary>
    public string WorldFile => System.IO.Path.Combine(Path, "world.json");

    /// <summary>The operations key of every process of the world.</summary>
    public string KeyFile => System.IO.Path.Combine(Path, "admin.key");

    /// <summary>The key that signs replication events, the same for both sites.</summary>
    public string ReplicationKeyFile => System.IO.Path.Combine(Path, "replication.key");

    /// <summary>The secret that seals the key ring of the user's web applications.</summary>
    public string WebKeysFile => System.IO.Path.Combine(Path, "web-keys.secret");

    /// <summary>The site link's certificates.</summary>
    public string Certificates => System.IO.Path.Combine(Path, "certs");

    /// <summary>Processes of the current run.</summary>
    public string LedgerFile => System.IO.Path.Combine(Path, "processes.json");

    /// <summary>The service id of its data; null if it has none. Format 1 did not record the id, which was always the shop's.</summary>
    public string? ServiceId => File.Exists(ServiceIdFile) ? File.ReadAllText(ServiceIdFile) : Sites.Count > 0 ? WorldOptions.Shop : null;

    private string ServiceIdFile => System.IO.Path.Combine(Path, "service-id");

    /// <summary>The sites that have a folder.</summary>
    public IReadOnlyList<string> Sites => new DirectoryInfo(System.IO.Path.Combine(Path, "sites")) is { Exists: true } sites
        ? [.. sites.EnumerateDirectories().Select(site => site.Name)] : [];

    /// <summary>Log of a process.</summary>
    public string LogOf(string process) => System.IO.Path.Combine(Path, "logs", process + ".log");

    /// <summary>Settings of an externally started silo.</summary>
    public string SettingsOf(string silo) => System.IO.Path.Combine(Path, "silos", silo + ".env");

    /// <summary>The script that runs a front end in a site.</summary>
    public string ClientOf(string site) => System.IO.Path.Combine(Path, $"client-{site}{(OperatingSystem.IsWindows() ? ".cmd" : "")}");

    /// <summary>Folder of a site's data; created if missing.</summary>
    public string OfSite(string site) => Directory.CreateDirectory(System.IO.Path.Combine(Path, "sites", site)).FullName;

    /// <summary>Locks the folder, creating it if missing, and kills what a dead launcher left running on it.</summary>
    /// <param name="path">The folder.</param>
    /// <param name="patience">How long to wait for another launcher to release it.</param>
    /// <param name="time">The clock.</param>
    /// <exception cref="WorldException">It cannot be used, or another launcher has it.</exception>
    public static async Task<WorldFolder> OpenAsync(string path, TimeSpan patience, TimeProvider time)
    {
        var folder = new WorldFolder(System.IO.Path.GetFullPath(path), await LockAsync(System.IO.Path.GetFullPath(path), patience, time));
        var (_, left) = await ProcessLedger.ReapAsync(folder.LedgerFile, ReapWithin, time);
        if (left == 0) return folder;
        folder.Dispose();
        throw new WorldException(
            $"{left} processes of an earlier run on {folder.Path} cannot be stopped; they are listed in {folder.LedgerFile}.");
    }

    /// <summary>
    /// Checks that the folder's data belongs to this service id. Under another id the stores would appear to have lost everything, and the
    /// arbiter would never grant ownership again.
    /// </summary>
    /// <exception cref="WorldException">It belongs to another id.</exception>
    public void Require(string serviceId)
    {
        if (ServiceId is { } known && known != serviceId)
            throw new WorldException(
                $"the data in '{Path}' belongs to the service '{known}', not '{serviceId}': choose another folder with --data.");
        File.WriteAllText(ServiceIdFile + ".new", serviceId);
        File.Move(ServiceIdFile + ".new", ServiceIdFile, overwrite: true);
    }

    /// <inheritdoc/>
    public void Dispose() => _lock.Dispose();

    private static async Task<FileStream> LockAsync(string path, TimeSpan timeout, TimeProvider time) =>
        await new Polling(time, timeout, Poll).UntilAsync(() => Task.FromResult(TryLock(path)), held => held is not null, default)
        ?? throw new WorldException($"another launcher is running a world on '{path}'. Stop it, or choose another folder with --data.");

    /// <returns>Null when another launcher has it.</returns>
    private static FileStream? TryLock(string path)
    {
        var file = System.IO.Path.Combine(path, "world.lock");
        try
        {
            Directory.CreateDirectory(path);
            return new FileStream(file, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (Exception error) when (error is UnauthorizedAccessException or NotSupportedException or ArgumentException)
        {
            throw new WorldException($"the data folder '{path}' cannot be used: {error.Message} Choose another with --data.");
        }
        catch (IOException error) when (HeldByAnother.Contains(error.HResult))
        {
            return null;
        }
        catch (IOException error)
        {
            throw new WorldException($"the data folder '{path}' cannot be used: {error.Message} Choose another with --data.");
        }
    }
}

/// <summary>The world cannot start or continue: the message says what is unusable and what to do, which is all a user needs.</summary>
internal sealed class WorldException(string message) : Exception(message);
