using System.Data.Common;
using System.Globalization;
using System.Runtime.CompilerServices;
using ActiveActive.Membership;
using Microsoft.Extensions.Options;
using Npgsql;
using Orleans.Configuration;
using Orleans.Storage;

namespace ActiveActive.Silo.Import;

/// <summary>The grains in Orleans' ADO.NET storage.</summary>
internal sealed class DatabaseKeys(IOptionsMonitor<AdoNetGrainStorageOptions> databases, IOptions<ClusterOptions> cluster) : IKeyLister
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

    public IAsyncEnumerable<StoredKey>? ListAsync(IGrainStorage storage, WantedKeys wanted, CancellationToken cancellationToken) =>
        storage is AdoNetGrainStorage
            ? ListDatabaseAsync(databases.Get(wanted.Storage), wanted.Keys, wanted.State, cancellationToken) : null;

    public Task<bool>? HasStatesAsync(IGrainStorage storage, string name, CancellationToken cancellationToken) =>
        storage is AdoNetGrainStorage ? HasRowsAsync(databases.Get(name), cancellationToken) : null;

    public object? DatabaseOf(IGrainStorage? storage, string name) =>
        storage is AdoNetGrainStorage ? (object?)databases.Get(name).DataSource ?? databases.Get(name).ConnectionString ?? "" : null;

    /// <summary>A row records neither the grain's class nor how its key was spelled.</summary>
    public StateTable? TableOf(IGrainStorage storage, string name, string state)
    {
        if (storage is not AdoNetGrainStorage) return null;
        var database = databases.Get(name).DataSource?.ConnectionString ?? databases.Get(name).ConnectionString;
        return new($"{database}\n{state}", grain =>
            grain.TryGetGuidKey(out var guid, out var extension) ? $"guid {guid} {extension}"
            : grain.TryGetIntegerKey(out var integer, out extension) ? $"integer {integer:X} {extension}"
            : $"text {grain.Key}");
    }

    private async IAsyncEnumerable<StoredKey> ListDatabaseAsync(
        AdoNetGrainStorageOptions options, GrainKeys keys, string state, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await using var connection = Connect(options);
        await connection.OpenAsync(cancellationToken);
        await using var command = CommandFor(connection, state);
        command.CommandText = "SELECT GrainIdN0, GrainIdN1, GrainIdExtensionString FROM OrleansStorage "
            + "WHERE ServiceId = @ServiceId AND GrainTypeString = @State AND PayloadBinary IS NOT NULL";
        await using var rows = await command.ExecuteReaderAsync(cancellationToken);
        while (await rows.ReadAsync(cancellationToken))
            yield return Read(
                Convert.ToInt64(rows.GetValue(0), CultureInfo.InvariantCulture),
                Convert.ToInt64(rows.GetValue(1), CultureInfo.InvariantCulture),
                await rows.IsDBNullAsync(2, cancellationToken) ? null : rows.GetString(2), keys);
    }

    private async Task<bool> HasRowsAsync(AdoNetGrainStorageOptions options, CancellationToken cancellationToken)
    {
        await using var connection = Connect(options);
        await connection.OpenAsync(cancellationToken);
        await using var command = CommandFor(connection, DatabaseMarks.Name);
        command.CommandText = "SELECT CASE WHEN EXISTS (SELECT 1 FROM OrleansStorage "
            + "WHERE ServiceId = @ServiceId AND GrainTypeString <> @State AND PayloadBinary IS NOT NULL) THEN 1 ELSE 0 END";
        return Convert.ToInt32(await command.ExecuteScalarAsync(cancellationToken), CultureInfo.InvariantCulture) == 1;
    }

    private DbCommand CommandFor(DbConnection connection, string state)
    {
        var command = connection.CreateCommand();
        command.CommandTimeout = 0; // it may have millions
        foreach (var (parameter, value) in new[] { ("@ServiceId", cluster.Value.ServiceId), ("@State", state) })
        {
            var added = command.CreateParameter();
            (added.ParameterName, added.Value) = (parameter, value);
            command.Parameters.Add(added);
        }

        return command;
    }

    private static DbConnection Connect(AdoNetGrainStorageOptions options)
    {
        if (options.DataSource is { } source) return source.CreateConnection();
        if (!Drivers.TryGetValue(options.Invariant, out var driver)
            || Type.GetType(driver)?.GetField("Instance")?.GetValue(null) is not DbProviderFactory factory)
            throw StoredKeys.Silent($"a database of kind {options.Invariant}");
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
}
