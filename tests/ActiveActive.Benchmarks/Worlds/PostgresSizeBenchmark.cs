using ActiveActive.Benchmarks.Method;
using ActiveActive.PostgreSql;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;

namespace ActiveActive.Benchmarks.Worlds;

/// <summary>What the amount of data does to PostgreSQL as a store, and what writing does to that amount.</summary>
internal static class PostgresSizeBenchmark
{
    private const int BusyGrains = 2_000;

    /// <summary>Commits of replicated state, without a silo, to the stores of an idle world. One has only the busy grains.</summary>
    public static async Task<IReadOnlyList<Comparison>> LargeAsync(BenchmarkOptions options, Action<string> progress)
    {
        using var world = await BenchmarkWorld.StartAsync("embedded", [], "--silos", "1", "--store", "postgres");
        await using var small = await ConnectAsync(world.Stores[0].Endpoint);
        await using var large = await ConnectAsync(world.Stores[1].Endpoint);
        var grains = 0;
        while (await AskAsync(world.Stores[1].Endpoint,
            "SELECT pg_total_relation_size('aa_size.grain') < 10 * pg_size_bytes(current_setting('shared_buffers'))") is true)
        {
            await Task.WhenAll(Enumerable.Range(grains, 20_000).Select(grain => WriteAsync(large, grain, 0)));
            progress($"{grains += 20_000:N0} grains");
        }

        // Spread over the whole table, so that each has a page of its own.
        int[] busy = [.. Enumerable.Range(0, BusyGrains).Select(i => i * (grains / BusyGrains))];
        await Task.WhenAll(busy.Select(grain => WriteAsync(small, grain, 0)));
        await AskAsync(world.Stores[1].Endpoint, "VACUUM");
        await AskAsync(world.Stores[1].Endpoint, "CHECKPOINT");
        return await new PairedRun(new SliceRunner(options.Callers, options.Slice, []), options.Pairs, options.Seed).RunAsync(
            Writes("small", small, busy), [new($"{grains:N0} grains of 1 KB / {BusyGrains:N0}", Writes("large", large, busy), 0.7, 1)],
            progress);
    }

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

    private static Variant Writes(string name, ReplicatedStore store, int[] grains)
    {
        var idle = new System.Collections.Concurrent.ConcurrentQueue<(int Grain, long Version)>(grains.Select(grain => (grain, 1L)));
        return new(name, async () =>
        {
            if (!idle.TryDequeue(out var next)) throw new InvalidOperationException("there are more callers than grains");
            await WriteAsync(store, next.Grain, next.Version);
            idle.Enqueue((next.Grain, next.Version + 1));
        });
    }

    /// <summary>A grain's first write is a merge. The later ones are its own, and are marked as shipped.</summary>
    private static async Task WriteAsync(ReplicatedStore store, int grain, long version)
    {
        var (key, partition) = (store.Keys.Grain($"g/{grain}", "s").ToString(), ReplicatedKeys.PartitionOf($"g/{grain}"));
        var state = System.Security.Cryptography.RandomNumberGenerator.GetBytes(1024);
        var commit = await store.WriteAsync(partition, new GrainWrite
        {
            Key = key, Incarnation = "i", ExpectedVersion = version, Name = "w", State = state, Life = "a/i/1", BeginsLife = version == 1,
            LastDot = version, Pending = version == 0 ? null : new(state.AsMemory(0, 64), version - 1, version, 0), DigestBefore = version,
            Digest = version + 1,
        });
        if (commit.Status != GrainCommitStatus.Committed) throw new InvalidOperationException($"{key}: {commit}");
        if (version > 0) await store.MarkShippedAsync(partition, "i", 0, [(key, "a/i/1", version)]);
    }

    private static Task<ReplicatedStore> ConnectAsync(string address) => ReplicatedStore.ConnectAsync(
        new()
        {
            ServiceId = "size",
            Connection = { ConnectionString = address, Provider = new PostgresProvider(), CallTimeout = TimeSpan.FromMinutes(1) },
        },
        () => "i", TimeProvider.System, NullLogger.Instance);

    private static async Task<object?> AskAsync(string address, string statement)
    {
        await using var pool = NpgsqlDataSource.Create(PostgresConnectionString.Parse(address));
        await using var command = pool.CreateCommand(statement);
        return await command.ExecuteScalarAsync();
    }
}
