using ActiveActive.Gateway.Admin.Drills;
using ActiveActive.World;

namespace ActiveActive.Tests.Drills;

/// <summary>Where no local world makes faults, a program of the operator's does.</summary>
[System.Runtime.Versioning.UnsupportedOSPlatform("windows")]
public sealed class DrillFaultsTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("drill-faults-").FullName;

    [Fact]
    public async Task Command_IsToldWhatToDo_AndWhatToEnd()
    {
        var faults = Faults("""printf '%s|' "$@" >> "$(dirname "$0")/told" """);
        var fault = await faults.ResolveAsync(new FaultStep("kill", "store:b", TimeSpan.FromSeconds(5), null), default);

        await faults.BeginAsync(fault, default);
        await faults.EndAsync(fault, default);

        Assert.Equal("begin|kill|store:b|5|end|kill|store:b|5|", File.ReadAllText(Path.Combine(_folder, "told")));
        Assert.False(faults.IsInstant(fault));
    }

    /// <summary>It comes back from the arbiter, where others may write.</summary>
    [Theory]
    [InlineData("kill", "a-1;reboot")]
    [InlineData("kill", "$(reboot)")]
    [InlineData("kill", "a-1\n")]
    [InlineData("kill", "--all")]
    [InlineData("--help", "a-1")]
    public async Task Command_RecordNamesNoFaultOfADrill_IsNotStarted(string kind, string target)
    {
        var faults = Faults("""touch "$(dirname "$0")/started" """);

        await Assert.ThrowsAsync<ConflictException>(() => faults.BeginAsync(new DrillFault(kind, target, 1, null), default));
        await faults.EndAsync(new DrillFault(kind, target, 1, null), default);

        Assert.False(File.Exists(Path.Combine(_folder, "started")));
    }

    [Fact]
    public async Task Command_Fails_ItsWordsAreTheReason()
    {
        var failed = await Assert.ThrowsAsync<ConflictException>(
            () => Faults("echo no such pod >&2; exit 3").BeginAsync(new DrillFault("kill", "b-1", 1, null), default));

        Assert.Contains("exit code 3: no such pod", failed.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task NobodyMakesFaults_SaysWhatToSet() => Assert.Contains(
        "Drills:FaultCommand", (await Assert.ThrowsAsync<ConflictException>(
            () => new DrillFaults(new DrillSettings(null, null, []), null!, TimeProvider.System)
                .BeginAsync(new DrillFault("kill", "b-1", 1, null), default)))
            .Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("silo:b", "b-2")]
    [InlineData("store:b", "store-b")]
    [InlineData("site:b", "site:b")]
    [InlineData("link:a-b", "link:a-b")]
    [InlineData("a-1", "a-1")]
    public void Resolve_APartOfASite_IsAProcess(string target, string process) => Assert.Equal(process, DrillFaults.Resolve(target, World));

    [Fact]
    public void Resolve_APartThatIsNotThere_IsRefused() =>
        Assert.Equal("target", Assert.Throws<InvalidRequestException>(() => DrillFaults.Resolve("hub:b", World)).Field);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static readonly WorldDocument World = new()
    {
        Silos = [Process("a-1", "a"), Process("b-1", "b"), Process("b-2", "b")],
        Stores = [Process("store-b", "b"), Process("sql-b", "b") with { Kind = "postgres" }],
    };

    private static WorldProcess Process(string name, string site) => new() { Name = name, Site = site };

    private DrillFaults Faults(string script)
    {
        var program = Path.Combine(_folder, "fault.sh");
        Tool.WriteScript(program, script);
        return new DrillFaults(new DrillSettings(program, null, []), null!, TimeProvider.System);
    }
}
