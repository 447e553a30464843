using System.Diagnostics;
using ActiveActive.WorldTests.Harness;

namespace ActiveActive.WorldTests.Backup;

/// <summary>
/// The drill of the local world: what was acknowledged before a backup began is found again in both sites of a world that was empty
/// (G3, S2).
/// </summary>
[Collection(AloneTests.Name)]
public sealed class BackupDrillTests
{
    [Theory]
    [InlineData("redis", "redis")]
    [InlineData("redis", "a=postgres,b=redis")]
    [InlineData("postgres", "a=redis,b=postgres")]
    public async Task Drill_OnASmallWorld_FindsEverythingAgainInEitherKindOfStore(string from, string into)
    {
        if (WorldFixture.MissingServices() is { } missing) Assert.Skip(missing);
        using var drill = Process.Start(LauncherProcess.StartInfo(
            "backup-drill", "--silos", "1", "--seconds", "5", "--start-within", "600", "--store", from, "--restore-store", into))!;
        drill.StandardInput.Close();
        var (output, errors) = (drill.StandardOutput.ReadToEndAsync(), drill.StandardError.ReadToEndAsync());
        try
        {
            await drill.WaitForExitAsync(TestContext.Current.CancellationToken);
        }
        finally
        {
            // Its warden ends the worlds with it.
            if (!drill.HasExited) drill.Kill();
        }

        var told = await output + await errors;
        TestContext.Current.TestOutputHelper?.WriteLine(told);
        Assert.True(drill.ExitCode == 0, told);
        Assert.Contains("all checks held", told, StringComparison.Ordinal);
        Assert.Contains("MoneyKept", told, StringComparison.Ordinal);
        Assert.Contains("EventsDelivered", told, StringComparison.Ordinal);
    }
}
