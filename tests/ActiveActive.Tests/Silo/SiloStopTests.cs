using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Time.Testing;

namespace ActiveActive.Tests.Silo;

/// <summary>S12 and S27: the order of a stop, its shares of the time, and how it waits for callers.</summary>
public sealed class SiloStopTests
{
    private static readonly SiloAddress Stopping = SiloAddress.New(System.Net.IPAddress.Loopback, 1, 1);
    private static readonly SiloAddress Staying = SiloAddress.New(System.Net.IPAddress.Loopback, 2, 1);

    [Theory]
    [InlineData(true, "Workers Grains QueuedCalls Link Requests Announcement Ownership Callers Shipment")]
    [InlineData(false, "Link Requests Announcement Workers Grains QueuedCalls Ownership Callers Shipment")]
    public async Task Stop_WhateverTheOrderOfItsSteps_RunsEachPhaseOnceInItsPlace(bool hasSuccessor, string expected)
    {
        var token = TestContext.Current.CancellationToken;
        var stop = new SiloStop(Options.Create(new HostOptions())) { HasSuccessor = () => Task.FromResult(hasSuccessor) };
        var silo = new SiloLifecycleSubject(NullLogger<SiloLifecycleSubject>.Instance);
        var ran = new List<StopPhase>();
        foreach (var phase in Enum.GetValues<StopPhase>().Reverse())
        {
            stop.Join(silo);
            stop.On(phase, (_, _) =>
            {
                ran.Add(phase);
                return Task.CompletedTask;
            });
        }

        await silo.OnStart(token);
        await stop.StoppingAsync(token);
        await silo.OnStop(token);

        Assert.Equal(expected, string.Join(' ', ran));
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(30, 20)]
    [InlineData(120, 30)]
    [InlineData(300, 75)]
    public void ShareOf_Requests_LeavesTheGrainsAThirdAtLeast(int left, int expected) =>
        Assert.Equal(TimeSpan.FromSeconds(expected), SiloStop.ShareOf(StopPhase.Requests, TimeSpan.FromSeconds(left)));

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    public async Task Race_ACallIsStillBeingPlacedWhenItsCallerIsAsked_TheAnswerWaitsForItsSilo(bool goesToStopping, long expected)
    {
        var time = new FakeTimeProvider();
        var call = new OpenCall(new(), Silo: null);
        OpenCall[] open = [call];
        var answer = CallerDrain.AnswerAsync(() => open, Stopping.Equals, time);
        Assert.False(answer.IsCompleted);

        // A later call cannot go to the stopping silo any more.
        open = [call with { Silo = goesToStopping ? Stopping : Staying }, new(new(), Silo: null)];
        time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(expected, await answer);
    }
}
