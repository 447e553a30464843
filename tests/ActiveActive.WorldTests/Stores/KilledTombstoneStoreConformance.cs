using System.Collections.Concurrent;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using ActiveActive.Store;

namespace ActiveActive.WorldTests.Stores;

/// <summary>Requirements for a server that can die mid-script, which the in-memory one cannot.</summary>
public abstract class KilledTombstoneStoreConformance : TombstoneStoreConformance
{
    private volatile bool _wasCutShort;

    private protected KilledTombstoneStoreConformance(TestStore server) : base(server)
    {
    }

    /// <summary>
    /// Grains are created, emptied and removed while the server is killed repeatedly: each is whole or absent, no index misses one, and no
    /// version repeats.
    /// </summary>
    [Fact]
    public async Task Server_KilledInTheMidstOfRemovals_GrainsAreWholeOrGoneAndNoIndexMissesOne()
    {
        const int Partition = 9;
        string[] names =
            [.. Enumerable.Range(0, 20_000).Select(i => $"cart/{i}").Where(n => ReplicatedKeys.PartitionOf(n) == Partition).Take(48)];
        var highest = new ConcurrentDictionary<string, long>();
        var (random, inDoubt) = (new Random(7), 0);
        // Continue until a kill has hit a commit in flight; otherwise the test proves nothing.
        for (var round = 0; round < 4 || (inDoubt == 0 && !_wasCutShort); round++)
        {
            Assert.True(round < 100, "no kill met a commit that was under way: the test proves nothing");
            await using (var store = await ConnectAsync())
            {
                var (steps, enough) = (0, random.Next(300, 2_500));
                var killing = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                var running = names.Select(name => LiveAsync(store, Keys.Grain(name, "state").ToString(), Partition, highest, () =>
                {
                    if (Interlocked.Increment(ref steps) >= enough) killing.TrySetResult();
                }, killing.Task)).ToArray();
                await Task.WhenAny(killing.Task, Task.WhenAll(running)).WaitAsync(LastResort.Limit, TestContext.Current.CancellationToken);
                Assert.True(killing.Task.IsCompletedSuccessfully, "the writers ended before the server was killed");
                await Server.KillAsync();
                await Task.WhenAll(running).WaitAsync(LastResort.Limit, TestContext.Current.CancellationToken);
            }

            await Server.StartAsync();
            await using var again = await ConnectAsync();
            var index = (await again.ListGrainsAsync(Partition, "", 1_000)).ToHashSet(StringComparer.Ordinal);
            var graves = (await again.ReadTombstonesAsync(Partition, 1_000)).Select(t => t.Grain).ToHashSet(StringComparer.Ordinal);
            var floor = (await again.ReadRetiredAsync(Partition)).Version;
            foreach (var grain in names.Select(name => Keys.Grain(name, "state").ToString()))
            {
                var record = await again.ReadAsync(grain);
                if (record.Version == 0)
                {
                    Assert.Equal(GrainRecord.None, record);
                    Assert.True(floor >= highest.GetValueOrDefault(grain),
                        $"round {round}: {grain} had version {highest.GetValueOrDefault(grain)} and may begin at {floor + 1}");
                    continue;
                }

                if (record.Version != highest.GetValueOrDefault(grain)) inDoubt++;
                Assert.Contains(grain, index);
                if (record.State.Span[0] == 't') Assert.Contains(grain, graves);
            }
        }
    }

    private async Task LiveAsync(
        ReplicatedStore store, string grain, int partition, ConcurrentDictionary<string, long> highest, Action stepped, Task killing)
    {
        while (true)
        {
            try
            {
                var record = await store.ReadAsync(grain);
                var retired = (await store.ReadRetiredAsync(partition)).Version;
                var write = record.Version == 0 ? Write(store, grain, 0, "alive", 1) with { Retired = retired }
                    : record.State.Span[0] == 'a' ? Write(store, grain, record.Version, "tombstone", 2) with { IsTombstone = true }
                    : Write(store, grain, record.Version, "", 0) with { Retired = retired, Pending = null, IsTombstone = true };
                var commit = await store.WriteAsync(partition, write);
                // An unacknowledged write may have arrived late.
                if (commit.Status is GrainCommitStatus.LivesRetired or GrainCommitStatus.Conflict) continue;
                Assert.Equal(GrainCommitStatus.Committed, commit.Status);
                if (!write.Removes) highest[grain] = write.Version;
                stepped();
            }
            catch (StoreException error)
            {
                if (Server.WasCutShort(error)) _wasCutShort = true;
                // It was killed, or is slower on a busy machine than a call may take: then the grain is read again.
                if (killing.IsCompleted) return;
            }
        }
    }
}
