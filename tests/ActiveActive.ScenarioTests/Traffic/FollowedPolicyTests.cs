using System.Collections.Immutable;
using System.Text.Json;
using ActiveActive.Tests.Strong;
using ActiveActive.Traffic;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActiveActive.Tests.Traffic;

/// <summary>T1: a .NET client follows the operators' shared policy if it opts in, and its own otherwise.</summary>
public sealed class FollowedPolicyTests
{
    [Fact]
    public async Task Program_ThatFollowsThePolicy_TakesEachChangeOfIt()
    {
        await using var world = await StrongWorld.StartAsync(silosAtA: 1, silosAtB: 1);
        using var follower = await ConnectAsync(world, follows: true);
        using var other = await ConnectAsync(world, follows: false);
        var seen = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var again = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        follower.Services.GetRequiredService<ITrafficControl>().Changed += snapshot =>
        {
            if (snapshot.Policy.Drained.Contains(StrongWorld.B)) seen.TrySetResult();
            if (snapshot.Policy.Drained.Contains(StrongWorld.A)) again.TrySetResult();
        };

        var revision = await AgreeAsync(world, 0, 1, StrongWorld.B);
        await seen.Task.WaitAsync(LastResort.Limit);
        await AgreeAsync(world, revision, 2, StrongWorld.A);
        await again.Task.WaitAsync(LastResort.Limit);

        Assert.Equal(PolicyVersion.Initial, other.Services.GetRequiredService<ITrafficControl>().Policy.Version);
    }

    private static async Task<long> AgreeAsync(StrongWorld world, long known, long counter, SiteId drained)
    {
        var policy = TrafficPolicy.Initial with
        {
            Version = new PolicyVersion(counter, "gateway-a"),
            Drained = ImmutableSortedSet.Create(drained),
        };
        var content = JsonSerializer.SerializeToUtf8Bytes(PolicyDocument.From(policy), PolicyJson.Default.PolicyDocument);
        return (await world["a-1"].Grains.GetGrain<IAgreedDocumentGrain>("traffic-policy").ReplaceAsync(known, content))!.Value;
    }

    private static async Task<IHost> ConnectAsync(StrongWorld world, bool follows)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Services.AddMultiClusterClient(options =>
        {
            (options.HomeSite, options.FollowPolicy, options.BusyLimit) = (StrongWorld.A, follows, 1);
            foreach (var place in world.Places)
                options.AddCluster(place.Site, client =>
                    client.UseLocalhostClustering(place.GatewayPort, serviceId: "test", clusterId: place.Site.Value));
        });
        var host = builder.Build();
        await host.StartAsync(TestContext.Current.CancellationToken);
        return host;
    }
}
