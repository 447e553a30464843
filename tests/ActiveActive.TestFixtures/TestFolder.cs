using System.Collections.Concurrent;
using Xunit.Sdk;
using Xunit.v3;

namespace ActiveActive.Tests;

/// <summary>Temporary folders, each one test's own.</summary>
internal static class TestFolder
{
    private static readonly ConcurrentBag<string> Created = [];

    /// <summary>An empty folder, deleted after the last test. A fixture that writes much deletes it sooner.</summary>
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

    public static void DeleteAll()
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

    /// <summary>Runs after the assembly fixtures, which may use their folders until they are disposed.</summary>
    /// <remarks>Not as the process exits: xunit fails a run that takes long to exit, and deleting waits for the disk.</remarks>
    internal sealed class Cleanup : ITestPipelineStartup
    {
        public ValueTask StartAsync(IMessageSink diagnosticMessageSink) => default;

        public ValueTask StopAsync()
        {
            DeleteAll();
            return default;
        }
    }
}
