using ActiveActive.LocalWorld.Services;

namespace ActiveActive.Tests.LocalWorld;

/// <summary>Where the profile with real services finds PostgreSQL.</summary>
public sealed class PostgresBinariesTests : IDisposable
{
    private readonly string _folder = TestFolder.Create();

    [Fact]
    public void Installed_OnThePathAndInDebiansFolders_ThePathComesFirst()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "the launcher runs no PostgreSQL there.");
        var (own, broken) = (Install("own", "postgres (PostgreSQL) 18beta1 (Ubuntu 18~beta1)"), Install("broken", "what?"));
        var (older, newer) = (Install("debian/15/bin", ""), Install("debian/16/bin", ""));

        var found = PostgresBinaries.Installed($"{_folder}::{broken}:{own}", Path.Combine(_folder, "debian"));

        Assert.Equal([new(own, 18), new(newer, 16), new PostgresBinaries(older, 15)], found);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private string Install(string name, string version)
    {
        var folder = Directory.CreateDirectory(Path.Combine(_folder, name)).FullName;
        foreach (var program in new[] { "initdb", "postgres" })
        {
            // Written by another process: a child that this one starts meanwhile would hold the file open, and keep it from running.
            using var writer = System.Diagnostics.Process.Start(
                "/bin/sh",
                ["-c", "printf '%s' \"$1\" > \"$0\" && chmod +x \"$0\"", Path.Combine(folder, program), $"#!/bin/sh\necho '{version}'\n"]);
            writer.WaitForExit();
        }

        return folder;
    }
}
