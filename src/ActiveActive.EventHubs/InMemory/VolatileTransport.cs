using System.Collections.Concurrent;
using ActiveActive.EventHubs.Reading;
using ActiveActive.EventHubs.Transport;
using ActiveActive.InMemory;

namespace ActiveActive.EventHubs.InMemory;

/// <summary>The transport to an in-process hub.</summary>
internal sealed class VolatileTransport(VolatileHub hub, VolatileNetwork? way, EventHubStreamOptions options) : IHubTransport
{
    public Task<int> AskPartitionCountAsync(bool isPatient, CancellationToken cancellationToken) => Task.FromResult(hub.Partitions);

    public IHubSender CreateSender() => new Sender(hub);

    public IHubReader CreateReader() => new Reader(hub, way, options);

    public override string ToString() => $"{options.Hub} in memory";

    private sealed class Sender(VolatileHub hub) : IHubSender
    {
        public Task SendAsync(int partition, IReadOnlyList<HubMessage> messages)
        {
            try
            {
                hub.Append(partition, messages);
                return Task.CompletedTask;
            }
            catch (HubUnavailableException away)
            {
                return Task.FromException(away);
            }
        }

        public void Dispose()
        {
        }
    }

    private sealed class Reader(VolatileHub hub, VolatileNetwork? way, EventHubStreamOptions options) : IHubReader
    {
        private readonly ConcurrentDictionary<int, Reading> _readings = new();

        public async Task<HubIdentity> IdentityAsync(CancellationToken cancellationToken)
        {
            await PassAsync(cancellationToken).ConfigureAwait(false);
            return hub.Identity;
        }

        public async Task<LogBounds> LogBoundsAsync(int partition, CancellationToken cancellationToken)
        {
            await PassAsync(cancellationToken).ConfigureAwait(false);
            return hub.Bounds(partition);
        }

        public PartitionBuffer Start(HubPartition partition, long offset)
        {
            var reading = new Reading(new PartitionBuffer(offset, 2 * options.MaxBatchBytes), new CancellationTokenSource(),
                new SemaphoreSlim(0, 1));
            if (!_readings.TryAdd(partition.Partition, reading)) throw new InvalidOperationException($"{partition} is read already");
            _ = Task.Run(() => ReadAsync(partition, reading));
            return reading.Buffer;
        }

        public void Stop(int partition)
        {
            if (_readings.TryRemove(partition, out var reading)) reading.Stopping.Cancel();
        }

        public void Resume(int partition)
        {
            if (_readings.TryGetValue(partition, out var reading) && reading.Room.CurrentCount == 0) reading.Room.Release();
        }

        public void Dispose()
        {
            foreach (var partition in _readings.Keys) Stop(partition);
        }

        private async Task ReadAsync(HubPartition partition, Reading reading)
        {
            var (buffer, room, stop) = (reading.Buffer, reading.Room, reading.Stopping.Token);
            // An open connection delivers nothing once the network is cut.
            using var ended = way is null ? CancellationTokenSource.CreateLinkedTokenSource(stop)
                : CancellationTokenSource.CreateLinkedTokenSource(stop, way.Standing);
            try
            {
                buffer.Reach(buffer.Next); // whatever stops reading here has also stopped the queries before it
                while (true)
                {
                    var events = await hub.ReadAsync(partition, buffer.Next, ended.Token).ConfigureAwait(false);
                    await PassAsync(ended.Token).ConfigureAwait(false);
                    foreach (var (stream, single) in events)
                    {
                        while (buffer.IsFull)
                        {
                            buffer.Publish();
                            await room.WaitAsync(ended.Token).ConfigureAwait(false);
                        }

                        buffer.Add(stream, single);
                    }

                    buffer.Publish();
                }
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                // Released.
            }
            catch (Exception failure) when (failure is HubUnavailableException or OperationCanceledException)
            {
                buffer.Fail(failure is HubUnavailableException ? failure.Message : "the connection to the hub was lost.");
            }
        }

        private async ValueTask PassAsync(CancellationToken cancellationToken)
        {
            if (way is not null && !await way.PassAsync(cancellationToken).ConfigureAwait(false))
                throw new HubUnavailableException("the connection to the hub was lost.");
        }
    }

    private sealed record Reading(PartitionBuffer Buffer, CancellationTokenSource Stopping, SemaphoreSlim Room);
}
