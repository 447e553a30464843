using System.Globalization;
using System.Text;
using StackExchange.Redis;

namespace ActiveActive.Tests.Formats;

/// <summary>Everything a redis-server holds, as text: one line per field, member or value, in order.</summary>
internal sealed class StoreContent : IAsyncDisposable
{
    /// <summary>Placeholder for the server's run id, which differs each time.</summary>
    private const string RunId = "<run id>";

    /// <summary>Placeholder for the id of the data's history, which also differs each time.</summary>
    private const string History = "<history>";

    private readonly ConnectionMultiplexer _connection;
    private readonly IServer _server;
    private readonly IDatabase _database;
    private readonly string _runId;
    private readonly string _history;

    private StoreContent(ConnectionMultiplexer connection)
    {
        (_connection, _server, _database) = (connection, connection.GetServers()[0], connection.GetDatabase());
        _runId = _server.Info("server")[0].Single(line => line.Key == "run_id").Value;
        _history = _server.Info("replication")[0].Single(line => line.Key == "master_replid").Value;
    }

    /// <summary>Connects to a server, and empties it.</summary>
    public static async Task<StoreContent> ConnectAsync(string connectionString)
    {
        var content = new StoreContent(await ConnectionMultiplexer.ConnectAsync($"{connectionString},allowAdmin=true"));
        await content._server.FlushDatabaseAsync();
        return content;
    }

    /// <summary>What the server holds under the keys that are to be seen.</summary>
    public async Task<string> ReadAsync(Func<string, bool> isSeen)
    {
        var text = new StringBuilder();
        foreach (var key in _server.Keys(pageSize: 1000).Select(k => (string)k!).Where(isSeen).Order(StringComparer.Ordinal))
        {
            var type = await _database.KeyTypeAsync(key);
            IEnumerable<(byte[] Name, byte[] Value)> items = type switch
            {
                RedisType.Hash => (await _database.HashGetAllAsync(key)).Select(e => ((byte[])e.Name!, (byte[])e.Value!)),
                RedisType.SortedSet =>
                    (await _database.SortedSetRangeByRankWithScoresAsync(key)).Select(
                        e => ((byte[])e.Element!, Encoding.ASCII.GetBytes(e.Score.ToString(CultureInfo.InvariantCulture)))),
                RedisType.String => [([], (byte[])(await _database.StringGetAsync(key))!)],
                _ => throw new InvalidOperationException($"{key} is a {type}: teach this class to write and read it."),
            };
            foreach (var (name, value) in items.OrderBy(i => Printable.Write(i.Name), StringComparer.Ordinal))
                text.Append(CultureInfo.InvariantCulture,
                    $"{type}\t{Printable.Write(Encoding.UTF8.GetBytes(key))}\t{Printable.Write(name)}\t{Printable.Write(value)}\n");
        }

        return text.Replace(_runId, RunId).Replace(_history, History).ToString();
    }

    /// <summary>Replaces everything atomically: a store's sweeps keep running, and would delete cells that no log refers to.</summary>
    public async Task WriteAsync(string text)
    {
        await _server.FlushDatabaseAsync();
        var (all, written) = (_database.CreateTransaction(), new List<Task>());
        foreach (var line in text.Replace(RunId, _runId, StringComparison.Ordinal).Replace(History, _history, StringComparison.Ordinal)
            .Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(l => l.Split('\t')))
        {
            var (key, name, value) = ((RedisKey)Printable.Read(line[1]), Printable.Read(line[2]), Printable.Read(line[3]));
            if (line[0] == nameof(RedisType.Hash)) written.Add(all.HashSetAsync(key, name, value));
            else if (line[0] == nameof(RedisType.SortedSet))
                written.Add(all.SortedSetAddAsync(key, name, double.Parse(Encoding.ASCII.GetString(value), CultureInfo.InvariantCulture)));
            else written.Add(all.StringSetAsync(key, value));
        }

        await all.ExecuteAsync();
        await Task.WhenAll(written);
    }

    public async ValueTask DisposeAsync() => await _connection.DisposeAsync();
}
