namespace ActiveActive.LocalWorld.Launch;

/// <summary>A file with a secret, which only the user may read. On Windows it has the permissions of its folder.</summary>
internal static class PrivateFile
{
    /// <summary>Creates or replaces one.</summary>
    public static void Write(string file, string text, bool isExecutable = false)
    {
        var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite | (isExecutable ? UnixFileMode.UserExecute : 0);
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        using var writer = new StreamWriter(file, options);
        writer.Write(text);
    }
}
