using ActiveActive.LocalWorld.Launch;
using ActiveActive.LocalWorld.Roles;
using Confluent.Kafka;

namespace ActiveActive.LocalWorld.Faults;

/// <summary>
/// Disorder at one hub: an ordinary client that reads the hub's events and rewrites copies of them, shuffled and repeatedly, until
/// disposed. It needs no broker support. The copies are signed like the originals, so readers accept them as authentic. First deliveries
/// keep their order: only a broker could change that.
/// </summary>
internal sealed class HubDisorder : IAsyncDisposable
{
    /// <summary>Events that copies are drawn from.</summary>
    private const int Remembered = 2000;

    /// <summary>Copies written at once: 500 a second, which the readers must digest beside everything else.</summary>
    private const int Burst = 50;

    /// <summary>How many events before each partition's end reading starts.</summary>
    private const int OldPerPartition = 30;

    /// <summary>Subtract n for librdkafka's "n before the end" (RD_KAFKA_OFFSET_TAIL).</summary>
    private const int TailBase = -2000;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan WriteWithin = TimeSpan.FromSeconds(2);

    /// <summary>Extra time for an ending disorder that has repeated nothing yet: its client may have only just started reading.</summary>
    private static readonly TimeSpan LateStart = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _ending = new();
    private readonly TimeProvider _time;
    private readonly Action _onRepeated;
    private readonly Task _running;
    private long _endedAt;
    private volatile bool _hasRepeated;

    /// <summary>Begins.</summary>
    /// <param name="site">The site whose hub it is.</param>
    /// <param name="random">Draws which events are repeated, and in which order.</param>
    /// <param name="time">The clock.</param>
    /// <param name="onRepeated">Called for every copy the hub accepted, on any thread.</param>
    public HubDisorder(SitePlan site, Random random, TimeProvider time, Action onRepeated)
    {
        (_time, _onRepeated) = (time, onRepeated);
        _running = Task.Run(() => RunAsync(site, random));
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _endedAt = _time.GetTimestamp();
        await _ending.CancelAsync();
        await _running;
        _ending.Dispose();
    }

    private async Task RunAsync(SitePlan site, Random random)
    {
        var client = new ClientConfig
        {
            BootstrapServers = site.HubServers, SecurityProtocol = SecurityProtocol.SaslPlaintext, SaslMechanism = SaslMechanism.Plain,
            SaslUsername = SitePlan.HubUser, SaslPassword = (await File.ReadAllTextAsync(site.HubKeyFile)).TrimEnd(),
        };
        var reading = new ConsumerConfig(client)
        { GroupId = "disorder", EnableAutoCommit = false, AutoOffsetReset = AutoOffsetReset.Earliest };
        var writing = new ProducerConfig(client) { MessageTimeoutMs = (int)WriteWithin.TotalMilliseconds };
        // A hub may be down meanwhile: the clients reconnect automatically, and their errors are just noise.
        using var consumer = new ConsumerBuilder<byte[], byte[]>(reading).SetErrorHandler((_, _) => { }).SetLogHandler((_, _) => { })
            .Build();
        using var producer = new ProducerBuilder<byte[], byte[]>(writing).SetErrorHandler((_, _) => { }).SetLogHandler((_, _) => { })
            .Build();
        consumer.Assign(
            Enumerable.Range(0, HubRole.Partitions).Select(p => new TopicPartitionOffset(HubRole.Hub, p, TailBase - OldPerPartition)));
        var events = new List<ConsumeResult<byte[], byte[]>>();
        while (!IsOver())
        {
            try
            {
                Read(consumer, events, random);
                for (var copy = 0; copy < Burst && events.Count > 0; copy++) Repeat(producer, events[random.Next(events.Count)]);
            }
            catch (KafkaException)
            {
                // It is down, or its queue is full: the next round retries.
            }

            await Task.Delay(Pause, _time, _hasRepeated ? _ending.Token : default).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        producer.Flush(WriteWithin);
    }

    private bool IsOver() => _ending.IsCancellationRequested && (_hasRepeated || _time.GetElapsedTime(_endedAt) > LateStart);

    private static void Read(IConsumer<byte[], byte[]> consumer, List<ConsumeResult<byte[], byte[]>> events, Random random)
    {
        for (var read = 0; read < Remembered && consumer.Consume(TimeSpan.Zero) is { } next; read++)
            if (events.Count < Remembered) events.Add(next);
            else events[random.Next(Remembered)] = next;
    }

    private void Repeat(IProducer<byte[], byte[]> producer, ConsumeResult<byte[], byte[]> old) => producer.Produce(
        old.TopicPartition,
        old.Message,
        report =>
        {
            if (report.Error.IsError) return;
            _hasRepeated = true;
            _onRepeated();
        });
}

/// <summary>
/// Starts and stops <see cref="HubDisorder"/> according to the fault table. Changes are serialized; the count may be read at any time.
/// </summary>
/// <param name="siteOf">The site of a hub, by the name of its process.</param>
/// <param name="time">The clock.</param>
internal sealed class HubDisorders(Func<string, SitePlan> siteOf, TimeProvider time) : IAsyncDisposable
{
    private readonly Dictionary<string, HubDisorder> _running = [];
    private readonly List<Task> _ended = [];
    private int _begun;
    private long _repeated;

    /// <summary>Copies the hubs have accepted since the world started.</summary>
    public long Repeated => Interlocked.Read(ref _repeated);

    /// <summary>Reconciles the hubs in disorder with the desired set.</summary>
    public void Reconcile(IReadOnlySet<string> hubs)
    {
        foreach (var hub in _running.Keys.Except(hubs).ToArray())
            if (_running.Remove(hub, out var ended))
                _ended.Add(ended.DisposeAsync().AsTask()); // other faults do not wait for its last words
        foreach (var hub in hubs.Except(_running.Keys).ToArray())
            _running[hub] = new HubDisorder(siteOf(hub), new Random(++_begun), time, () => Interlocked.Increment(ref _repeated));
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        Reconcile(new HashSet<string>());
        await Task.WhenAll(_ended);
    }
}
