using System.Runtime.Versioning;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using ActiveActive.LocalWorld.Launch;

namespace ActiveActive.LocalWorld.Deploying;

/// <summary>A deployment's folder. It remembers what was written there, and so tells the user's edits from its own files.</summary>
internal sealed class DeploymentFolder
{
    public const UnixFileMode Readable = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead;
    public const UnixFileMode Runnable = Readable | UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    /// <summary>Ends the name of our version of a file that the user has edited.</summary>
    public const string Offered = ".new";

    private const int Format = 1;
    private const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
    private const string RecordFile = $"{DeploymentFiles.Hidden}/deployment.json";
    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web) { WriteIndented = true };

    private readonly Record? _record;

    /// <exception cref="WorldException">It is somebody else's folder, or its record or secrets are not there to go on from.</exception>
    public DeploymentFolder(string path)
    {
        Root = Path.GetFullPath(path);
        if (File.Exists(PathOf(RecordFile))) _record = ReadRecord(PathOf(RecordFile));
        else if (File.Exists(Root) || (Directory.Exists(Root) && !HoldsOnlyPreparations()))
            throw new WorldException($"'{path}' is there already, and is no deployment of this tool: name a new folder with --to.");
        // New certificates would not trust the old ones, so the update would cut the sites apart.
        if (_record is { HasSecrets: true } && !File.Exists(PathOf("secrets/authority/authority.key")))
            throw new WorldException(
                $"'{path}' lacks its folder 'secrets', which is not kept in git: bring it back, with 'settings', from your copy. For a "
                + "new installation, name another folder with --to.");
        // Written anew they would have the defaults, and the next update would put those into production.
        if (_record?.Files.Keys.Where(file => IsUsers(file) && !File.Exists(PathOf(file))).ToArray() is [_, ..] lacking)
            throw new WorldException(
                $"'{path}' lacks {string.Join(", ", lacking)}: bring back your settings from your copy, or from a host's folder "
                + $"activeactive/{_record.Deployment.Name}. If a file had none, make it empty.");
    }

    public string Root { get; }

    /// <summary>What was written last; null if nothing was.</summary>
    public DeploymentPlan? Earlier => _record?.Deployment;

    public string PathOf(string file) => Path.Combine(Root, file);

    /// <summary>The installations in the folders beside this one.</summary>
    public IEnumerable<DeploymentPlan> Neighbours()
    {
        var parent = Directory.GetParent(Root);
        foreach (var other in parent is { Exists: true } ? parent.GetDirectories().Where(other => other.FullName != Root) : [])
            if (Path.Combine(other.FullName, RecordFile) is var file && File.Exists(file)) yield return ReadRecord(file).Deployment;
    }

    /// <summary>The text of one of our files, if the user has edited it; otherwise null.</summary>
    public string? EditOf(string file) => File.Exists(PathOf(file)) && File.ReadAllText(PathOf(file)) is var text
        && Digest(text) != _record?.Files.GetValueOrDefault(file) ? text : null;

    /// <summary>Decides what becomes of one file. Each argument is a digest, or null where there is no file.</summary>
    /// <param name="written">What we gave the user last time.</param>
    /// <param name="found">What is there now.</param>
    /// <param name="wanted">What we would give them now.</param>
    public static FileFate FateOf(string? written, string? found, string? wanted) =>
        found == wanted ? FileFate.Keep
        : found is null || found == written ? wanted is null ? FileFate.Delete : FileFate.Write
        : wanted == written || wanted is null ? FileFate.Keep
        : FileFate.Offer;

    /// <summary>Writes the files, but for those that the user has edited, and then the secrets. Safe to interrupt and repeat.</summary>
    /// <returns>The edited files whose new version waits beside them, also from earlier runs.</returns>
    [UnsupportedOSPlatform("windows")]
    public async Task<string[]> WriteAsync(DeploymentPlan deployment, IReadOnlyDictionary<string, string> files, Func<Task> makeSecrets)
    {
        var written = _record?.Files ?? [];
        // First, so that an interrupted first run leaves a folder that is known to be ours.
        if (_record is null) WriteRecord(new(Format, deployment, [], HasSecrets: false));
        foreach (var file in files.Keys.Union(written.Keys))
        {
            var (path, text) = (PathOf(file), files.GetValueOrDefault(file));
            switch (FateOf(written.GetValueOrDefault(file), File.Exists(path) ? Digest(File.ReadAllText(path)) : null, Digest(text)))
            {
                case FileFate.Write: Write(file, text!); break;
                case FileFate.Offer when !IsUsers(file): Write(file + Offered, text!); break;
                case FileFate.Delete: File.Delete(path); break;
            }
        }

        if (Directory.Exists(PathOf("settings"))) File.SetUnixFileMode(PathOf("settings"), Private);
        var record = new Record(Format, deployment, files.ToDictionary(file => file.Key, file => Digest(file.Value)!), HasSecrets: true);
        WriteRecord(record with { HasSecrets = _record?.HasSecrets ?? false });
        await makeSecrets();
        WriteRecord(record);
        return [.. files.Keys.Where(file => File.Exists(PathOf(file + Offered)))];
    }

    private static string? Digest(string? text) =>
        text is null ? null : Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text.ReplaceLineEndings("\n"))))[..16];

    /// <summary>Ours are only their beginnings.</summary>
    private static bool IsUsers(string file) => file == ".env" || file.StartsWith("settings/", StringComparison.Ordinal);

    private static Record ReadRecord(string file)
    {
        try
        {
            using var document = JsonDocument.Parse(File.ReadAllText(file));
            return document.RootElement.GetProperty("format").GetInt32() > Format
                ? throw new WorldException($"a newer release of this tool wrote '{file}': update the tool.")
                : document.Deserialize<Record>(Json) is { Deployment: { Choices: not null, Application: not null }, Files: not null } record
                    ? record : throw new JsonException("parts of it are missing.");
        }
        catch (Exception error) when (error is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            throw new WorldException($"'{file}' is damaged: {error.Message} Bring it back from git, or from your copy.");
        }
    }

    /// <summary>An application may need settings and secrets even to be checked.</summary>
    private bool HoldsOnlyPreparations() =>
        Directory.EnumerateFileSystemEntries(Root).All(entry => Path.GetFileName(entry) is "settings" or "secrets");

    [UnsupportedOSPlatform("windows")]
    private void WriteRecord(Record record) => Write(RecordFile, JsonSerializer.Serialize(record, Json) + "\n");

    /// <summary>Containers read these as other users, whatever the umask is. Only settings are private: they have passwords.</summary>
    [UnsupportedOSPlatform("windows")]
    private void Write(string file, string text)
    {
        var (path, isPrivate) = (PathOf(file), file.StartsWith("settings/", StringComparison.Ordinal));
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        for (var folder = Path.GetDirectoryName(file); folder is { Length: > 0 }; folder = Path.GetDirectoryName(folder))
            File.SetUnixFileMode(PathOf(folder), isPrivate ? Private : Runnable);
        var temporary = $"{path}.{Environment.ProcessId}";
        File.WriteAllText(temporary, text);
        File.SetUnixFileMode(temporary, text.StartsWith("#!", StringComparison.Ordinal) ? Runnable : Readable);
        File.Move(temporary, path, overwrite: true);
    }

    /// <param name="Format">Of this record.</param>
    /// <param name="Deployment">What the files were made from.</param>
    /// <param name="Files">A digest of each, as we wrote or offered it.</param>
    /// <param name="HasSecrets">Whether they were made.</param>
    private sealed record Record(int Format, DeploymentPlan Deployment, Dictionary<string, string> Files, bool HasSecrets);
}

internal enum FileFate
{
    Keep,
    Write,

    /// <summary>The user and we have both changed it: theirs stays, and ours goes beside it.</summary>
    Offer,

    Delete,
}
