using System.Diagnostics.Metrics;
using ActiveActive.EventHubs;
using ActiveActive.EventHubs.Checkpoints;
using ActiveActive.EventHubs.Delivery;
using ActiveActive.EventHubs.Events;
using ActiveActive.EventHubs.Reading;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Serialization;

namespace ActiveActive.WorldTests.Stores;

/// <summary>A silo's receiver of partition 0, whose events begin with a number. The test is its pulling agent.</summary>
internal sealed class ReceivedPartition : IHubFailurePolicy, IAsyncDisposable
{
    private readonly ServiceProvider _services = new ServiceCollection().AddMetrics().AddSerializer().BuildServiceProvider();
    private readonly EventHubReaders _readers;
    private readonly PartitionReceiver _receiver;

    public ReceivedPartition(EventHubStreamOptions options, ICheckpointStore checkpoints)
    {
        var (time, logger) = (TimeProvider.System, NullLogger.Instance);
        var metrics = new EventHubMetrics("test", _services.GetRequiredService<IMeterFactory>());
        _readers = new EventHubReaders(
            "test", options, options.Provider!.Open(options, time, logger).CreateReader(), checkpoints,
            new CheckpointWriter(checkpoints, options.CheckpointInterval, time, logger), this, _services.GetRequiredService<Serializer>(),
            metrics, new HubHealth("test", options, metrics, time, logger), time, logger);
        _receiver = new PartitionReceiver(0, _readers, new PartitionCache(options.CacheBytes, time, (_, _) => { }));
    }

    public List<int> Numbers { get; } = [];

    /// <summary>What was reported: "gap" or "anew".</summary>
    public List<string> Losses { get; } = [];

    public EventHubMetrics.PartitionFigures Figures => _readers.Metrics.Read.Single().Value;

    public Task UntilReadAsync(int number) => UntilAsync($"event {number}", () => Numbers.Contains(number));

    public Task UntilAsync(string what, Func<bool> holds) => Until.HoldsAsync(what, async () =>
    {
        for (var isIdle = false; !isIdle && !holds();) isIdle = !await PullAsync();
        return holds() ? null : $"read {string.Join(' ', Numbers)}; {string.Join(' ', Losses)}; {_readers.Health.Reading?.Error}";
    });

    public ValueTask<UndeliverableDecision> OnUndeliverableAsync(UndeliverableEvent undeliverable, CancellationToken cancellationToken) =>
        new(UndeliverableDecision.Retry);

    public ValueTask OnGapAsync(HubGap gap, CancellationToken cancellationToken)
    {
        Losses.Add("gap");
        return default;
    }

    public ValueTask OnHubMadeAnewAsync(HubPartition before, HubPartition now, CancellationToken cancellationToken)
    {
        Losses.Add("anew");
        return default;
    }

    public async ValueTask DisposeAsync()
    {
        await _receiver.Shutdown(LastResort.Limit);
        await _readers.Checkpoints.DisposeAsync();
        _readers.Consumer.Dispose();
        await _services.DisposeAsync();
    }

    private async Task<bool> PullAsync()
    {
        var batches = await _receiver.GetQueueMessagesAsync(int.MaxValue, TestContext.Current.CancellationToken);
        foreach (var batch in batches.Cast<EventHubBatchContainer>())
        {
            Numbers.AddRange(batch.Events.Select(single => BitConverter.ToInt32(single.Payload)));
            _receiver.OnConsumed(batch.Partition, batch.Last.Offset);
        }

        return batches.Count > 0;
    }
}
