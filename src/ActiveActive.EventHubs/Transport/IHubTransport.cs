using ActiveActive.EventHubs.Events;
using ActiveActive.EventHubs.Reading;

namespace ActiveActive.EventHubs.Transport;

/// <summary>
/// The way to a hub: what of it depends on the protocol that carries the events. Everything else (streams, checkpoints, delivery, gaps) is
/// the same for all.
/// </summary>
internal interface IHubTransport
{
    /// <summary>Asks the hub how many partitions it has, and looks whether it can be read as it is configured.</summary>
    /// <param name="isPatient">Whether to wait for a hub that cannot be reached yet.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="HubUnavailableException">It does not answer, or does not exist.</exception>
    /// <exception cref="NotFoundException">It has no such consumer group.</exception>
    /// <exception cref="NotSupportedException">It is of a kind that cannot be used.</exception>
    Task<int> AskPartitionCountAsync(bool isPatient, CancellationToken cancellationToken);

    /// <summary>Makes the one sender of a process.</summary>
    IHubSender CreateSender();

    /// <summary>Makes the one reader of a process.</summary>
    IHubReader CreateReader();
}

/// <summary>Writes events. Thread-safe.</summary>
internal interface IHubSender : IDisposable
{
    /// <summary>Sends events to one partition, in order; completes when the hub has them all.</summary>
    /// <exception cref="OverloadedException">Too much waits to be sent; not one of the events was sent.</exception>
    /// <exception cref="ActiveActiveException">With its outcome: <see cref="CallOutcome.NotApplied"/> only when no event of the call was
    /// stored.</exception>
    Task SendAsync(int partition, IReadOnlyList<HubMessage> messages);
}

/// <summary>Reads the partitions that this silo owns. Thread-safe.</summary>
internal interface IHubReader : IDisposable
{
    /// <summary>Which life of the hub this is.</summary>
    /// <exception cref="Exception">The hub does not answer, does not exist, or has another number of partitions.</exception>
    Task<HubIdentity> IdentityAsync(CancellationToken cancellationToken);

    /// <summary>First offset in a partition's log, and the one the next event will get.</summary>
    /// <exception cref="Exception">The hub does not answer.</exception>
    Task<LogBounds> LogBoundsAsync(int partition, CancellationToken cancellationToken);

    /// <summary>Reads a partition from an offset on, until it is stopped or its buffer fails.</summary>
    PartitionBuffer Start(HubPartition partition, long offset);

    /// <summary>Gives a partition back.</summary>
    void Stop(int partition);

    /// <summary>A partition whose buffer was full has room again.</summary>
    void Resume(int partition);
}

/// <summary>An event on its way to a hub.</summary>
internal readonly record struct HubMessage(StreamId Stream, EventEncoding Encoding, byte[] Payload);

/// <summary>What a partition's log holds.</summary>
/// <param name="Start">First offset in it.</param>
/// <param name="End">Offset the next event will get.</param>
internal readonly record struct LogBounds(long Start, long End);

/// <summary>
/// Runs calls of librdkafka that block until the hub has answered, or has not for long enough. Each has a thread of its own: a hub that is
/// away must not take from the silo the few threads of the pool.
/// </summary>
internal static class BlockingCall
{
    public static Task<T> RunAsync<T>(Func<T> call, CancellationToken cancellationToken) =>
        Task.Factory.StartNew(call, cancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public static Task RunAsync(Action call) =>
        Task.Factory.StartNew(call, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}
