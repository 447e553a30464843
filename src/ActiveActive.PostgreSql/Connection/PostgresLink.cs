using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using ActiveActive.Store;
using Npgsql;

namespace ActiveActive.PostgreSql;

/// <summary>
/// Connections to one run of a server. A call is one transaction in one round trip, and fails on any other run. Thread-safe.
/// </summary>
internal sealed class PostgresLink(NpgsqlDataSource pool, PostgresSchema schema, PostgresServer server, int poolSize) : IAsyncDisposable
{
    /// <summary>Reads and writes get a share of the pool each. The rest is for urgent calls, and those that were given up.</summary>
    public const int Shares = 4;

    private const string Enter = "SELECT aa.enter($1, $2, $3)";

    /// <summary>Gives the planner back what <c>aa.enter</c> takes from it.</summary>
    private const string EnterAdHoc = """
        SELECT set_config('plan_cache_mode', 'force_custom_plan', true), set_config('enable_seqscan', 'on', true),
            set_config('enable_bitmapscan', 'on', true), set_config('enable_sort', 'on', true)
        FROM aa.enter($1, $2, $3)
        """;

    /// <summary>Does what <c>aa.enter</c> does, and calls that only for its error.</summary>
    private const string EnterToRead = $"""
        SELECT CASE WHEN {PostgresServer.RunOfReaders} <> $1 OR $2 NOT IN (0, pg_backend_pid()) THEN aa.enter($1, $2, $3)::text END,
            set_config('transaction_read_only', 'on', true), set_config('statement_timeout', $3, true), set_config('jit', 'off', true),
            set_config('enable_seqscan', 'off', true), set_config('enable_bitmapscan', 'off', true), set_config('enable_sort', 'off', true)
        """;

    /// <summary>A session that has rested for longer may have been closed, and a write sent on it would have an unknown outcome.</summary>
    private static readonly TimeSpan Rested = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentDictionary<int, long> _usedAt = new();
    private readonly SemaphoreSlim _reads = new(poolSize / Shares);
    private readonly SemaphoreSlim _writes = new(poolSize / Shares);
    private readonly long _made = Stopwatch.GetTimestamp();
    private readonly Lock _clearing = new();
    private int _running;

    /// <summary>Whether calls that were given up have all connections. Behind a silent network they may keep them for long.</summary>
    public bool IsExhausted => Volatile.Read(ref _running) >= poolSize;

    public TimeSpan Age => Stopwatch.GetElapsedTime(_made);

    /// <exception cref="StoreException">It did not run, or its outcome is unknown.</exception>
    public async Task<List<T>> SendAsync<T>(Statement<T> statement, TimeSpan timeout)
    {
        using var deadline = new CancellationTokenSource(timeout);
        var (share, hasTurn, running) = (statement.Writes ? _writes : _reads, false, default(Task<List<T>>));
        try
        {
            if (!statement.IsUrgent) await share.WaitAsync(deadline.Token).ConfigureAwait(false);
            hasTurn = !statement.IsUrgent;
            running = HoldAsync(await pool.OpenConnectionAsync(deadline.Token).ConfigureAwait(false), statement, timeout);
            return await running.WaitAsync(deadline.Token).ConfigureAwait(false);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            running?.Ignore();
            // What has ended one session or made it read-only has usually done so to all.
            if (error is StoreException or NpgsqlException and not PostgresException
                or PostgresException { SqlState: PostgresErrorCodes.ReadOnlySqlTransaction or ['5', '7', 'P', ..] or ['0', '8', ..] }
                && running is not null)
                ClosePooled();
            throw error as StoreException ?? PostgresFailures.Of(
                running is not null && error is OperationCanceledException ? new TimeoutException($"no answer within {timeout:c}") : error,
                statement.Writes && running is not null);
        }
        finally
        {
            if (hasTurn) share.Release();
        }
    }

    /// <summary>Calls in flight go on.</summary>
    public ValueTask DisposeAsync() => pool.DisposeAsync();

    /// <summary>Npgsql returns at once while another thread is clearing, and the caller's next attempt could get a dead session.</summary>
    private void ClosePooled()
    {
        lock (_clearing) pool.Clear();
    }

    private async Task<List<T>> HoldAsync<T>(NpgsqlConnection connection, Statement<T> statement, TimeSpan timeout)
    {
        Interlocked.Increment(ref _running);
        try
        {
            await using (connection.ConfigureAwait(false)) return await ExecuteAsync(connection, statement, timeout).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _running);
        }
    }

    private async Task<List<T>> ExecuteAsync<T>(NpgsqlConnection connection, Statement<T> statement, TimeSpan timeout)
    {
        var patience = ((long)timeout.TotalMilliseconds).ToString(CultureInfo.InvariantCulture);
        await RequireAliveAsync(connection, statement.Writes).ConfigureAwait(false);
        await using var batch = new NpgsqlBatch(connection);
        var backend = server.IsDirect ? connection.ProcessID : 0;
        var enter = server.IsOnlyRead ? EnterToRead : statement.IsAdHoc ? EnterAdHoc : Enter;
        batch.BatchCommands.Add(Command(schema.Qualify(enter), [server.Run, backend, patience]));
        if (statement.StandsFor is { } tables)
            batch.BatchCommands.Add(Command(
                schema.Qualify(string.Create(
                    CultureInfo.InvariantCulture,
                    $"DO 'BEGIN SET LOCAL lock_timeout = {timeout.TotalMilliseconds / 2:0}; LOCK {tables} IN ROW EXCLUSIVE MODE; END'")),
                []));
        batch.BatchCommands.Add(Command(statement.IsAdHoc ? statement.Text : schema.Qualify(statement.Text), statement.Arguments));
        if (server.IsDirect && !statement.IsAdHoc) await batch.PrepareAsync().ConfigureAwait(false);
        await using var reader = await batch.ExecuteReaderAsync().ConfigureAwait(false);
        var rows = new List<T>();
        // To the very end: rows come before the commit, which may still fail.
        while (await reader.NextResultAsync().ConfigureAwait(false))
            while (await reader.ReadAsync().ConfigureAwait(false)) rows.Add(statement.Read(reader));
        return rows;
    }

    /// <exception cref="StoreException">It is not, and nothing was sent.</exception>
    private async ValueTask RequireAliveAsync(NpgsqlConnection connection, bool isForWrite)
    {
        if (_usedAt.Count > Shares * poolSize) _usedAt.Clear();
        var isFresh = _usedAt.TryGetValue(connection.ProcessID, out var at) && Stopwatch.GetElapsedTime(at) < Rested;
        _usedAt[connection.ProcessID] = Stopwatch.GetTimestamp();
        if (isFresh || !isForWrite) return;
        try
        {
            await using var ping = new NpgsqlCommand("SELECT", connection);
            await ping.ExecuteNonQueryAsync().ConfigureAwait(false);
        }
        catch (NpgsqlException error)
        {
            throw PostgresFailures.Of(error, mayHaveWritten: false);
        }
    }

    private static NpgsqlBatchCommand Command(string text, object[] arguments)
    {
        var command = new NpgsqlBatchCommand(text);
        foreach (var argument in arguments) command.Parameters.Add(new NpgsqlParameter { Value = argument });
        return command;
    }
}

/// <summary>SQL with its arguments <c>$1</c>, <c>$2</c>…, and how to read a row of its answer.</summary>
internal sealed record Statement<T>(string Text, object[] Arguments, Func<NpgsqlDataReader, T> Read, bool Writes)
{
    /// <summary>Whether it goes before housekeeping, outside the shares of the pool. Only for what is sent one at a time.</summary>
    public bool IsUrgent { get; init; }

    /// <summary>Whether it is one of countless texts: it names its schema itself, is planned for its values, and is not kept.</summary>
    public bool IsAdHoc { get; init; }

    /// <summary>For a probe: the tables of the writes that it stands for. It fails where those would (O9).</summary>
    public string? StandsFor { get; init; }
}
