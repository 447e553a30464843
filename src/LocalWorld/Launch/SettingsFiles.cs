using ActiveActive.LocalWorld.Processes;
using ActiveActive.Planning;

namespace ActiveActive.LocalWorld.Launch;

/// <summary>Settings for programs that the user starts. Only the user may read them: they contain the database password.</summary>
internal static class SettingsFiles
{
    /// <summary>It does not source the file, whose values have spaces and semicolons without quotes.</summary>
    private const string Script = """
        #!/bin/sh
        # Runs a command with the settings that AddActiveActiveClient needs to reach this world.
        [ $# -gt 0 ] || { echo "usage: $0 COMMAND, such as: $0 dotnet run" >&2; exit 2; }
        while IFS= read -r setting; do export "$setting"; done < "$0.env" || exit
        exec "$@"
        """;

    /// <summary>The same for Windows. The file is UTF-8, and <c>for</c> reads it in the console's code page.</summary>
    private const string Batch = """
        @echo off
        rem Runs a command with the settings that AddActiveActiveClient needs to reach this world.
        if "%~1"=="" (echo usage: %~nx0 COMMAND, such as: %~nx0 dotnet run 1>&2 & exit /b 2)
        setlocal
        for /f "tokens=2 delims=:." %%p in ('chcp') do set CodePage=%%p
        chcp 65001 > nul
        for /f "usebackq delims=" %%s in ("%~dpn0.env") do set "%%s"
        chcp %CodePage% > nul
        %*
        """;

    /// <summary>In the format that editors read: one variable per line.</summary>
    public static void Write(string file, IEnumerable<KeyValuePair<string, string>> settings) =>
        PrivateFile.Write(file, Lines(settings.Select(setting => $"{setting.Key}={setting.Value}").Order(StringComparer.Ordinal)));

    /// <summary>Writes the settings of a front end in a gateway's site, and the script that applies them.</summary>
    public static void WriteClient(WorldFolder folder, ProcessSpec gateway)
    {
        var script = folder.ClientOf(gateway.Site);
        var settings = PlannedWorld.ClientSettings(OwnPrograms.WithWebKeys(gateway.Environment, folder)).ToDictionary();
        Write(Path.ChangeExtension(script, ".env"), PrefixedSettings.Of(settings, new Dictionary<string, string>()));
        PrivateFile.Write(script, Lines([OperatingSystem.IsWindows() ? Batch : Script]), isExecutable: true);
    }

    private static string Lines(IEnumerable<string> lines) => string.Concat(lines.Select(line => $"{line}\n")).ReplaceLineEndings();
}
