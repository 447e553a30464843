using ActiveActive.Replication;
using ActiveActive.Store;
using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.Tests.Replication;

/// <summary>What tests wait for in two sites that replicate, whether their stores and hubs are in memory or real servers.</summary>
internal abstract class ReplicatedPair<TSite> where TSite : ReplicatedSite
{
    public abstract TSite A { get; }

    public abstract TSite B { get; }

    /// <summary>Asks until there is an answer.</summary>
    public static async Task<T> AnswerAsync<T>(Func<Task<T>> ask)
    {
        T? answer = default;
        await UntilAsync("it is answered", async () =>
        {
            answer = await ask();
            return true;
        });
        return answer!;
    }

    /// <summary>Waits for a condition, and names it on timeout.</summary>
    public static async Task UntilAsync(string what, Func<Task<bool>> holds)
    {
        var deadline = DateTime.UtcNow + LastResort.Limit;
        while (true)
        {
            try
            {
                if (await holds()) return;
            }
            catch (Exception error)
                when (error is ActiveActiveException or OrleansException or TimeoutException && DateTime.UtcNow < deadline)
            {
                // Something is temporarily unavailable.
            }

            if (DateTime.UtcNow > deadline) throw new TimeoutException($"within {LastResort.Limit} it never came to pass that {what}.");
            await Task.Delay(10);
        }
    }

    /// <summary>Waits until both stores hold the same bytes, their grains show them, and nothing waits to be shipped (G2).</summary>
    public async Task UntilIdenticalAsync()
    {
        var keys = await UntilStoresAreIdenticalAsync();
        await Task.WhenAll(A.WhenAnsweredAsync(keys), B.WhenAnsweredAsync(keys)).WaitAsync(LastResort.Limit);
    }

    /// <summary>The same without asking the grains, one of which may block.</summary>
    /// <returns>The keys of their states.</returns>
    public async Task<string[]> UntilStoresAreIdenticalAsync()
    {
        IReadOnlyDictionary<string, string> a = new Dictionary<string, string>(), b = a;
        try
        {
            await UntilAsync("both stores hold the same bytes", async () =>
            {
                (a, b) = (await A.SnapshotAsync(), await B.SnapshotAsync());
                return a.Count == b.Count && a.All(entry => b.TryGetValue(entry.Key, out var other) && other == entry.Value)
                    && await A.DirtyAsync() == 0 && await B.DirtyAsync() == 0;
            });
        }
        catch (TimeoutException error)
        {
            var differing = a.Keys.Union(b.Keys).Where(k => a.GetValueOrDefault(k) != b.GetValueOrDefault(k)).Order(StringComparer.Ordinal);
            throw new TimeoutException(
                $"{error.Message} Differing: {string.Join(", ", differing.Take(10))}; dirty {await A.DirtyAsync()} "
                + $"and {await B.DirtyAsync()}", error);
        }

        return [.. a.Keys];
    }

    /// <summary>
    /// Waits until both new stores have finished their initial repair. After that, only periodic anti-entropy finds differences.
    /// </summary>
    public Task UntilNothingIsMissingAsync() => UntilAsync("both sites have compared every partition", async () =>
    {
        foreach (var (site, peer) in new[] { (A, B), (B, A) })
        {
            var store = await site.ReaderAsync();
            // This connection only reads, so nothing else tells it that the store was wiped.
            await store.ExpectAsync(site.Incarnation);
            var inboxes = await Task.WhenAll(
                Enumerable.Range(0, ReplicatedKeys.Partitions).Select(partition => store.ReadInboxAsync(partition, peer.Id)));
            if (inboxes.Any(inbox => inbox.NeedsState)) return false;
        }

        return true;
    });
}

/// <summary>One site of a pair: its grains, and what its store holds.</summary>
internal abstract class ReplicatedSite
{
    public abstract SiteId Id { get; }

    /// <summary>Those of the first silo that runs.</summary>
    public abstract IServiceProvider Services { get; }

    /// <summary>Incarnation of the store as the first silo knows it.</summary>
    public string Incarnation => Services.GetRequiredService<StoreConnection>().Store.Incarnation.Value;

    public IGrainFactory Grains => Services.GetRequiredService<IGrainFactory>();

    /// <summary>The services of each silo that runs.</summary>
    protected abstract IEnumerable<IServiceProvider> Silos { get; }

    public static IWordsGrain Words(ReplicatedSite site, string key) => site.Grains.GetGrain<IWordsGrain>(key);

    public static ITallyGrain Tally(ReplicatedSite site, string key) => site.Grains.GetGrain<ITallyGrain>(key);

    /// <summary>The test's own connection to the store.</summary>
    public abstract Task<ReplicatedStore> ReaderAsync();

    /// <summary>Every grain in the store with its bytes.</summary>
    public async Task<IReadOnlyDictionary<string, string>> SnapshotAsync()
    {
        var store = await ReaderAsync();
        var states = new Dictionary<string, string>(StringComparer.Ordinal);
        for (var partition = 0; partition < ReplicatedKeys.Partitions; partition++)
            for (var page = await store.ListGrainsAsync(partition, "", 500); page.Count > 0; page = await store.ListGrainsAsync(
                partition, page[^1], 500))
                foreach (var key in page) states[key] = Convert.ToHexString((await store.ReadStateAsync(key)).State.Span);
        return states;
    }

    /// <summary>A grain shows a merge only once it has the store's answer (G8), and a test can read the store before that.</summary>
    public Task WhenAnsweredAsync(IEnumerable<string> keys) => Task.WhenAll(
        Silos.SelectMany(silo => keys.Select(silo.GetRequiredService<ReplicaDirectory>().Find))
            .OfType<IActivatedReplica>().Where(replica => replica.IsActive).Select(replica =>
            {
                var inFlight = new TaskCompletionSource<Task>(TaskCreationOptions.RunContinuationsAsynchronously);
                replica.Context.Scheduler.QueueAction(() => inFlight.SetResult(replica.InFlight));
                return inFlight.Task.Unwrap();
            }));

    public async Task<long> DirtyAsync() =>
        (await (await ReaderAsync()).CountAsync(Enumerable.Range(0, ReplicatedKeys.Partitions))).Sum(c => c.Dirty);

    public async Task<long> ParkedAsync() =>
        (await (await ReaderAsync()).CountAsync(Enumerable.Range(0, ReplicatedKeys.Partitions))).Sum(c => c.Parked);

    /// <summary>Ends a grain's activation.</summary>
    public Task RestAsync(string grain) => RestAsync(grain, replicas => replicas.Find(grain, "words") is null);

    /// <summary>Deactivates grains until the expected ones are gone.</summary>
    public Task RestAsync(string what, Func<ReplicaDirectory, bool> haveGone) => ReplicatedPair<ReplicatedSite>.UntilAsync(
        $"{what} is at rest", async () =>
        {
            // One that has just been called is not idle yet.
            await Grains.GetGrain<IManagementGrain>(0).ForceActivationCollection(TimeSpan.Zero);
            return haveGone(Services.GetRequiredService<ReplicaDirectory>());
        });
}
