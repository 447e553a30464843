using ActiveActive.Arbitration;

namespace ActiveActive.Silo.Streams;

/// <summary>
/// Sends each publisher's events to their stream, one call at a time. So they keep their order even if they are not awaited, and those that
/// wait share a commit. Thread-safe.
/// </summary>
/// <remarks>The calls are made in the publisher's turns: a handover serves the calls that a leaving grain waits for.</remarks>
internal sealed class StreamPublishers(
    IGrainFactory grains, IGrainContextAccessor contexts, StrongActivations activations, WaitingWork bounds)
{
    private const int MostWaiting = 100_000;

    private readonly Dictionary<(GrainId?, QualifiedStreamId), Queue<Waiting>> _lines = [];
    private GrainReference? _model;

    /// <param name="stream">The stream.</param>
    /// <param name="publication">The events.</param>
    /// <param name="after">What they wait for first. The same for all events of a stream.</param>
    public Task PublishAsync(QualifiedStreamId stream, Publication publication, Task? after = null)
    {
        var key = (contexts.GrainContext?.GrainId, stream);
        var (waiting, grain) = (new Waiting(publication, bounds.Time.GetTimestamp()), GrainOf(stream));
        lock (_lines)
        {
            if (_lines.TryGetValue(key, out var line))
            {
                if (line.Count == MostWaiting)
                    throw new OverloadedException($"{MostWaiting} events are waiting for {stream}: await them.", TimeSpan.FromSeconds(1));
                line.Enqueue(waiting);
                return waiting.Task;
            }

            _lines[key] = new([waiting]);
        }

        _ = SendAsync(key, grain, after);
        return waiting.Task;
    }

    /// <summary>By its id: finding a grain's class by its interface takes reflection each time.</summary>
    private ISharedStreamGrain GrainOf(QualifiedStreamId stream)
    {
        var model = _model ??= (GrainReference)SharedStreamGrain.Of(grains, stream);
        return (ISharedStreamGrain)grains.GetGrain(GrainId.Create(model.GrainId.Type, StreamKey.Of(stream)), model.InterfaceType);
    }

    private async Task SendAsync((GrainId?, QualifiedStreamId) key, ISharedStreamGrain stream, Task? after)
    {
        CallEffects.Current = null; // each event is a step of its own call
        // A handover waits for them, or the grain's next activation could overtake them.
        var publisher = activations.Running;
        publisher?.Running += 1;
        if (after is not null) await after;
        while (Take(key) is [_, ..] batch)
        {
            try
            {
                await OfferAsync(stream, batch);
                foreach (var waiting in batch) waiting.SetResult();
            }
            catch (Exception error)
            {
                foreach (var waiting in batch) waiting.SetException(error);
            }
        }

        publisher?.Running -= 1;
    }

    /// <summary>Waits while the stream's backlog is full, but lets the publisher's own caller hear a refusal in time.</summary>
    private async Task OfferAsync(ISharedStreamGrain stream, Waiting[] batch)
    {
        for (var refusals = 1; ; refusals++)
        {
            try
            {
                await stream.PublishAsync([.. batch.Select(waiting => waiting.Publication)]);
                return;
            }
            catch (OverloadedException) when (bounds.Time.GetElapsedTime(batch[0].Since) < bounds.Patience * 0.9)
            {
                await Task.Delay(Backoff.FromMilliseconds(16, 100).After(refusals), bounds.Time);
            }
        }
    }

    private Waiting[] Take((GrainId?, QualifiedStreamId) key)
    {
        lock (_lines)
        {
            var line = _lines[key];
            if (line.Count == 0) _lines.Remove(key);
            return [.. Publication.OneCallOf(line.Select(waiting => waiting.Publication)).Select(_ => line.Dequeue())];
        }
    }

    private sealed class Waiting(Publication publication, long since)
        : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public Publication Publication => publication;

        public long Since => since;
    }
}

/// <summary>Events on their way to a shared stream.</summary>
/// <param name="Body">See <see cref="StreamEntry.Body"/>.</param>
/// <param name="Read">If they come from a hub: what their reader has read, up to them.</param>
[GenerateSerializer, Immutable, Alias("aa.Publication")]
internal sealed record Publication([property: Id(0)] byte[] Body, [property: Id(1)] HubRange? Read = null)
{
    private const int CallBytes = 128 << 10;

    /// <summary>The first, and those after it that fit into the same call.</summary>
    public static Publication[] OneCallOf(IEnumerable<Publication> waiting)
    {
        var bytes = 0L;
        return [.. waiting.TakeWhile((next, i) => (bytes += next.Body.Length) <= CallBytes || i == 0)];
    }
}
