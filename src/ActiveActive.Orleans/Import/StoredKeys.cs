using System.Data.Common;
using System.Globalization;
using System.Runtime.CompilerServices;
using ActiveActive.Membership;
using ActiveActive.Store;
using Azure.Data.Tables;
using Azure.Storage.Blobs.Models;
using Microsoft.Extensions.Options;
using Npgsql;
using Orleans.Configuration;
using Orleans.Persistence;
using Orleans.Storage;

namespace ActiveActive.Silo.Import;

/// <summary>
/// Lists the grains that have state in a storage. Orleans' providers have no API for that, so this class knows where and under which names
/// each one stores its states.
/// </summary>
/// <param name="services">Has the providers' options.</param>
/// <param name="serviceId">The grains' service id.</param>
internal sealed class StoredKeys(IServiceProvider services, string serviceId)
{
    /// <summary>Drivers that Orleans loads from the application by these names.</summary>
    private static readonly Dictionary<string, string> Drivers = new(StringComparer.Ordinal)
    {
        ["Microsoft.Data.SqlClient"] = "Microsoft.Data.SqlClient.SqlClientFactory, Microsoft.Data.SqlClient",
        ["MySql.Data.MySqlClient"] = "MySql.Data.MySqlClient.MySqlClientFactory, MySql.Data",
        ["MySql.Data.MySqlConnector"] = "MySqlConnector.MySqlConnectorFactory, MySqlConnector",
        [MembershipDatabase.PostgreSql] = typeof(NpgsqlFactory).AssemblyQualifiedName!,
        [MembershipDatabase.Sqlite] = typeof(Microsoft.Data.Sqlite.SqliteFactory).AssemblyQualifiedName!,
    };

    /// <summary>Lists them.</summary>
    /// <param name="name">Name of the storage.</param>
    /// <param name="storage">The storage.</param>
    /// <param name="grain">Type of the grains.</param>
    /// <param name="keys">Their key format.</param>
    /// <param name="state">Name of the state, as the storage has it.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    /// <exception cref="InvalidRequestException">This storage cannot list its keys.</exception>
    public IAsyncEnumerable<StoredKey> ListAsync(
        string name, IGrainStorage storage, GrainType grain, GrainKeys keys, string state, CancellationToken cancellationToken) =>
        storage switch
        {
            MovingStorage moving => ListAsync(name, moving.Own, grain, keys, state, cancellationToken)
                .Concat(ListSiteStoreAsync($"{grain}/", $"/{state}")),
            StateClassStorage or SiteGrainStorage => ListSiteStoreAsync($"{grain}/", $"/{state}"),
            RedisGrainStorage => ListRedisAsync(Options<RedisStorageOptions>(name), $"{serviceId}/state/{grain}/", $"/{state}"),
            AdoNetGrainStorage => ListDatabaseAsync(Options<AdoNetGrainStorageOptions>(name), keys, state, cancellationToken),
            AzureBlobGrainStorage => ListBlobsAsync(Options<AzureBlobStorageOptions>(name), $"{state}-{grain}/", cancellationToken),
            AzureTableGrainStorage =>
                ListTableAsync(Options<AzureTableStorageOptions>(name), $"{serviceId}/{grain}/", state, cancellationToken),
            _ => throw Silent($"the storage '{name}' is a {storage.GetType().Name}, which"),
        };

    /// <summary>What stands between two parts of <c>type/key/state</c>, for each such record in the site's store.</summary>
    public IAsyncEnumerable<StoredKey> ListSiteStoreAsync(string before, string after) =>
        services.GetService<ISiteStates>()?.ListAsync(before, after).Select(name => new StoredKey(name[before.Length..^after.Length]))
        ?? ListRedisAsync(Options<RedisStorageOptions>(StoreHosting.RedisName), $"{serviceId}/state/{before}", after, hasOneMaster: true);

    private T Options<T>(string name) => services.GetRequiredService<IOptionsMonitor<T>>().Get(name);

    public static InvalidRequestException Silent(string storage) =>
        new("storage", $"{storage} cannot list its grains: list them with --keys FILE, one key per line.");

    private static async IAsyncEnumerable<StoredKey> ListRedisAsync(
        RedisStorageOptions options, string before, string after, bool hasOneMaster = false)
    {
        if (options.GetStorageKey is not null) throw Silent("a Redis with application-defined keys");
        var (redis, isShared) = await options.CreateMultiplexer(options);
        try
        {
            var servers = redis.GetServers().Where(server => !server.IsReplica && (server.IsConnected || !hasOneMaster)).ToArray();
            if (servers.Length == 0 || Array.Find(servers, server => !server.IsConnected) is not null)
                throw new SiteUnavailableException(
                    $"not every server of the Redis {redis.GetServers().FirstOrDefault()?.EndPoint} can be reached: "
                    + $"it may have more grains. Try again.");
            foreach (var server in servers)
                await foreach (var key in server.KeysAsync(
                    redis.GetDatabase().Database, $"{Literally(before)}*{Literally(after)}", pageSize: 1000))
                    yield return new StoredKey(key.ToString()[before.Length..^after.Length]);
        }
        finally
        {
            if (!isShared) await redis.DisposeAsync();
        }

        static string Literally(string text) => string.Concat(text.Select(c => c is '*' or '?' or '[' or ']' or '\\' ? $"\\{c}" : $"{c}"));
    }

    private async IAsyncEnumerable<StoredKey> ListDatabaseAsync(
        AdoNetGrainStorageOptions options, GrainKeys keys, string state, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await using var connection = Connect(options);
        await connection.OpenAsync(cancellationToken);
        await using var command = connection.CreateCommand();
        command.CommandText = "SELECT GrainIdN0, GrainIdN1, GrainIdExtensionString FROM OrleansStorage "
            + "WHERE ServiceId = @ServiceId AND GrainTypeString = @State AND PayloadBinary IS NOT NULL";
        command.CommandTimeout = 0; // it may have millions
        foreach (var (parameter, value) in new[] { ("@ServiceId", serviceId), ("@State", state) })
        {
            var added = command.CreateParameter();
            (added.ParameterName, added.Value) = (parameter, value);
            command.Parameters.Add(added);
        }

        await using var rows = await command.ExecuteReaderAsync(cancellationToken);
        while (await rows.ReadAsync(cancellationToken))
            yield return Read(
                Convert.ToInt64(rows.GetValue(0), CultureInfo.InvariantCulture),
                Convert.ToInt64(rows.GetValue(1), CultureInfo.InvariantCulture),
                await rows.IsDBNullAsync(2, cancellationToken) ? null : rows.GetString(2), keys);
    }

    /// <summary>Identifies a database, regardless of the storage name.</summary>
    public object PlaceOf(string name) => Options<AdoNetGrainStorageOptions>(name) is var options && options.DataSource is { } source
        ? source : options.ConnectionString ?? "";

    private static DbConnection Connect(AdoNetGrainStorageOptions options)
    {
        if (options.DataSource is { } source) return source.CreateConnection();
        if (!Drivers.TryGetValue(options.Invariant, out var driver)
            || Type.GetType(driver)?.GetField("Instance")?.GetValue(null) is not DbProviderFactory factory)
            throw Silent($"a database of kind {options.Invariant}");
        var connection = factory.CreateConnection()!;
        connection.ConnectionString = options.ConnectionString;
        return connection;
    }

    /// <summary>
    /// Orleans stores a string key that looks like a number as a number, so '012' and '12', or 'AB' and 'ab', cannot be told apart.
    /// </summary>
    private static StoredKey Read(long first, long second, string? text, GrainKeys keys)
    {
        if (keys.AreText && (first, second) == (0, 0) && text is not null) return new StoredKey(text);
        Span<byte> guid = stackalloc byte[16];
        System.Buffers.Binary.BinaryPrimitives.WriteInt64LittleEndian(guid, first);
        System.Buffers.Binary.BinaryPrimitives.WriteInt64LittleEndian(guid[8..], second);
        var key = keys.AreGuids || first != 0
            ? GrainIdKeyExtensions.CreateGuidKey(new Guid(guid), text)
            : GrainIdKeyExtensions.CreateIntegerKey(second, text);
        return new StoredKey(key.ToString()!, !keys.AreText);
    }

    private static async IAsyncEnumerable<StoredKey> ListBlobsAsync(
        AzureBlobStorageOptions options, string before, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        const string After = ".json";
        if (options.BuildContainerFactory != new AzureBlobStorageOptions().BuildContainerFactory)
            throw Silent("a blob storage with application-defined containers");
        var blobs = (options.BlobServiceClient ?? throw Silent("a blob storage without BlobServiceClient"))
            .GetBlobContainerClient(options.ContainerName);
        await foreach (var blob in blobs.GetBlobsAsync(BlobTraits.None, BlobStates.None, before, cancellationToken))
            if (blob.Name.EndsWith(After, StringComparison.Ordinal)) yield return new StoredKey(blob.Name[before.Length..^After.Length]);
    }

    /// <summary>Characters that a table does not allow in keys are replaced by underscores.</summary>
    private static async IAsyncEnumerable<StoredKey> ListTableAsync(
        AzureTableStorageOptions options, string before, string state, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var (from, row) = (Clean(before), Clean(state));
        var table = (options.TableServiceClient ?? throw Silent("a table storage without TableServiceClient"))
            .GetTableClient(options.TableName);
        var to = from[..^1] + (char)(from[^1] + 1);
        var found = table.QueryAsync<TableEntity>(
            TableClient.CreateQueryFilter($"PartitionKey ge {from} and PartitionKey lt {to} and RowKey eq {row}"),
            select: [nameof(TableEntity.PartitionKey)], cancellationToken: cancellationToken);
        await foreach (var entity in found)
        {
            var key = entity.PartitionKey[from.Length..];
            yield return new StoredKey(key, !key.Contains('_', StringComparison.Ordinal));
        }

        static string Clean(string text) => string.Concat(text.Select(c => c is '/' or '\\' or '#' or '?' ? '_' : c));
    }
}

/// <summary>Key of a grain that has state in a storage.</summary>
/// <param name="Key">The key, as Orleans writes it.</param>
/// <param name="IsSure">Whether the storage keeps the key unaltered.</param>
internal sealed record StoredKey(string Key, bool IsSure = true);
