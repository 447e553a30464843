using ActiveActive.EventHubs;
using ActiveActive.EventHubs.Transport;
using ActiveActive.Replication;
using ActiveActive.Store;
using StackExchange.Redis;

[assembly: RegisterProvider("ActiveActive.Redis", "Hub", "ActiveActive", typeof(ActiveActive.Silo.RedisHubProvider))]

namespace ActiveActive.Silo;

/// <summary>A hub on Redis: a stream for each partition, and a hash, its head. <c>DESIGN.md</c> has the layout.</summary>
internal sealed class RedisHub(EventHubStreamOptions options, ConfigurationOptions configuration, TimeProvider time, ILogger logger)
    : IHubTransport
{
    /// <summary>Streams that outlived their head would count from where they were.</summary>
    private const string OpenScript = """
        -- KEYS: the head, then every stream. ARGV: an identity and a partition count, for a hub that does not exist.
        if redis.call('HEXISTS', KEYS[1], 'id') == 0 then
          redis.call('DEL', unpack(KEYS))
          redis.call('HSET', KEYS[1], 'id', ARGV[1], 'partitions', ARGV[2])
        end
        return redis.call('HMGET', KEYS[1], 'id', 'partitions')
        """;

    public EventHubStreamOptions Options => options;

    public int Partitions => options.PartitionCount ?? ReplicationOptions.DefaultHubPartitions;

    public RedisKey Head => $"{{activeactive:hub:{options.Hub}}}";

    public RedisKey StreamOf(int partition) => $"{Head}/{partition}";

    public async Task<int> AskPartitionCountAsync(bool isPatient, CancellationToken cancellationToken)
    {
        using var connection = Connect(options.RequestTimeout);
        var began = time.GetTimestamp();
        while (true)
        {
            try
            {
                return (await OpenAsync(connection).WaitAsync(cancellationToken).ConfigureAwait(false)).Partitions;
            }
            catch (HubUnavailableException) when (isPatient && time.GetElapsedTime(began) < options.RequestTimeout)
            {
                await Task.Delay(RedisHubConnection.RetryAfter, time, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    public IHubSender CreateSender() => new RedisHubSender(this, time, logger);

    public IHubReader CreateReader() => new RedisHubReader(this, time);

    /// <summary>Does not connect before its first call.</summary>
    public RedisHubConnection Connect(TimeSpan timeout) => new($"{this}", configuration, timeout, time);

    /// <summary>Creates the hub unless it exists.</summary>
    /// <exception cref="HubUnavailableException">The server does not answer, or the hub has another partition count.</exception>
    public async Task<HubIdentity> RequireAsync(RedisHubConnection connection)
    {
        var (identity, partitions) = await OpenAsync(connection).ConfigureAwait(false);
        return options.PartitionCount is null || partitions == Partitions ? identity : throw new HubUnavailableException(
            $"{this} has {partitions} partitions, not {Partitions}: set that number, or delete the key {Head} to start it anew.");
    }

    public override string ToString() =>
        $"{options.Hub} on {string.Join(',', configuration.EndPoints.Select(EndPointCollection.ToString))}";

    private async Task<(HubIdentity Identity, int Partitions)> OpenAsync(RedisHubConnection connection)
    {
        var head = await connection.AskAsync(link => link.Database.ScriptEvaluateAsync(
            OpenScript, [Head, .. Enumerable.Range(0, Partitions).Select(StreamOf)], [$"redis/{Guid.NewGuid():n}", Partitions], link.Flags))
            .ConfigureAwait(false);
        return (new((string)head[0]!), (int)head[1]);
    }
}

/// <summary>What <see cref="HubProtocol.Redis"/> stands for.</summary>
internal sealed class RedisHubProvider : IHubProvider
{
    public IHubTransport Open(EventHubStreamOptions options, TimeProvider time, ILogger logger)
    {
        ConfigurationOptions configuration;
        try
        {
            configuration = StoreConnectionString.Parse(options.ConnectionString ?? "");
        }
        catch (FormatException error)
        {
            throw new OrleansConfigurationException($"the connection string of the hub {options.Hub} cannot be used: {error.Message}.");
        }

        options.ConfigureRedis?.Invoke(configuration);
        configuration.AbortOnConnectFail = true;
        configuration.ConnectRetry = 1;
        configuration.AllowAdmin = true; // INFO, to find the writable server
        configuration.IncludeDetailInExceptions = false;
        configuration.Protocol = RedisProtocol.Resp2; // the shape of XREAD's answer
        // A command that waits for a connection could land after its sender has given up.
        configuration.BacklogPolicy = BacklogPolicy.FailFast;
        configuration.TieBreaker = configuration.ConfigurationChannel = "";
        configuration.ClientName ??= "activeactive-hub";
        if (configuration.ServiceName is null) configuration.SetDefaultPorts();
        return new RedisHub(options, configuration, time, logger);
    }
}
