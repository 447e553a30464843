using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Diagnostics.Metrics;

namespace ActiveActive.Store;

/// <summary>
/// Group commit: requests that queue while scripts are in flight form the next script. There is no timer, so a lone request does not wait,
/// and batches grow with the load.
/// </summary>
/// <param name="run">Runs a batch sorted by partition; returns results in that order.</param>
/// <param name="bounds">Bounds.</param>
/// <param name="atOnce">Scripts in flight at once; at least 1.</param>
/// <param name="batchSizes">Records the grain count of each batch; may be null.</param>
/// <remarks>Thread-safe. Requests are sent in call order, except that each script is sorted by partition.</remarks>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed class StoreLane<TRequest, TAnswer>(
    Func<IReadOnlyList<TRequest>, Task<IReadOnlyList<TAnswer>>> run, StoreLaneBounds bounds, int atOnce, Histogram<int>? batchSizes = null)
    where TRequest : struct, IStoreRequest
{
    private readonly Lock _gate = new();
    private readonly Queue<Waiting> _queue = new();
    private readonly int[] _waiting = new int[bounds.Partitions];
    private readonly HashSet<string> _names = new(StringComparer.Ordinal);
    private int _running;

    /// <summary>Whether its requests are batches already, so that waiting for more would only wake other threads.</summary>
    internal bool SendsAtOnce { private get; init; }

    /// <summary>Sends a request, batched with others waiting.</summary>
    /// <exception cref="OverloadedException">Its partition's queue is full; not sent.</exception>
    public Task<TAnswer> RunAsync(TRequest request)
    {
        var waiting = new Waiting(request);
        lock (_gate)
        {
            if (_waiting[request.Partition] >= bounds.QueueLength)
                return Task.FromException<TAnswer>(
                    new OverloadedException(
                        $"the store cannot keep up with the writes of this partition: {bounds.QueueLength} are waiting.",
                        TimeSpan.FromSeconds(1)));
            _waiting[request.Partition]++;
            _queue.Enqueue(waiting);
            if (_running == atOnce) return waiting.Task;
            _running++;
        }

        // Queued behind the work that can run now, so that its requests join this batch.
        if (!SendsAtOnce) ThreadPool.UnsafeQueueUserWorkItem(static lane => _ = lane.PumpAsync(), this, preferLocal: false);
        else
            using (ExecutionContext.SuppressFlow()) _ = PumpAsync();
        return waiting.Task;
    }

    private async Task PumpAsync()
    {
        var batch = new List<Waiting>();
        while (TakeBatch(batch, out var grains))
        {
            batchSizes?.Record(grains);
            try
            {
                if (bounds.Partitions > 1) batch.Sort(static (one, other) => one.Request.Partition - other.Request.Partition);
                var answers = await run(batch.ConvertAll(static w => w.Request)).ConfigureAwait(false);
                for (var i = 0; i < batch.Count; i++) batch[i].SetResult(answers[i]);
            }
            catch (Exception error)
            {
                // If a batch fails, all its requests fail; each caller gets the error and decides.
                foreach (var waiting in batch) waiting.TrySetException(error);
            }

            if (!SendsAtOnce) await Task.Yield();
        }
    }

    private bool TakeBatch(List<Waiting> batch, out int grains)
    {
        batch.Clear();
        grains = 0;
        lock (_gate)
        {
            var bytes = 0;
            while (_queue.TryPeek(out var next))
            {
                var request = next.Request;
                if (batch.Count > 0 && (grains + request.Grains > bounds.BatchSize || bytes + request.Bytes > bounds.BatchBytes
                        || request.Incarnation != batch[0].Request.Incarnation)) break;
                // A second write to the same grain did not know the first one's version, so it goes into the next commit.
                if (request.Name is { } name && !_names.Add(name)) break;
                grains += request.Grains;
                bytes += request.Bytes;
                _waiting[request.Partition]--;
                batch.Add(_queue.Dequeue());
            }

            _names.Clear();
            if (batch.Count == 0) _running--;
            return batch.Count > 0;
        }
    }

    private sealed class Waiting(TRequest request) : TaskCompletionSource<TAnswer>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public TRequest Request => request;
    }
}

/// <summary>Bounds of a <see cref="StoreLane{TRequest,TAnswer}"/>.</summary>
/// <param name="BatchSize">Maximum grains per script, unless a single request has more.</param>
/// <param name="BatchBytes">Maximum bytes per script, unless a single request has more.</param>
/// <param name="QueueLength">Maximum queued requests per partition.</param>
/// <param name="Partitions">Number of partitions.</param>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct StoreLaneBounds(int BatchSize, int BatchBytes, int QueueLength, int Partitions);

/// <summary>A store request that can be batched with others of its kind.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public interface IStoreRequest
{
    /// <summary>The partition of its state.</summary>
    int Partition { get; }

    /// <summary>The store incarnation it targets; a script targets only one.</summary>
    string Incarnation { get; }

    /// <summary>Grains it touches.</summary>
    int Grains { get; }

    /// <summary>Its size in bytes, ignoring overhead.</summary>
    int Bytes { get; }

    /// <summary>Requests with the same name are never batched together; null for no restriction.</summary>
    string? Name { get; }
}
