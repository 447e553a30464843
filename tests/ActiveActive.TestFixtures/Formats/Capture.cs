using ActiveActive.Tests.Architecture;

namespace ActiveActive.Tests.Formats;

/// <summary>Checks a format against its captured samples; <c>README.md</c> beside this file explains how to recapture.</summary>
internal static class Capture
{
    private static readonly bool IsCapturing = Environment.GetEnvironmentVariable("CAPTURE_FORMATS") == "1";
    private static readonly string Folder = Path.Combine(Repository.Root, "tests", "ActiveActive.Tests", "Formats", "Captured");

    /// <summary>Checks that every captured version still reads correctly, and that the newest matches what is written today.</summary>
    /// <param name="format">Name of the format.</param>
    /// <param name="version">The version written today.</param>
    /// <param name="written">What is written today.</param>
    /// <param name="read">Reads bytes of any version, and says what they mean.</param>
    /// <param name="meaning">What they mean.</param>
    public static void Holds<T>(string format, int version, ReadOnlySpan<byte> written, Func<byte[], T> read, T meaning) =>
        HoldsAsync(format, version, Printable.WriteLines(written), text => Task.FromResult(read(Printable.Read(text))), meaning)
        .GetAwaiter().GetResult();

    /// <summary>The same for what is text already.</summary>
    public static async Task HoldsAsync<T>(string format, int version, string written, Func<string, Task<T>> read, T meaning)
    {
        var newest = Path.Combine(Folder, $"{format}.v{version}.txt");
        if (IsCapturing) await File.WriteAllTextAsync(newest, written);
        Assert.True(File.Exists(newest), $"{newest} is missing: capture it as Formats/README.md says.");
        Assert.Equal(await File.ReadAllTextAsync(newest), written);
        foreach (var file in Directory.GetFiles(Folder, $"{format}.v*.txt").Order(StringComparer.Ordinal))
            Assert.Equal(meaning, await read(await File.ReadAllTextAsync(file)));
    }

    /// <summary>The bytes of every captured version of a format.</summary>
    public static byte[][] SamplesOf(string format) =>
        [.. Directory.GetFiles(Folder, $"{format}.v*.txt").Order(StringComparer.Ordinal).Select(File.ReadAllText).Select(Printable.Read)];
}
