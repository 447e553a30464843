using ActiveActive.EventHubs.Options;
using ActiveActive.EventHubs.Transport;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using ErrorCode = Confluent.Kafka.ErrorCode;

namespace ActiveActive.EventHubs;

/// <summary>
/// Finds out which incarnation of a topic a client talks to, and notices when that changes. The client itself does not: it takes the new
/// topic's lower leader epochs for outdated news, and keeps asking the wrong brokers. Thread-safe.
/// </summary>
internal sealed class KafkaIdentityWatch : IDisposable
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(2);

    /// <summary>After this, another broker is asked.</summary>
    private static readonly TimeSpan ControllerPatience = TimeSpan.FromSeconds(1);

    private readonly HubConnection _connection;
    private readonly EventHubStreamOptions _options;
    private readonly Action _recreated;
    private readonly KafkaDiagnostics _diagnostics;
    private readonly IAdminClient _admin;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _gate = new();
    private readonly List<Task> _questions = [];
    private TopicFacts? _latest;

    /// <param name="connection">The hub.</param>
    /// <param name="options">Its settings.</param>
    /// <param name="time">The clock.</param>
    /// <param name="recreated">Called when an answer differs from the one before it, before that answer is returned.</param>
    public KafkaIdentityWatch(HubConnection connection, EventHubStreamOptions options, TimeProvider time, Action recreated)
    {
        _connection = connection;
        _options = options;
        _recreated = recreated;
        _diagnostics = new KafkaDiagnostics(time);
        _admin = new AdminClientBuilder(connection.Configure(new AdminClientConfig()))
            .SetLogHandler((_, _) => { }).SetErrorHandler((_, error) => _diagnostics.Note(error)).Build();
        _ = Task.Run(() => WatchAsync(time));
    }

    /// <summary>The latest answer; null before the first.</summary>
    public HubIdentity? Latest => Volatile.Read(ref _latest) is { } facts ? IdentityOf(facts) : null;

    /// <summary>Asks the hub now.</summary>
    /// <exception cref="KafkaException">The hub does not answer, does not exist, or has another partition count.</exception>
    public async Task<HubIdentity> AskAsync()
    {
        var facts = await LookAsync();
        return _options.PartitionCount is { } expected && facts.Partitions is { } found && found != expected
            ? throw new KafkaException(new Error(
                ErrorCode.InvalidPartitions, $"the hub has {found} partitions, {nameof(_options.PartitionCount)} says {expected}"))
            : IdentityOf(facts);
    }

    /// <summary>Does not wait for a hub that is down: the client is closed when its last question has ended.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            if (_stopping.IsCancellationRequested) return;
            _ = _stopping.CancelAsync();
            _ = Task.WhenAll(_questions).ContinueWith(_ => BlockingCall.RunAsync(_admin.Dispose), TaskScheduler.Default);
        }
    }

    private async Task WatchAsync(TimeProvider time)
    {
        while (!_stopping.IsCancellationRequested)
        {
            // Sends and reads report a hub that does not answer.
            await ((Task)LookAsync()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (Volatile.Read(ref _latest) is { TopicId: null }) return; // nothing to compare, and Event Hubs limits such requests
            await Task.Delay(Period, time, _stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<TopicFacts> LookAsync()
    {
        Task<TopicFacts> asking;
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_stopping.IsCancellationRequested, this);
            _questions.RemoveAll(question => question.IsCompleted);
            _questions.Add(asking = Task.Run(DescribeAsync));
        }

        try
        {
            var facts = await asking;
            if (Interlocked.Exchange(ref _latest, facts) is { } before && IdentityOf(before) != IdentityOf(facts)) _recreated();
            return facts;
        }
        catch (KafkaException failure)
        {
            throw new KafkaException(new Error(failure.Error.Code, _diagnostics.Explain(failure.Error)));
        }
    }

    private async Task<TopicFacts> DescribeAsync()
    {
        try
        {
            return await AskControllerAsync(ControllerPatience);
        }
        catch (KafkaException unanswered) when (unanswered.Error.IsLocalError && !_stopping.IsCancellationRequested)
        {
            var metadata = await BlockingCall.RunAsync(
                () => _admin.GetMetadata(_connection.Hub, _options.RequestTimeout), CancellationToken.None);
            var topic = metadata.Topics.Single();
            if (topic.Error.IsError) throw new KafkaException(topic.Error);
            // A server from the bootstrap list has no number.
            var broker = topic.Partitions.Select(partition => partition.Leader).Prepend(metadata.OriginatingBrokerId)
                .FirstOrDefault(number => number >= 0, -1);
            if (broker < 0 || !BrokerQuery.IsAvailable) return await AskControllerAsync(_options.RequestTimeout);
            return await BlockingCall.RunAsync(
                () => BrokerQuery.Describe(_connection, broker, _options.RequestTimeout) with { Partitions = topic.Partitions.Count },
                CancellationToken.None);
        }
    }

    private async Task<TopicFacts> AskControllerAsync(TimeSpan patience)
    {
        try
        {
            var cluster = await _admin.DescribeClusterAsync(new DescribeClusterOptions { RequestTimeout = patience });
            var topics = await _admin.DescribeTopicsAsync(
                TopicCollection.OfTopicNames([_connection.Hub]), new DescribeTopicsOptions { RequestTimeout = patience });
            var topic = topics.TopicDescriptions[0];
            return new TopicFacts(cluster.ClusterId, TopicFacts.IdOf(topic.TopicId), topic.Partitions.Count);
        }
        catch (DescribeTopicsException failed) when (failed.Results.TopicDescriptions is [{ Error.IsError: true } missing])
        {
            throw new KafkaException(missing.Error);
        }
        catch (KafkaException unsupported)
            when (unsupported.Error.Code is ErrorCode.Local_UnsupportedFeature or ErrorCode.UnsupportedVersion)
        {
            return new TopicFacts(null, null, null);
        }
    }

    /// <summary>Without a cluster id the address is used; without a topic id a recreated hub looks the same as the old one.</summary>
    private HubIdentity IdentityOf(TopicFacts facts)
    {
        var cluster = string.IsNullOrEmpty(facts.ClusterId) ? _connection.Servers : facts.ClusterId;
        return new HubIdentity(facts.TopicId is { } id ? $"{cluster}/{_connection.Hub}/{id}" : $"{cluster}/{_connection.Hub}");
    }
}

/// <summary>What a broker says of a topic; null where it is too old to say.</summary>
internal sealed record TopicFacts(string? ClusterId, string? TopicId, int? Partitions)
{
    /// <summary>The client formats ids in base64, with an alphabet that varies by version: keep that out of a stored identity.</summary>
    public static string? IdOf(Uuid? id) => id is null or { MostSignificantBits.Value: 0, LeastSignificantBits.Value: 0 }
        ? null : $"{id.MostSignificantBits.Value:x16}{id.LeastSignificantBits.Value:x16}";
}
