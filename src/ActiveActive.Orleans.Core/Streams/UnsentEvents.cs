using System.IO.Hashing;
using Orleans.Streams;

namespace ActiveActive.Silo.Streams;

/// <summary>What an intake has read from one queue, until the shared streams have it. Used in its agent's turns.</summary>
internal sealed class UnsentEvents(SharedProvider provider, QueueId queue, IServiceProvider services)
{
    private const int StreamsAtOnce = 32;

    private readonly IGrainFactory _grains = services.GetRequiredService<IGrainFactory>();
    private readonly StreamReports _reports = services.GetRequiredService<StreamReports>();
    private readonly TimeProvider _time = services.GetRequiredService<TimeProvider>();
    private readonly Dictionary<StreamId, List<Publication>> _unsent = [];
    private long? _stuckSince;

    public bool IsEmpty => _unsent.Count == 0;

    /// <param name="read">What the receiver has returned.</param>
    /// <param name="open">Gives its events.</param>
    /// <param name="range">See <see cref="Publication.Read"/>.</param>
    /// <returns>False if they cannot be read or stored, which is reported.</returns>
    public bool TryAdd(IBatchContainer read, Func<IBatchContainer, IBatchContainer> open, HubRange? range)
    {
        var stream = new QualifiedStreamId(provider.Name, read.StreamId);
        try
        {
            _ = StreamKey.Of(stream);
            var body = provider.Encode(open(read));
            if (!_unsent.TryGetValue(read.StreamId, out var events)) _unsent[read.StreamId] = events = [];
            events.Add(new(body, range));
            return true;
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            _reports.OnSkipped(stream, 1, $"{read.SequenceToken} of queue {queue} cannot be read: {error.Message}");
            return false;
        }
        finally
        {
            HiddenContext.Clear();
        }
    }

    /// <summary>A hash of a batch's events; null if they cannot be read.</summary>
    public ulong? DigestOf(IBatchContainer batch)
    {
        try
        {
            return XxHash3.HashToUInt64(provider.Encode(batch));
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            return null;
        }
        finally
        {
            HiddenContext.Clear();
        }
    }

    /// <returns>False if a stream does not answer. Its events stay.</returns>
    public async Task<bool> TrySendAsync()
    {
        foreach (var streams in _unsent.ToArray().Chunk(StreamsAtOnce)) await Task.WhenAll(streams.Select(s => SendAsync(s.Key, s.Value)));
        if (IsEmpty) _stuckSince = null;
        return IsEmpty;
    }

    private async Task SendAsync(StreamId id, List<Publication> events)
    {
        var stream = new QualifiedStreamId(provider.Name, id);
        try
        {
            while (Publication.OneCallOf(events) is [_, ..] call)
            {
                await SharedStreamGrain.Of(_grains, stream).PublishAsync(call);
                events.RemoveRange(0, call.Length);
            }

            _unsent.Remove(id);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            if (_time.GetElapsedTime(_stuckSince ??= _time.GetTimestamp()) < StreamReports.Patience) return;
            _stuckSince = null;
            _reports.OnStuck(stream, $"queue {queue}", error);
        }
    }
}
