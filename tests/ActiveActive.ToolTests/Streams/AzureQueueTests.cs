using ActiveActive.Tests.Habits;
using ActiveActive.Tests.Merging;
using ActiveActive.Tests.Sharing;
using Azure.Storage.Queues;
using Orleans.Configuration;
using Orleans.Streams;

namespace ActiveActive.Tests.Streams;

/// <summary>S17 with Orleans' own provider for Azure queues, on Microsoft's emulator.</summary>
public sealed class AzureQueueTests(PrivateAzureStorage azure) : IClassFixture<PrivateAzureStorage>
{
    private const string Queue = "news-0";

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Application_MovesInWithEventsInItsQueue_TheyArriveOnceAndFirst_AndFrontEndsStillPublishAndSubscribe()
    {
        var (queues, topic) = (new QueueServiceClient(azure.ConnectionString()), new Topic());
        string[] old = [.. Enumerable.Range(1, 100).Select(number => $"old{number}")];
        await LeaveInQueueAsync(topic, old);

        await using var sites = await ScriptedSites.StartSharedAsync(
            silo => silo.AddMemoryGrainStorage("PubSubStore").AddAzureQueueStreams("news", streams => streams.ConfigureAzureQueue(Reach)),
            ("Sharing:Strong:0", "stream:news"));
        await topic.In(sites.B.Services).OnNextAsync("new");
        await topic.ExpectAsync($"{string.Join(' ', old)} new", Topic.Everybody);

        await using var front = await FrontEnds.StartAsync(sites, client => client.AddAzureQueueStreams("news", Reach));
        var stream = front.Services.GetRequiredService<IClusterClient>().GetStreamProvider("news")
            .GetStream<string>(Topic.ForAll, topic.Key);
        await stream.SubscribeAsync((what, _) => topic.HearAsync("front", what));
        await stream.OnNextAsync("from-front");
        await topic.ExpectAsync("from-front", "front");
        await topic.In(sites.A.Services).OnNextAsync("last");

        await topic.ExpectAsync("from-front last", "front");
        await topic.ExpectAsync($"{string.Join(' ', old)} new from-front last", Topic.Everybody);
        await Until.AnswerAsync(
            "the queue to be empty",
            async () => (await queues.GetQueueClient(Queue).GetPropertiesAsync(Stop)).Value.ApproximateMessagesCount, left => left == 0);
    }

    private void Reach(Microsoft.Extensions.Options.OptionsBuilder<AzureQueueOptions> options) => options.Configure(queues =>
    {
        queues.QueueServiceClient = new(azure.ConnectionString());
        queues.QueueNames = [Queue];
    });

    /// <summary>Plain Orleans publishes them, and stops before it has delivered any.</summary>
    private async Task LeaveInQueueAsync(Topic topic, string[] events)
    {
        await using var plain = await PlainSilo.StartAsync(silo => silo.AddMemoryGrainStorage("PubSubStore")
            .AddAzureQueueStreams("news", streams => streams.ConfigureAzureQueue(Reach))
            .Services.Configure<StreamLifecycleOptions>("news", life => life.StartupState = StreamLifecycleOptions.RunState.AgentsStopped));
        foreach (var one in events) await topic.In(plain.Services).OnNextAsync(one);
    }
}
