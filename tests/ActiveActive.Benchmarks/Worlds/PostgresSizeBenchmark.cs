using ActiveActive.Benchmarks.Method;
using ActiveActive.PostgreSql;
using Npgsql;

namespace ActiveActive.Benchmarks.Worlds;

/// <summary>What writing does to the size of PostgreSQL as a store.</summary>
internal static class PostgresSizeBenchmark
{
    /// <summary>Writes both kinds of state at a fixed rate, with results that expire after a minute.</summary>
    public static async Task<IReadOnlyList<Comparison>> ChurnAsync(BenchmarkOptions options, Action<string> progress)
    {
        using var world =
            await BenchmarkWorld.StartAsync("embedded", ["Strong:ResultRetention=00:01:00"], "--silos", "1", "--store", "postgres");
        using var http = world.NewCaller();
        Variant[] kinds =
            [await StoresBenchmark.WritesAsync("strong", world, http), await StoresBenchmark.WritesAsync("replicated", world, http)];
        using var tenth = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        for (var minute = 1; minute <= (options.Minutes ?? 8); minute++)
        {
            for (var tick = 0; tick < 600 && await tenth.WaitForNextTickAsync(); tick++)
                await Task.WhenAll(Enumerable.Range(0, 20).Select(i => kinds[i % 2].Operation()));
            progress($"{minute * 12_000:N0} writes: " + await AskAsync(world.Store, """
                SELECT format('%s KB, and %s KB of operation ids of replicated state, which are kept for a day',
                    sum(size) FILTER (WHERE relname <> 'grain_operation'), sum(size) FILTER (WHERE relname = 'grain_operation'))
                FROM (SELECT relname, pg_total_relation_size(relid) / 1024 AS size FROM pg_stat_user_tables) tables
                """));
        }

        return [];
    }

    private static async Task<object?> AskAsync(string address, string statement)
    {
        await using var pool = NpgsqlDataSource.Create(PostgresConnectionString.Parse(address));
        await using var command = pool.CreateCommand(statement);
        return await command.ExecuteScalarAsync();
    }
}
