using System.IO.Enumeration;
using System.Security.Cryptography;
using System.Text;
using ActiveActive.Client.World;
using ActiveActive.Security;

namespace ActiveActive.Client.Secrets;

/// <summary>The key files below some folders, open for writing. Files of the same name are copies of one key.</summary>
internal sealed class KeyFiles : IDisposable
{
    /// <summary>Signs replication events.</summary>
    public const string Replication = "replication.key";

    private static readonly string[] Patterns = ["admin.key", "look.key", "operate.key", "staff.key", Replication, "store-*.password"];

    private readonly List<FileStream> _files = [];

    /// <summary>The keys found. A key with an empty copy is revoked and stays revoked.</summary>
    public string[] Names =>
        [.. _files.GroupBy(NameOf).Where(key => key.All(file => Read(file).Trim().Length > 0)).Select(key => key.Key).Order()];

    /// <summary>Opens all of them before any is changed, so that a missing permission changes nothing.</summary>
    /// <exception cref="UsageException">There are none.</exception>
    public void Open(IReadOnlyList<string> folders)
    {
        var found = folders.SelectMany(folder => Directory.EnumerateFiles(Path.GetFullPath(folder), "*", SearchOption.AllDirectories))
            .Where(file => Patterns.Any(pattern => FileSystemName.MatchesSimpleExpression(pattern, Path.GetFileName(file))));
        foreach (var file in found.Distinct().Order(StringComparer.Ordinal))
            _files.Add(new FileStream(file, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite, bufferSize: 0));
        if (_files.Count == 0)
            throw new UsageException(
                $"there are no keys in {string.Join(", ", folders)}: specify a local world's folder, or the "
                + "output of deploy/make-secrets.");
    }

    /// <summary>Applies a step to some keys, all or none.</summary>
    /// <returns>The keys it changed.</returns>
    /// <exception cref="UsageException">It would lock somebody out.</exception>
    public string[] Take(RotationStep step, IEnumerable<string> names)
    {
        var wanted = names.ToDictionary(name => name, name => Decide(name, step), StringComparer.Ordinal);
        var changed = _files.Where(file => wanted.TryGetValue(NameOf(file), out var ring) && ring != KeyRing.Parse(Read(file))).ToArray();
        foreach (var file in changed)
        {
            // In place, in one write and never empty: the file keeps its owner, and a container that mounts only this file sees it.
            file.Position = 0;
            file.Write(Encoding.UTF8.GetBytes(wanted[NameOf(file)].Text));
            file.SetLength(file.Position);
            file.Flush(flushToDisk: true);
        }

        return [.. changed.Select(NameOf).Distinct()];
    }

    public void Dispose() => _files.ForEach(file => file.Dispose());

    private KeyRing Decide(string name, RotationStep step)
    {
        try
        {
            // 64 hex digits are also valid base64, which the replication key requires.
            var copies = _files.Where(file => NameOf(file) == name).Select(Read).Select(KeyRing.Parse).ToArray();
            return KeyRotation.After(copies, step, RandomNumberGenerator.GetHexString(64, lowercase: true));
        }
        catch (FormatException error)
        {
            throw new UsageException($"{name} {error.Message} This step changed nothing.");
        }
    }

    private static string Read(FileStream file)
    {
        file.Position = 0;
        using var reader = new StreamReader(file, leaveOpen: true);
        return reader.ReadToEnd();
    }

    private static string NameOf(FileStream file) => Path.GetFileName(file.Name);
}

/// <summary>The steps of a rotation. Every process must reread its file between steps.</summary>
internal enum RotationStep
{
    /// <summary>A new key is accepted, too.</summary>
    Add,

    /// <summary>The new key is used, and the old one still accepted.</summary>
    Use,

    /// <summary>The old key is refused.</summary>
    Drop,
}

/// <summary>
/// Decides what the copies of one key hold after a step. Every copy accepts the key that any other uses, even if a step is interrupted
/// between two copies and rerun. Pure.
/// </summary>
internal static class KeyRotation
{
    /// <param name="copies">What the files hold now; at least one.</param>
    /// <param name="step">The step.</param>
    /// <param name="fresh">A new key, should one be needed.</param>
    /// <returns>The new content of all copies.</returns>
    /// <exception cref="FormatException">The step would lock somebody out.</exception>
    public static KeyRing After(IReadOnlyList<KeyRing> copies, RotationStep step, string fresh)
    {
        var begun = copies.FirstOrDefault(copy => copy.IsOtherNext);
        var wanted = step switch
        {
            // Finish a rotation in progress first: a third key would evict one that is still accepted.
            RotationStep.Add => begun ?? copies.FirstOrDefault(copy => copy.Other is not null)
                ?? new KeyRing(copies[0].Current, fresh, IsOtherNext: true),
            RotationStep.Use => begun is null ? copies[0] : new KeyRing(begun.Other!, begun.Current),
            _ => begun is null ? new KeyRing(copies[0].Current)
                : throw new FormatException("has a new key that is not in use yet: run the step 'use' first."),
        };
        return copies.All(copy => copy.All.Contains(wanted.Current) && wanted.All.Contains(copy.Current))
            ? wanted
            : throw new FormatException(
                "differs between its files: specify the folders of a single installation, and start with the step 'add'.");
    }
}
