using ActiveActive.LocalWorld.Launch;
using ActiveActive.LocalWorld.Processes;
using ActiveActive.LocalWorld.Supervision;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.Tests.LocalWorld;

/// <summary>Holds and releases of a site, of processes that are not started: what is waited for does not come by itself.</summary>
public sealed class SupervisorTests : IDisposable
{
    private readonly string _folder = TestFolder.Create();
    private readonly Supervisor _supervisor;

    public SupervisorTests() => _supervisor = new Supervisor(
        [.. new[] { ("a", ProcessRole.Store), ("a", ProcessRole.Silo), ("b", ProcessRole.Store) }.Select(p =>
        {
            var name = $"{p.Item2}-{p.Item1}";
            return new SupervisedProcess(
                new ProcessSpec { Name = name, Site = p.Item1, Kind = "test", Role = p.Item2, FileName = "/bin/false", Arguments = [],
                    Probe = new Never() },
                new RotatingLog(Path.Combine(_folder, name), TimeProvider.System), new NoChildren(), TimeProvider.System,
                NullLogger.Instance);
        })]);

    [Fact]
    public async Task Release_SiteIsHeldAgain_EndsIt()
    {
        _supervisor.HoldSite("a");
        var release = _supervisor.ReleaseSiteAsync("a", TestContext.Current.CancellationToken);
        Assert.False(release.IsCompleted);

        _supervisor.HoldSite("a");

        Assert.False(await release.WaitAsync(LastResort.Limit, TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task Release_SiteIsReleasedAgain_OnlyTheLastGoesOn()
    {
        _supervisor.HoldSite("a");
        var first = _supervisor.ReleaseSiteAsync("a", TestContext.Current.CancellationToken);
        var second = _supervisor.ReleaseSiteAsync("a", TestContext.Current.CancellationToken);

        Assert.False(await first.WaitAsync(LastResort.Limit, TestContext.Current.CancellationToken));
        Assert.False(second.IsCompleted);
        _supervisor.HoldSite("a");
        Assert.False(await second.WaitAsync(LastResort.Limit, TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task Release_OtherSiteIsHeld_GoesOn()
    {
        using var end = new CancellationTokenSource();
        var release = _supervisor.ReleaseSiteAsync("a", end.Token);

        _supervisor.HoldSite("b");
        Assert.False(release.IsCompleted);
        await end.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => release);
    }

    public void Dispose()
    {
        foreach (var process in _supervisor.Processes) process.Dispose();
    }

    private sealed class Never : IReadinessProbe
    {
        public Task<string?> CheckAsync(CancellationToken cancellationToken) => Task.FromResult<string?>("never");
    }

    private sealed class NoChildren : IChildRegistry
    {
        public ChildProcess Start(ProcessSpec spec, RotatingLog log) => throw new InvalidOperationException("nothing is started here");

        public void Ended(ChildProcess child) => throw new InvalidOperationException("nothing was started here");
    }
}
