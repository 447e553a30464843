using ActiveActive.EventHubs;
using Confluent.Kafka;
using Orleans.Streams;
using ErrorCode = Confluent.Kafka.ErrorCode;

namespace ActiveActive.Tests.EventHubs;

/// <summary>The conformance cases, against Kafka brokers that we did not write.</summary>
public sealed class MockClusterStreamsTests() : HubStreamsConformance(HubProtocol.Kafka)
{
    private protected override TestHub CreateHub(int partitions, bool isSmall = false) => new MockCluster(partitions);
}

/// <summary>What only a cluster of several brokers does: leaders move, brokers refuse, the controller is out of reach.</summary>
public sealed class MockClusterTests : IDisposable
{
    private const int Partitions = 3;

    private readonly Journal _journal = new();
    private readonly ParkingPolicy _policy = new();
    private readonly MockCluster _cluster = new(Partitions);
    private int _sent;

    public void Dispose() => _journal.Dispose();

    [Fact]
    public async Task Leaders_MoveAndOneBrokerStops_EachEventArrivesOnceAndInOrder()
    {
        await using var world = await StartAsync();
        for (var turn = 1; turn <= 3; turn++)
        {
            _cluster.Lead(partition => ((partition + turn) % 3) + 1);
            await SendAndReceiveAsync(world);
        }

        _cluster.Stop(1);
        _cluster.Lead(partition => (partition % 2) + 2);
        await SendAndReceiveAsync(world);

        AssertEachOnceWithoutGaps();
    }

    [Fact]
    public async Task Produce_IsRefusedForAWhile_StoresEachEventOnce()
    {
        await using var world = await StartAsync();

        foreach (var error in (ErrorCode[])[
            ErrorCode.NotEnoughReplicas, ErrorCode.NotEnoughReplicasAfterAppend, ErrorCode.RequestTimedOut, ErrorCode.KafkaStorageError,
            ErrorCode.NotLeaderForPartition])
        {
            _cluster.Refuse(MockCluster.Produce, error, times: 2);
            await SendAndReceiveAsync(world);
        }

        AssertEachOnceWithoutGaps();
    }

    /// <summary>A call either stores its event or fails truthfully, and the next one works.</summary>
    [Fact]
    public async Task Produce_IsRefusedForGood_SaysWhatIsKnownAndGoesOn()
    {
        await using var cluster = _cluster;
        var options = new EventHubStreamOptions { Hub = HubSilos.Hub, ProduceTimeout = LastResort.Limit };
        cluster.Reach(options, HubProtocol.Kafka);
        using var clients = new HubClients(options);
        using var sender = clients.Transport.CreateSender();
        List<int> acknowledged = [];
        var outcomes = new Dictionary<ErrorCode, CallOutcome>();

        foreach (var error in (ErrorCode[])[
            ErrorCode.TopicAuthorizationFailed, ErrorCode.PolicyViolation, ErrorCode.InvalidRecord, ErrorCode.UnknownProducerId,
            ErrorCode.OutOfOrderSequenceNumber])
        {
            cluster.Refuse(MockCluster.Produce, error, times: 1);
            if (await Record.ExceptionAsync(() => SendAsync(-(int)error)) is { } failure)
                outcomes[error] = Assert.IsAssignableFrom<ActiveActiveException>(failure).Outcome;
            await SendAsync((int)error);
        }

        Assert.Equal(CallOutcome.NotApplied, outcomes[ErrorCode.TopicAuthorizationFailed]);
        Assert.Equal(1, clients.Count("activeactive.hub.produce.throttled"));
        Assert.Equal(
            acknowledged, cluster.Consume(new(HubSilos.Hub, 0, 0), acknowledged.Count).Select(m => BitConverter.ToInt32(m.Message.Value)));

        async Task SendAsync(int number)
        {
            await sender.SendAsync(0, HubClients.Events(number, 1));
            acknowledged.Add(number);
        }
    }

    [Fact]
    public async Task Fetch_IsRefusedForAWhile_EachEventArrivesOnceAndInOrder()
    {
        await using var world = await StartAsync();

        foreach (var error in (ErrorCode[])[
            ErrorCode.NotLeaderForPartition, ErrorCode.OffsetOutOfRange, ErrorCode.FencedLeaderEpoch, ErrorCode.TopicAuthorizationFailed])
        {
            _cluster.Refuse(MockCluster.Fetch, error, times: 6);
            await SendAndReceiveAsync(world);
        }

        AssertEachOnceWithoutGaps();
    }

    /// <summary>The client retries the first error without a word. With the second, every query works and only reading does not.</summary>
    [Theory]
    [InlineData(ErrorCode.NotLeaderForPartition, "does not deliver them")]
    [InlineData(ErrorCode.TopicAuthorizationFailed, "authorization failed")]
    public async Task Fetch_IsRefusedAgainAndAgain_ReadingSaysSoUntilItWorks(ErrorCode error, string words)
    {
        await using var world = await StartAsync();
        _cluster.Refuse(MockCluster.Fetch, error, times: 1_000_000);
        await SendAsync(world);

        await Until.AnswerAsync(
            "the reader's error", () => Task.FromResult(world.Health.Reading),
            trouble => trouble?.Error.Contains(words, StringComparison.Ordinal) == true);
        _cluster.StopRefusing(MockCluster.Fetch);

        await ReceiveAsync();
        await Until.AnswerAsync("reading to work again", () => Task.FromResult(world.Health.Reading), trouble => trouble is null);
        AssertEachOnceWithoutGaps();
    }

    /// <summary>No connection drops, and the new topic has other leaders, with lower epochs than the clients have seen.</summary>
    [Fact]
    public async Task Topic_RecreatedAfterLeadersMoved_IsWrittenAndReadAgain()
    {
        await using var world = await StartAsync();
        for (var turn = 0; turn < 4; turn++) _cluster.Lead(partition => ((partition + 1) % 3) + 1);
        await SendAndReceiveAsync(world);
        var before = Enumerable.Range(0, Partitions).Select(world.Partition).ToList();

        _cluster.Recreate();

        await Until.TrueAsync("the readers and the producer to notice", () => _policy.MadeAnew.Count == Partitions
            && world.Log.Lines.Any(line => line.Contains("recreated; replacing the producer", StringComparison.Ordinal)));
        await SendAndReceiveAsync(world);
        Assert.Equal(before.Select(old => (old, world.Partition(old.Partition))), _policy.MadeAnew.OrderBy(pair => pair.Now.Partition));
        AssertEachOnceWithoutGaps();
    }

    /// <summary>Under any other identity it would not find its checkpoint, and deliver everything again.</summary>
    [Fact]
    public async Task Controller_IsOutOfReach_ReadingStartsBehindTheCheckpoint()
    {
        await using var world = await StartAsync();
        for (var partition = 0; partition < Partitions; partition++) await world.WhenAppliedAsync(0, partition);
        await world.StopAsync(0);
        _cluster.Stop(MockCluster.Controller);
        _cluster.Lead(partition => (partition % 2) + 1);

        await world.AddSiloAsync();
        await SendAndReceiveAsync(world);

        for (var partition = 0; partition < Partitions; partition++) await world.WhenAppliedAsync(1, partition);
        AssertEachOnceWithoutGaps();
        Assert.Empty(_policy.MadeAnew);
    }

    /// <summary>Returns once every partition has carried an event. The world owns the cluster.</summary>
    private async Task<HubSilos> StartAsync()
    {
        var world = await HubSilos.StartAsync(
            HubProtocol.Kafka, _cluster, policy: _policy, configure: options =>
            {
                options.Partitioner = NumberedPartitioner.Instance;
                (options.LogEndPeriod, options.PollWait) = (TimeSpan.FromMilliseconds(300), TimeSpan.FromMilliseconds(100));
            });
        await SendAndReceiveAsync(world);
        return world;
    }

    private async Task SendAndReceiveAsync(HubSilos world)
    {
        await SendAsync(world);
        await ReceiveAsync();
    }

    /// <summary>Sends the next number to every partition.</summary>
    private Task SendAsync(HubSilos world)
    {
        var number = _sent++;
        return Task.WhenAll(Enumerable.Range(0, Partitions).Select(partition =>
            world.Silos[0].Services.GetRequiredKeyedService<IStreamProvider>(HubSilos.Provider)
                .GetStream<byte[]>(NumberedPartitioner.StreamOf(BytesSinkGrain.Namespace, partition))
                .OnNextAsync(BytesSinkGrain.Event(_journal, number))));
    }

    private Task ReceiveAsync() => _journal.WhenAsync(
        $"event {_sent - 1} in every partition",
        () => Enumerable.Range(0, Partitions).All(partition => _journal.Received(_journal.Stream(partition)).Contains(_sent - 1)));

    private void AssertEachOnceWithoutGaps()
    {
        for (var partition = 0; partition < Partitions; partition++)
            Assert.Equal(Enumerable.Range(0, _sent), _journal.Received(_journal.Stream(partition)));
        Assert.Empty(_policy.Gaps);
    }
}
