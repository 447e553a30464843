using ActiveActive.Client.Commands;
using ActiveActive.Client.World;
using ActiveActive.Operator;
using ActiveActive.Operator.Backup;
using ActiveActive.Store;

namespace ActiveActive.Tests.Backup;

/// <summary>What an operator reads and a script tests, where no store is needed to know it.</summary>
public sealed class BackupCommandTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("backup-").FullName;
    private int _groups;

    private string FileName => Path.Combine(_folder, "site.backup");

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Check_OfAWholeBackup_SaysWhatItHolds()
    {
        await WriteAsync(replaces: false);

        var (code, output, _) = await RunAsync("backup", "check", FileName);

        Assert.Equal(ClientProgram.Ok, code);
        Assert.Contains("service 'shop', site a, of 2024-10-04", output, StringComparison.Ordinal);
        Assert.Contains("1 records of strong state", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Check_OfOneThatIsCutOff_FailsAndSaysSo()
    {
        await WriteAsync(replaces: false);
        await using (var file = File.OpenWrite(FileName)) file.SetLength(file.Length - 1);

        var (code, _, error) = await RunAsync("backup", "check", FileName);

        Assert.Equal(ClientProgram.Failed, code);
        Assert.Contains("it is cut off", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--to FILE is required", "backup")]
    [InlineData("cannot be read", "backup", "check", "nowhere")]
    [InlineData("--from", "restore")]
    public async Task Command_WithAFileMissing_IsAWrongCommandLine(string expected, params string[] command)
    {
        var (code, _, error) = await RunAsync(command);

        Assert.Equal(ClientProgram.Usage, code);
        Assert.Contains(expected, error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Write_FileIsThere_LeavesItUnlessToldOtherwise()
    {
        await WriteAsync(replaces: false);
        var before = await File.ReadAllBytesAsync(FileName, Cancelled);

        var error = await Assert.ThrowsAsync<UsageException>(() => WriteAsync(replaces: false));

        Assert.Contains("--force", error.Message, StringComparison.Ordinal);
        Assert.Equal(before, await File.ReadAllBytesAsync(FileName, Cancelled));
        await WriteAsync(replaces: true);
    }

    /// <summary>It holds what customers told, and no name promises what is not there.</summary>
    [Fact]
    public async Task Write_Fails_LeavesNothing()
    {
        await Assert.ThrowsAsync<StoreException>(() => BackupFile.WriteAsync<int>(
            FileName, replaces: false, _ => throw new StoreException(CallOutcome.NotApplied, "away")));
        Assert.Empty(Directory.GetFiles(_folder));

        await WriteAsync(replaces: false);
        if (!OperatingSystem.IsWindows())
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(FileName));
    }

    /// <summary>O7.</summary>
    [Fact]
    public async Task Write_WhileAnotherHasStalled_LeavesOneWholeFileAndNoRemains()
    {
        await File.WriteAllTextAsync($"{FileName}.0123abcd.unfinished", "of a run that was killed", Cancelled);

        await BackupFile.WriteAsync(FileName, replaces: true, async stream =>
        {
            stream.Write("first half, "u8);
            await stream.FlushAsync(Cancelled);
            await WriteAsync(replaces: true);
            stream.Write("second half"u8);
            return (await RunAsync("backup", "check", FileName)).Code is 0 ? 0 : throw new InvalidOperationException("it is unusable");
        });

        Assert.Equal("first half, second half", await File.ReadAllTextAsync(Assert.Single(Directory.GetFiles(_folder)), Cancelled));
    }

    [Fact]
    public async Task Check_OfOneWithoutDamagedStates_SaysThatItIsIncomplete()
    {
        await WriteAsync(replaces: false, skipped: 2);

        Assert.Contains("INCOMPLETE: 2 damaged", (await RunAsync("backup", "check", FileName)).Output, StringComparison.Ordinal);
    }

    /// <summary>S32: an operator hears of it while the stores are still full.</summary>
    [Theory]
    [InlineData(2, ClientProgram.Ok, "can be restored with --affinity key")]
    [InlineData(1, ClientProgram.Failed, "cannot be regrouped: there is no group 1")]
    [InlineData(0, ClientProgram.Usage, "this backup has none")]
    public async Task Check_WithARule_SaysWhetherItCanBeRegrouped(int groups, int expectedCode, string expected)
    {
        _groups = groups;
        await WriteAsync(replaces: false);

        var (code, output, error) = await RunAsync("backup", "check", FileName, "--affinity", "key");

        Assert.Contains(expected, (output + error).ReplaceLineEndings(" "), StringComparison.Ordinal);
        Assert.Equal(expectedCode, code);
    }

    private Task<BackupSummary> WriteAsync(bool replaces, int skipped = 0) => BackupFile.WriteAsync(FileName, replaces, async stream =>
    {
        var at = DateTimeOffset.UnixEpoch.AddDays(20_000);
        using var writer = await BackupWriter.CreateAsync(
            stream, new BackupHeader { Id = "1f", ServiceId = "shop", Site = "a", BeganAt = at, Groups = _groups }, Cancelled);
        await writer.WriteAsync(new BackupRecord(BackupPart.Strong, 1, "", [new("p", "1"u8.ToArray())]), Cancelled);
        writer.Skipped = skipped;
        return await writer.CompleteAsync(at, Cancelled);
    });

    private static async Task<(int Code, string Output, string Error)> RunAsync(params string[] command)
    {
        using var output = new StringWriter();
        using var error = new StringWriter();
        var code = await OperatorProgram.RunAsync(command, output, error, _ => null, Cancelled);
        return (code, output.ToString(), error.ToString());
    }
}
