using ActiveActive.LocalWorld.Launch;
using ActiveActive.LocalWorld.Processes;
using ActiveActive.LocalWorld.Supervision;
using ActiveActive.World;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.Tests.LocalWorld;

/// <summary>A process that ends at once until a file is there: it is given up, tells why, and is started again on command.</summary>
public sealed class SupervisedProcessTests : IAsyncDisposable
{
    private readonly string _folder = TestFolder.Create();
    private readonly SupervisedProcess _process;
    private readonly Supervisor _supervisor;

    public SupervisedProcessTests()
    {
        _process = new SupervisedProcess(
            new ProcessSpec
            {
                Name = "store-b", Site = "b", Kind = "test", Role = ProcessRole.Store, Probe = new Exists(Mended),
                FileName = Command[0], Arguments = Command[1..], StopWithin = TimeSpan.Zero,
            },
            new RotatingLog(Path.Combine(_folder, "log"), TimeProvider.System), new Children(), TimeProvider.System, NullLogger.Instance);
        _supervisor = new Supervisor([_process]);
    }

    private string[] Command
    {
        get
        {
            const string OfUnix = "test -e \"$0\" && exec tail -f \"$0\"; echo 'no room: password=hunter2'; echo '   at Main()'; exit 2";
            if (!OperatingSystem.IsWindows()) return ["/bin/sh", "-c", OfUnix, Mended];
            var batch = Path.Combine(_folder, "store.cmd");
            File.WriteAllLines(
                batch, ["@echo off", ":up", "if exist \"%~dp0mended\" goto up", "echo no room: password=hunter2", "exit 2"]);
            return ["cmd", "/c", batch];
        }
    }

    private string Mended => Path.Combine(_folder, "mended");

    [Fact]
    public async Task Process_GivenUp_TellsItsLastWords_AndIsStartedAgainOnCommand()
    {
        _process.Start();
        await UntilAsync(state => state.Final);
        await Until.HoldsAsync("its last words", () => Task.FromResult(
            _process.Ended is { IsGivenUp: true, LastWords: ["no room: password=…"] } ? null : string.Join('/', _process.LastLines)));

        _supervisor.StartAgain("store-b");
        await UntilAsync(state => state is { Final: true, Incarnation: 2 });
        await File.WriteAllTextAsync(Mended, "", TestContext.Current.CancellationToken);
        _supervisor.StartAgain("store-b");
        await UntilAsync(state => state.Status == WorldStatus.Up);

        Assert.Null(_process.Ended);
        Assert.Contains("was not given up",
            Assert.Throws<ConflictException>(() => _supervisor.StartAgain("store-b")).Message, StringComparison.Ordinal);
        Assert.Throws<NotFoundException>(() => _supervisor.StartAgain("store-c"));
    }

    [Fact]
    public async Task Process_OfAWorldThatHasStopped_IsNotStartedAgain()
    {
        _process.Start();
        await UntilAsync(state => state.Final);
        await _process.StopAsync(CancellationToken.None);

        Assert.False(_process.StartAgain());
    }

    public async ValueTask DisposeAsync()
    {
        await _process.StopAsync(CancellationToken.None);
        _process.Dispose();
    }

    private Task<ProcessState> UntilAsync(Func<ProcessState, bool> wanted) =>
        _process.WaitAsync(wanted, TestContext.Current.CancellationToken).WaitAsync(LastResort.Limit);

    private sealed class Exists(string file) : IReadinessProbe
    {
        public Task<string?> CheckAsync(CancellationToken cancellationToken) => Task.FromResult(File.Exists(file) ? null : "not mended");
    }

    private sealed class Children : IChildRegistry
    {
        public ChildProcess Start(ProcessSpec spec, RotatingLog log) => ChildProcess.Start(spec, "supervised-process-tests", log);

        public void Ended(ChildProcess child)
        {
        }
    }
}
