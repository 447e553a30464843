using System.Runtime.InteropServices;
using ActiveActive.Security;

namespace ActiveActive.Operations;

/// <summary>The file a key is kept in. Several processes may start on the same file at once: all end up with the same key.</summary>
public static partial class OperationsKeyFile
{
    /// <summary>Reads the key. If the file is missing, creates one that only its owner can read.</summary>
    /// <param name="path">The file; its folder is created if missing.</param>
    /// <exception cref="FormatException">The file holds no valid key; the message names the file and the remedy.</exception>
    /// <exception cref="IOException">The file cannot be read or made.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public static OperationsKey ReadOrCreate(string path)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(path);
        if (!File.Exists(path)) TryCreate(path);
        return Read(path);
    }

    /// <summary>Reads the key.</summary>
    /// <inheritdoc cref="ReadOrCreate" path="/exception"/>
    public static OperationsKey Read(string path)
    {
        var secrets = Parse(File.ReadAllText(path), path);
        return new OperationsKey(() => secrets);
    }

    /// <summary>A key that follows the file's content, across rotations.</summary>
    /// <inheritdoc cref="ReadOrCreate" path="/exception"/>
    internal static OperationsKey Follow(string path)
    {
        var file = new WatchedFiles<OperationsKey.Secret[]>(() => [File.ReadAllText(path)], texts => Parse(texts[0], path));
        return new OperationsKey(() => file.Current);
    }

    /// <summary>Another party's key: accepted here, never sent. Deleting or emptying the file revokes it.</summary>
    /// <inheritdoc cref="ReadOrCreate" path="/exception"/>
    internal static OperationsKey FollowRevocable(string path)
    {
        var file = new WatchedFiles<OperationsKey.Secret[]>(
            () => [File.ReadAllText(path)], texts => texts[0].Trim().Length == 0 ? [] : Parse(texts[0], path));
        return new OperationsKey(() => file.Current is var secrets && file.Problem is null ? secrets : []);
    }

    /// <summary>Like <see cref="Follow"/>, but creates the file if it is missing.</summary>
    internal static OperationsKey FollowOrCreate(string path)
    {
        ReadOrCreate(path);
        return Follow(path);
    }

    private static OperationsKey.Secret[] Parse(string text, string path)
    {
        try
        {
            return [.. KeyRing.Parse(text).All.Select(key => new OperationsKey.Secret(key))];
        }
        catch (FormatException error)
        {
            throw new FormatException($"{path} holds no key: {error.Message} Delete the file to generate a new key.");
        }
    }

    /// <summary>
    /// Writes the whole key to a sibling file, then links it into place without overwriting: readers never see half a key, and only one
    /// concurrent creator wins.
    /// </summary>
    private static void TryCreate(string path)
    {
        var folder = Path.GetDirectoryName(Path.GetFullPath(path))!;
        Directory.CreateDirectory(folder);
        var draft = Path.Combine(folder, $".{Path.GetFileName(path)}.{Guid.NewGuid():N}");
        try
        {
            var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
            if (!OperatingSystem.IsWindows()) options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
            using (var writer = new StreamWriter(draft, options)) writer.WriteLine(OperationsKey.Generate().Text);
            GiveName(draft, path);
        }
        finally
        {
            File.Delete(draft);
        }
    }

    /// <summary>Does nothing when the name is taken: another process was first, and its key is the one to use.</summary>
    private static void GiveName(string draft, string path)
    {
        if (!OperatingSystem.IsWindows())
        {
            // File.Move without overwriting is a check followed by a rename on Unix; link(2) is both in one step.
            if (Link(draft, path) != 0 && !File.Exists(path))
                throw new IOException($"{path} cannot be created: {Marshal.GetLastPInvokeErrorMessage()}");
            return;
        }

        try
        {
            File.Move(draft, path, overwrite: false);
        }
        catch (IOException) when (File.Exists(path))
        {
        }
    }

    [LibraryImport("libc", EntryPoint = "link", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Link(string from, string to);
}
