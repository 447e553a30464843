using System.Net;
using System.Net.Sockets;
using ActiveActive.Silo;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Time.Testing;
using Orleans.Configuration;

namespace ActiveActive.Tests.Silo;

/// <summary>S34: how a silo tells slow from dead, in its cluster and in its own thread pool.</summary>
public sealed class PatienceTests
{
    [Theory]
    [InlineData(null, null, 5, 5)]
    [InlineData(10, null, 10, 40)]
    [InlineData(null, 20, 5, 20)]
    public void Membership_ApplicationsOwnOptions_WinEvenIfSetFirst(int? probe, int? max, int expectedProbe, int expectedMax)
    {
        var services = new ServiceCollection().Configure<ClusterMembershipOptions>(own =>
        {
            if (probe is { } seconds) own.ProbeTimeout = TimeSpan.FromSeconds(seconds);
            if (max is { } most) own.MaxProbeTimeout = TimeSpan.FromSeconds(most);
        });

        services.AddMembershipDefaults(new());

        using var provider = services.BuildServiceProvider();
        var options = provider.GetRequiredService<IOptions<ClusterMembershipOptions>>().Value;
        Assert.Equal(
            (expectedProbe, expectedMax, 3),
            (options.ProbeTimeout.TotalSeconds, options.MaxProbeTimeout.TotalSeconds, options.NumMissedProbesLimit));
    }

    [Fact]
    public async Task Dial_IsRefused_FindsNoSilo() =>
        Assert.False(await CrashDetector.IsListeningAsync(
            new(IPAddress.Loopback, FreePorts.Take()), new FakeTimeProvider(), TestContext.Current.CancellationToken));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Dial_IsAccepted_FindsASiloUnlessAProxyHangsUp(bool greets)
    {
        var stop = TestContext.Current.CancellationToken;
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var dial = CrashDetector.IsListeningAsync((IPEndPoint)listener.LocalEndpoint, new FakeTimeProvider(), stop);

        using (var accepted = await listener.AcceptSocketAsync(stop))
            if (greets) await accepted.SendAsync(new byte[1], stop);

        Assert.Equal(greets, await dial);
    }

    [Theory]
    [InlineData(2, 38, 0, 4)] // all threads block
    [InlineData(32, 8, 0, 40)] // no more than there is work
    [InlineData(400, 9_000, 0, StarvationGuard.MaxThreads)]
    [InlineData(2, 0, 0, 0)] // nothing waits
    [InlineData(2, 30, 20, 0)] // the queue moves
    [InlineData(2, 100_000, 5_000, 0)] // a burst of short work
    public void Pool_GetsThreads_OnlyWhileLongWorkHoldsItUp(int threads, int queued, int completed, int expected) =>
        Assert.Equal(expected, StarvationGuard.ThreadsNeeded(threads, queued, completed));
}
