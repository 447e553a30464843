using System.Collections.Concurrent;

namespace ActiveActive.Tests;

/// <summary>Temporary folders, each one test's own.</summary>
internal static class TestFolder
{
    private static readonly ConcurrentBag<string> Created = [];

    // Not an assembly fixture: other fixtures may still use their folders when that is disposed.
    static TestFolder() => AppDomain.CurrentDomain.ProcessExit += (_, _) => DeleteAll();

    /// <summary>An empty folder, deleted when the test program exits. A fixture that writes much deletes it sooner.</summary>
    public static string Create()
    {
        var folder = Directory.CreateTempSubdirectory("aa-test-").FullName;
        Created.Add(folder);
        return folder;
    }

    /// <summary>An empty folder that servers running as another user may enter. The caller deletes it, or keeps it for its logs.</summary>
    public static string CreateForWorld()
    {
        var folder = Directory.CreateTempSubdirectory("aa-world-").FullName;
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(folder, File.GetUnixFileMode(folder) | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute);
        return folder;
    }

    private static void DeleteAll()
    {
        foreach (var folder in Created.Where(Directory.Exists))
            try
            {
                Directory.Delete(folder, recursive: true);
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                Console.Error.WriteLine($"{folder} is left behind: {error.Message}");
            }
    }
}
