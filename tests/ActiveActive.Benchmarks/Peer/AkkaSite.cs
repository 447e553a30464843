using ActiveActive.Benchmarks.Hosting;
using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using Akka.DistributedData;

namespace ActiveActive.Benchmarks.Peer;

/// <summary>One site of replicated counters on Akka.NET Distributed Data, with its default settings for replication.</summary>
internal static class AkkaSite
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    public static async Task<int> ServeAsync(int port, int seedPort, string file, CancellationToken cancellationToken)
    {
        // The default frames are too small for the changes of 2,000 counters, and a busy machine must not end the cluster.
        var settings = ConfigurationFactory.ParseString($$"""
            akka.loglevel = OFF
            akka.actor.provider = cluster
            akka.remote.dot-netty.tcp {
              hostname = 127.0.0.1
              port = {{port}}
              maximum-frame-size = 4000000b
              send-buffer-size = 4000000b
              receive-buffer-size = 4000000b
            }
            akka.cluster.seed-nodes = ["akka.tcp://peer@127.0.0.1:{{seedPort}}"]
            akka.cluster.failure-detector.acceptable-heartbeat-pause = 30s
            akka.cluster.distributed-data.durable {
              keys = ["*"]
              store-actor-class = "{{typeof(FlushedLog).AssemblyQualifiedName}}"
              file = "{{file}}"
            }
            """);
        using var system = ActorSystem.Create("peer", settings.WithFallback(DistributedData.DefaultConfig()));
        var (cluster, replicator) = (Cluster.Get(system), DistributedData.Get(system).Replicator);
        var joined = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        cluster.RegisterOnMemberUp(joined.SetResult);

        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        await using var app = builder.Build();
        app.MapPost(Counters.Route, AddAsync);
        app.MapGet(Counters.Route, GetAsync);
        await app.StartAsync(cancellationToken);
        await joined.Task.WaitAsync(Patience, cancellationToken);
        await BenchmarkProcess.ServeAsync(app.Urls.Single(), cancellationToken);
        return 0;

        async Task<IResult> AddAsync(string key, CounterDelta change)
        {
            var update = Dsl.Update(new PNCounterKey(key), PNCounter.Empty, WriteLocal.Instance, c => c.Increment(cluster, change.Delta));
            return await replicator.Ask(update, Patience, CancellationToken.None) is UpdateSuccess
                ? Results.Ok(new { ok = true }) : Results.StatusCode(StatusCodes.Status503ServiceUnavailable);
        }

        async Task<CounterValue> GetAsync(string key) =>
            new(await replicator.Ask(Dsl.Get(new PNCounterKey(key), ReadLocal.Instance), Patience, CancellationToken.None)
                is GetSuccess found ? (long)((PNCounter)found.Data).Value : 0);
    }
}
