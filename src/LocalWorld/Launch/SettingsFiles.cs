using ActiveActive.LocalWorld.Processes;
using ActiveActive.Planning;

namespace ActiveActive.LocalWorld.Launch;

/// <summary>Settings for programs that the user starts. Only the user may read them: they contain the database password.</summary>
internal static class SettingsFiles
{
    private const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>It does not source the file, whose values have spaces and semicolons without quotes.</summary>
    private const string Script = """
        #!/bin/sh
        # Runs a command with the settings that AddActiveActiveClient needs to reach this world.
        [ $# -gt 0 ] || { echo "usage: $0 COMMAND, such as: $0 dotnet run" >&2; exit 2; }
        while IFS= read -r setting; do export "$setting"; done < "$0.env" || exit
        exec "$@"
        """;

    /// <summary>In the format that editors read: one variable per line.</summary>
    public static void Write(string file, IEnumerable<KeyValuePair<string, string>> settings) =>
        Write(file, Private, settings.Select(setting => $"{setting.Key}={setting.Value}").Order(StringComparer.Ordinal));

    /// <summary>Writes the settings of a front end in a gateway's site, and the script that applies them.</summary>
    public static void WriteClient(WorldFolder folder, ProcessSpec gateway)
    {
        var script = folder.ClientOf(gateway.Site);
        var settings = PlannedWorld.ClientSettings(OwnPrograms.WithWebKeys(gateway.Environment, folder)).ToDictionary();
        Write(script + ".env", PrefixedSettings.Of(settings, new Dictionary<string, string>()));
        Write(script, Private | UnixFileMode.UserExecute, [Script]);
    }

    private static void Write(string file, UnixFileMode mode, IEnumerable<string> lines)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        using var written = new StreamWriter(
            file, new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write, UnixCreateMode = mode });
        foreach (var line in lines) written.WriteLine(line);
    }
}
