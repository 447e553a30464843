using System.Diagnostics.Metrics;

namespace ActiveActive.Store;

/// <summary>
/// Group commit: what queues while scripts are in flight becomes the next script. No timer, so a lone request waits for nothing, and the
/// batch grows with the load by itself.
/// </summary>
/// <param name="run">Runs a batch, sorted by partition, and answers in its order.</param>
/// <param name="bounds">Bounds.</param>
/// <param name="atOnce">Scripts in flight at once; at least 1.</param>
/// <param name="batchSizes">Gets the grains of each batch; null for none.</param>
/// <remarks>Safe for concurrent use. Requests are sent in the order of calling, but for their partition's place within a script.</remarks>
internal sealed class StoreLane<TRequest, TAnswer>(
    Func<IReadOnlyList<TRequest>, Task<IReadOnlyList<TAnswer>>> run, StoreLaneBounds bounds, int atOnce, Histogram<int>? batchSizes = null)
    where TRequest : struct, IStoreRequest
{
    private readonly Lock _gate = new();
    private readonly Queue<Waiting> _queue = new();
    private readonly int[] _waiting = new int[bounds.Partitions];
    private readonly HashSet<string> _names = new(StringComparer.Ordinal);
    private int _running;

    /// <summary>Sends a request with what else waits.</summary>
    /// <exception cref="OverloadedException">Too many wait for its partition; not sent.</exception>
    public Task<TAnswer> RunAsync(TRequest request)
    {
        var waiting = new Waiting(request);
        lock (_gate)
        {
            if (_waiting[request.Partition] >= bounds.QueueLength)
                return Task.FromException<TAnswer>(
                    new OverloadedException("the store does not keep up with the writes of this partition.", TimeSpan.FromSeconds(1)));
            _waiting[request.Partition]++;
            _queue.Enqueue(waiting);
            if (_running == atOnce) return waiting.Task;
            _running++;
        }

        // Queued behind the work that can run now, so that its requests join this batch.
        ThreadPool.UnsafeQueueUserWorkItem(static lane => _ = lane.PumpAsync(), this, preferLocal: false);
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
                batch.Sort(static (one, other) => one.Request.Partition - other.Request.Partition);
                var answers = await run(batch.ConvertAll(static w => w.Request)).ConfigureAwait(false);
                for (var i = 0; i < batch.Count; i++) batch[i].SetResult(answers[i]);
            }
            catch (Exception error)
            {
                // The fate of a batch is the fate of each of its requests; each caller gets it and decides.
                foreach (var waiting in batch) waiting.TrySetException(error);
            }

            await Task.Yield();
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
                // A second write of one grain was made without knowing the first one's version: it belongs into the next commit.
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
/// <param name="BatchSize">Most grains in one script, unless one request alone has more.</param>
/// <param name="BatchBytes">Most bytes in one script, unless one request alone has more.</param>
/// <param name="QueueLength">Most requests that wait for one partition.</param>
/// <param name="Partitions">Partitions there are.</param>
internal readonly record struct StoreLaneBounds(int BatchSize, int BatchBytes, int QueueLength, int Partitions);

/// <summary>What may travel to the store together with others of its kind.</summary>
internal interface IStoreRequest
{
    /// <summary>The partition of the state it is of.</summary>
    int Partition { get; }

    /// <summary>Incarnation of the store it was made for; one script is for one.</summary>
    string Incarnation { get; }

    /// <summary>Grains it touches.</summary>
    int Grains { get; }

    /// <summary>Bytes it takes, without small change.</summary>
    int Bytes { get; }

    /// <summary>Two of one name do not travel together; null for one that may travel with any.</summary>
    string? Name { get; }
}
