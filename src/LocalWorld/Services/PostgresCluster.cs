using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Security.Cryptography;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.LocalWorld.Processes;

namespace ActiveActive.LocalWorld.Services;

/// <summary>
/// A PostgreSQL cluster of our own in a folder. As root it belongs to, and runs as, an unprivileged user, because PostgreSQL refuses root.
/// </summary>
internal sealed class PostgresCluster
{
    private readonly string _folder;
    private readonly string _data;
    private readonly PostgresBinaries _binaries;
    private readonly ServiceUser? _user;
    private readonly string _setpriv;

    /// <param name="folder">Folder of the cluster; created if missing.</param>
    /// <param name="binaries">Its version; null for that of its data, or the first that is installed.</param>
    /// <exception cref="WorldException">PostgreSQL, or what is needed to run it as another user, is missing.</exception>
    public PostgresCluster(string folder, PostgresBinaries? binaries = null)
    {
        _folder = folder;
        _data = Path.Combine(folder, "data");
        _binaries = binaries ?? PostgresBinaries.For(_data);
        _user = ServiceUser.ForRoot();
        _setpriv = _user is null ? "" : InstalledProgram.Find("setpriv")
            ?? throw new WorldException(
                "PostgreSQL does not run as root, and setpriv (package util-linux), which runs it as another user, is missing.");
    }

    public string Data => _data;

    /// <summary>Small ones are made sooner, and suit few writes.</summary>
    public int WalSegmentMegabytes { get; init; } = 1;

    /// <summary>Creates the cluster if it does not exist.</summary>
    /// <param name="superuser">Name of its one user.</param>
    /// <param name="cancellationToken">Ends the attempt.</param>
    /// <returns>The user's password.</returns>
    /// <exception cref="WorldException">It cannot be made.</exception>
    public async Task<string> EnsureAsync(string superuser, CancellationToken cancellationToken)
    {
        var passwordFile = Path.Combine(_folder, "password");
        if (Directory.Exists(_data)) return (await File.ReadAllTextAsync(passwordFile, cancellationToken)).Trim();

        Directory.CreateDirectory(_folder);
        RequireAccess();
        _user?.Take(_folder);
        // After its data was erased, its clients still have the password.
        if (new FileInfo(passwordFile) is not { Exists: true, Length: > 0 }) WritePassword(passwordFile);

        // Created next to its destination, then moved: a start interrupted here leaves no partial cluster.
        var draft = Path.Combine(_folder, "draft");
        if (Directory.Exists(draft)) Directory.Delete(draft, recursive: true);
        await InstalledProgram.RunAsync("initdb", AsUser(
        [
            _binaries.Program("initdb"), "--pgdata", draft, "--username", superuser, "--pwfile", passwordFile, "--auth", "scram-sha-256",
            "--encoding", "UTF8", "--locale", "C", "--no-sync", "--wal-segsize", $"{WalSegmentMegabytes}",
        ]), cancellationToken);
        Directory.Move(draft, _data);
        return (await File.ReadAllTextAsync(passwordFile, cancellationToken)).Trim();
    }

    /// <summary>The command that serves it on a loopback port only.</summary>
    public IReadOnlyList<string> Command(int port) => AsUser(
    [
        _binaries.Program("postgres"), "-D", _data, "-p", port.ToString(CultureInfo.InvariantCulture),
        "-c", "listen_addresses=127.0.0.1", "-c", "unix_socket_directories=", "-c", "max_connections=100", "-c", "shared_buffers=32MB",
        "-c", "max_logical_replication_workers=0",
    ]);

    private IReadOnlyList<string> AsUser(IReadOnlyList<string> command) => _user is null ? command : _user.Run(_setpriv, command);

    private void WritePassword(string file)
    {
        PrivateFile.Write(file, $"{Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(24))}\n");
        _user?.Take(file);
    }

    /// <summary>The other user must be able to traverse to the folder.</summary>
    private void RequireAccess()
    {
        if (_user is null) return;
        for (var folder = new DirectoryInfo(_folder).Parent; folder is not null; folder = folder.Parent)
            if (!folder.UnixFileMode.HasFlag(UnixFileMode.OtherExecute))
                throw new WorldException(
                    $"PostgreSQL runs as user '{_user.Name}', who cannot access '{folder.FullName}': choose another folder with "
                    + "--data, or allow it (chmod o+x).");
    }
}

/// <summary>An installed PostgreSQL server.</summary>
/// <param name="Folder">Folder of its programs.</param>
/// <param name="Major">Its major version.</param>
internal sealed record PostgresBinaries(string Folder, int Major)
{
    private const string DebianRoot = "/usr/lib/postgresql";

    /// <summary>All installed ones: those on the path in its order, then Debian's, which are kept off the path, newest first.</summary>
    public static IReadOnlyList<PostgresBinaries> Installed() => Installed(Environment.GetEnvironmentVariable("PATH") ?? "", DebianRoot);

    /// <inheritdoc cref="Installed()"/>
    /// <param name="path">Folders, separated by colons.</param>
    /// <param name="debianRoot">Has a folder for each major version.</param>
    public static IReadOnlyList<PostgresBinaries> Installed(string path, string debianRoot) =>
    [
        .. path.Split(':', StringSplitOptions.RemoveEmptyEntries).Select(Path.GetFullPath).Distinct().Where(HasServer)
            .Select(folder => new PostgresBinaries(folder, AskMajor(folder))).Where(b => b.Major > 0),
        .. (Directory.Exists(debianRoot) ? Directory.GetDirectories(debianRoot) : [])
            .Where(d => int.TryParse(Path.GetFileName(d), CultureInfo.InvariantCulture, out _) && HasServer(Path.Combine(d, "bin")))
            .Select(d => new PostgresBinaries(Path.Combine(d, "bin"), int.Parse(Path.GetFileName(d), CultureInfo.InvariantCulture)))
            .OrderByDescending(b => b.Major),
    ];

    /// <summary>The one to serve a data folder: that of the folder's version, or the first for a new folder.</summary>
    /// <exception cref="WorldException">It is not installed.</exception>
    public static PostgresBinaries For(string dataFolder)
    {
        var installed = Installed();
        if (installed.Count == 0)
            throw new WorldException(
                "PostgreSQL is not installed; profile 'services' and --store postgres need the package postgresql (apt-get install "
                + "postgresql), or initdb and postgres on the PATH.");
        var versionFile = Path.Combine(dataFolder, "PG_VERSION");
        if (!File.Exists(versionFile)) return installed[0];
        var version = File.ReadAllText(versionFile).Trim();
        return installed.FirstOrDefault(b => b.Major.ToString(CultureInfo.InvariantCulture) == version) ?? throw new WorldException(
            $"'{dataFolder}' was created by PostgreSQL {version}, which is not installed: install postgresql-{version}, or choose "
            + $"another folder with --data.");
    }

    /// <summary>Full path of one of its programs.</summary>
    public string Program(string name) => Path.Combine(Folder, name);

    private static bool HasServer(string folder) =>
        File.Exists(Path.Combine(folder, "initdb")) && File.Exists(Path.Combine(folder, "postgres"));

    /// <summary>Reads "postgres (PostgreSQL) 18.1"; 0 if the program does not run, or says something else.</summary>
    private static int AskMajor(string folder)
    {
        try
        {
            using var process = Process.Start(ChildProcess.StartInfo(Path.Combine(folder, "postgres"), ["--version"]))!;
            process.StandardInput.Close();
            if (!process.WaitForExit(TimeSpan.FromSeconds(30))) process.Kill(entireProcessTree: true);
            var version = process.StandardOutput.ReadToEnd().Split(' ').ElementAtOrDefault(2) ?? "";
            var digits = string.Concat(version.TakeWhile(char.IsAsciiDigit));
            return int.TryParse(digits, CultureInfo.InvariantCulture, out var major) ? major : 0;
        }
        catch (Win32Exception)
        {
            return 0;
        }
    }
}

/// <summary>The user for servers that refuse to run as root: <c>postgres</c> if it exists, otherwise <c>nobody</c>.</summary>
/// <param name="Name">Name.</param>
/// <param name="UserId">Its number.</param>
/// <param name="GroupId">Number of its group.</param>
internal sealed record ServiceUser(string Name, uint UserId, uint GroupId)
{
    /// <summary>The user to change to; null when we are not root and need not change.</summary>
    /// <exception cref="WorldException">We are root and there is no such user.</exception>
    public static ServiceUser? ForRoot()
    {
        if (OperatingSystem.IsWindows() || !Environment.IsPrivilegedProcess) return null;
        var users = File.ReadLines("/etc/passwd").Select(l => l.Split(':')).Where(f => f.Length > 3).ToArray();
        var user = users.FirstOrDefault(f => f[0] == "postgres") ?? users.FirstOrDefault(f => f[0] == "nobody")
            ?? throw new WorldException(
                "PostgreSQL does not run as root, and this machine has neither a user 'postgres' nor a user 'nobody'.");
        return new ServiceUser(
            user[0], uint.Parse(user[2], CultureInfo.InvariantCulture), uint.Parse(user[3], CultureInfo.InvariantCulture));
    }

    /// <summary>Makes this user the owner of a file or folder.</summary>
    public void Take(string path)
    {
        if (!OperatingSystem.IsWindows()) Posix.ChangeOwner(path, UserId, GroupId);
    }

    /// <summary>Wraps a command to run as this user. The wrapper execs it, so the pid stays the same.</summary>
    public IReadOnlyList<string> Run(string setpriv, IEnumerable<string> command) =>
    [
        setpriv, string.Create(CultureInfo.InvariantCulture, $"--reuid={UserId}"),
        string.Create(CultureInfo.InvariantCulture, $"--regid={GroupId}"),
        "--clear-groups", .. command,
    ];
}
