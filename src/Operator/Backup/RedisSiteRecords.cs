using ActiveActive.Store;
using StackExchange.Redis;

namespace ActiveActive.Operator.Backup;

/// <summary>
/// State kept with Orleans' own <c>[PersistentState]</c> in a site's store: one hash each, which that provider reads and writes whole.
/// </summary>
internal sealed class RedisSiteRecords : ISiteRecords
{
    /// <summary>Each may have many megabytes.</summary>
    private const int PageSize = 16;

    private readonly ConnectionMultiplexer _connection;
    private readonly string _prefix;
    private readonly string _checkpoints;

    private RedisSiteRecords(ConnectionMultiplexer connection, string serviceId) =>
        (_connection, _prefix, _checkpoints) = (connection, $"{serviceId}/state/", $"{{{serviceId}:streams}}/");

    /// <summary>Connects.</summary>
    /// <exception cref="StoreException">Nothing answers there.</exception>
    public static Task<RedisSiteRecords> ConnectAsync(ScriptedStoreOptions store, string serviceId) => TryAsync(async () =>
    {
        var options = StoreConnectionString.Parse(store.ConnectionString);
        options.AsyncTimeout = options.SyncTimeout = (int)store.CallTimeout.TotalMilliseconds;
        return new RedisSiteRecords(await ConnectionMultiplexer.ConnectAsync(options).ConfigureAwait(false), serviceId);
    });

    /// <summary>Copies them. Every state that exists throughout is copied, possibly twice; the later copy wins.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public Task SaveAsync(IRecordWriter backup, CancellationToken cancellationToken) => TryAsync(async () =>
    {
        var database = _connection.GetDatabase();
        foreach (var server in Masters())
        {
            var keys = server.KeysAsync(database.Database, $"{Escape(_prefix)}*", pageSize: 1000);
            await foreach (var page in keys.Chunk(PageSize).WithCancellation(cancellationToken).ConfigureAwait(false))
            {
                var hashes = await Task.WhenAll(page.Select(key => database.HashGetAllAsync(key))).ConfigureAwait(false);
                for (var i = 0; i < page.Length; i++)
                    if (hashes[i].Length > 0)
                        await backup.WriteAsync(
                            new BackupRecord(
                                BackupPart.Site, 0, page[i].ToString()[_prefix.Length..],
                                [.. hashes[i].Select(f => new BackupField(f.Name.ToString(), (ReadOnlyMemory<byte>)f.Value))]),
                            cancellationToken).ConfigureAwait(false);
            }
        }

        return true;
    });

    /// <summary>Writes one.</summary>
    /// <exception cref="StoreException">The store did not execute it.</exception>
    public Task RestoreAsync(BackupRecord record) => TryAsync(async () =>
    {
        await _connection.GetDatabase().HashSetAsync(
            _prefix + record.Name, [.. record.Fields.Select(f => new HashEntry(f.Name, f.Value))]).ConfigureAwait(false);
        return true;
    });

    /// <inheritdoc/>
    public Task<List<(string Key, string Part, byte[] Value)>> ReadCheckpointsAsync() => TryAsync(async () =>
    {
        var (database, found) = (_connection.GetDatabase(), new List<(string, string, byte[])>());
        foreach (var server in Masters())
            await foreach (var key in server.KeysAsync(database.Database, $"{Escape(_checkpoints)}*", pageSize: 1000).ConfigureAwait(false))
                foreach (var part in await database.HashGetAllAsync(key).ConfigureAwait(false)) found.Add((key!, part.Name!, part.Value!));
        return found;
    });

    /// <inheritdoc/>
    public Task WriteCheckpointAsync(string key, string part, byte[] value) =>
        TryAsync(() => _connection.GetDatabase().HashSetAsync(key, part, value));

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _connection.DisposeAsync();

    /// <summary>Without one, the store would seem empty.</summary>
    private IServer[] Masters() => Array.FindAll(_connection.GetServers(), s => s.IsConnected && !s.IsReplica) is [_, ..] masters
        ? masters : throw new StoreException(CallOutcome.NotApplied, "the store's master is not connected. Try again.");

    private static string Escape(string pattern) =>
        string.Concat(pattern.Select(c => c is '*' or '?' or '[' or ']' or '\\' ? $"\\{c}" : $"{c}"));

    private static async Task<T> TryAsync<T>(Func<Task<T>> act)
    {
        try
        {
            return await act().ConfigureAwait(false);
        }
        catch (Exception error) when (error is RedisException or TimeoutException or IOException)
        {
            throw new StoreException(StoreFailures.OutcomeOf(error), $"the store did not answer: {error.Message}", error);
        }
    }
}
