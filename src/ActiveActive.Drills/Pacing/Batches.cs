namespace ActiveActive.Drills.Pacing;

/// <summary>Work on many items with a bound on concurrency.</summary>
internal static class Batches
{
    /// <summary>Acts on every item, on at most <paramref name="atOnce"/> at a time. The first failure cancels the rest.</summary>
    public static Task ForAllAsync<T>(
        this IEnumerable<T> items, int atOnce, Func<T, CancellationToken, Task> act, CancellationToken cancellationToken) =>
        Parallel.ForEachAsync(
            items, new ParallelOptions { MaxDegreeOfParallelism = atOnce, CancellationToken = cancellationToken },
            async (item, cancel) => await act(item, cancel).ConfigureAwait(false));
}
