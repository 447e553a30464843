using System.Collections.Concurrent;
using ActiveActive.Arbitration;
using ActiveActive.Operations;
using ActiveActive.Testing;
using ActiveActive.Tests.Sharing;
using Orleans.Concurrency;

namespace ActiveActive.Tests.Habits;

/// <summary>S26: a call that has not run waits for its grain, and a one-way call for however long that takes.</summary>
public sealed class WaitingCallTests(SharedSites shared) : IClassFixture<SharedSites>
{
    private readonly ScriptedSites _sites = shared.Sites;
    private readonly string _key = ScriptedSites.NewKey();
    private readonly ConcurrentQueue<int> _ran = [];

    [Fact]
    public async Task OneWayCalls_SentDuringACut_EachRunsOnceAfterIt()
    {
        var other = await OtherSiteAsync();
        _sites.Sites.Cut();
        await SendAsync(other, 100);
        await Until.TrueAsync("all to be kept", () => other.Services.GetRequiredService<OneWayCalls>().Count == 100);

        _sites.Sites.Heal();

        await ExpectAsync(100);
    }

    [Fact]
    public async Task OneWayCalls_QueuedWhenTheirSiteStops_FollowTheirGrain()
    {
        await using var sites = await SharedSites.StartAsync();
        var (group, busy) = (sites.A.Services.GetRequiredService<StrongStateRuntime>().Activations[new(0)], new Signal());
        var first = sites.A.Grains.Script<InField>(_key).DoAsync(_ =>
        {
            busy.SetResult();
            return Until.TrueAsync("the stop to begin", () => group.IsLeaving);
        });
        await busy.WaitAsync();
        await SendAsync(sites.A, 100);

        await Task.WhenAll(first, sites.WithoutLullAsync(() => sites.A.StopAsync()));

        await ExpectAsync(100);
    }

    [Fact]
    public async Task OneWayCall_OutlastsItsTimeout_IsNotCancelled()
    {
        var grain = (await OtherSiteAsync()).Grains.GetGrain<ILongJob>(_key);
        await grain.RunAsync([], TestContext.Current.CancellationToken);
        await Until.AnswerAsync("the job to begin", grain.IsCancelledAsync, isCancelled => isCancelled is not null);

        await Assert.ThrowsAsync<TimeoutException>(grain.JoinAsync);

        Assert.False(await grain.IsCancelledAsync());
        await grain.EndAsync();
    }

    [Fact]
    public async Task OneWayCalls_PastTheMemoryForThem_AreReported()
    {
        await using var sites = await SharedSites.StartAsync(("Strong:MaxWaitingBytes", $"{1 << 20}"));
        sites.Sites.Cut();

        for (var i = 0; i < 11; i++) await sites.B.Grains.GetGrain<ILongJob>(_key).RunAsync(new byte[100_000], CancellationToken.None);

        foreach (var kind in new[] { "WorkPilesUp", "WorkDropped" })
            await Until.TrueAsync(kind, () => sites.B.Services.GetRequiredService<Checkup>().Read().Any(found => found.Kind == kind));
    }

    /// <summary>One after the other, they would outlast their timeout.</summary>
    [Fact]
    public async Task Calls_OverADelayedLink_TravelSideBySide()
    {
        var grain = (await OtherSiteAsync()).Grains.Script<InField>(_key);
        _sites.Sites.Delay(TimeSpan.FromMilliseconds(250));

        await Task.WhenAll(Enumerable.Range(0, 400).Select(call => grain.AskAsync(_ => RunAsync(call))));

        _sites.Sites.Heal();
        await ExpectAsync(400);
    }

    [Fact]
    public async Task Call_ItsOwnerIsLost_WaitsForTheNext()
    {
        await using var sites = await SharedSites.StartAsync(("Strong:LeaseDuration", "5s"), ("Silo:ResponseTimeout", "3m"));
        await sites.A.KillAsync();

        await sites.B.Grains.Script<InField>(_key).AskAsync(_ => RunAsync(0));

        Assert.Equal([0], _ran);
    }

    private async Task<TestSite> OtherSiteAsync() => await _sites.OwnerAsync() == _sites.A ? _sites.B : _sites.A;

    private Task SendAsync(TestSite from, int calls) =>
        Task.WhenAll(Enumerable.Range(0, calls).Select(call => from.Grains.Script<InField>(_key).SendAsync(_ => RunAsync(call))));

    private Task<int> RunAsync(int call)
    {
        _ran.Enqueue(call);
        return Task.FromResult(call);
    }

    private async Task ExpectAsync(int calls)
    {
        await Until.AnswerAsync($"{calls} calls to run", () => Task.FromResult(_ran.Count), count => count >= calls);
        Assert.Equal(Enumerable.Range(0, calls), _ran.Order());
    }
}

[Alias("test.ILongJob")]
public interface ILongJob : IGrainWithStringKey
{
    [Alias("Run"), OneWay, ResponseTimeout("00:00:00.050")]
    Task RunAsync(byte[] input, CancellationToken cancellationToken);

    [Alias("Join"), ResponseTimeout("00:00:00.500")]
    Task JoinAsync();

    [Alias("IsCancelled")]
    Task<bool?> IsCancelledAsync();

    [Alias("End")]
    Task EndAsync();
}

[GrainType("test.LongJob"), Reentrant]
public sealed class LongJob : Grain, ILongJob
{
    private readonly Signal _ended = new();
    private CancellationToken? _token;

    public Task RunAsync(byte[] input, CancellationToken cancellationToken)
    {
        _token = cancellationToken;
        return _ended.Task;
    }

    public Task JoinAsync() => _ended.Task;

    public Task<bool?> IsCancelledAsync() => Task.FromResult(_token?.IsCancellationRequested);

    public Task EndAsync() => Task.FromResult(_ended.TrySetResult());
}
