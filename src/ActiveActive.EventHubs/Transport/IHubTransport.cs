using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using ActiveActive.EventHubs.Events;
using ActiveActive.EventHubs.Reading;

namespace ActiveActive.EventHubs.Transport;

/// <summary>
/// The protocol-specific part of hub access. Everything else (streams, checkpoints, delivery, gaps) is shared by all protocols.
/// </summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public interface IHubTransport
{
    /// <summary>Queries the hub's partition count and checks that it can be read as configured.</summary>
    /// <param name="isPatient">Whether to wait for a hub that cannot be reached yet.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    /// <exception cref="HubUnavailableException">It does not answer, or does not exist.</exception>
    /// <exception cref="NotFoundException">It has no such consumer group.</exception>
    /// <exception cref="NotSupportedException">It is of a kind that cannot be used.</exception>
    Task<int> AskPartitionCountAsync(bool isPatient, CancellationToken cancellationToken);

    /// <summary>Creates the process's only sender.</summary>
    IHubSender CreateSender();

    /// <summary>Creates the process's only reader.</summary>
    IHubReader CreateReader();
}

/// <summary>Writes events. Thread-safe.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public interface IHubSender : IDisposable
{
    /// <summary>Sends events to one partition, in order; completes when the hub has them all.</summary>
    /// <exception cref="OverloadedException">The send queue is full; no event was sent.</exception>
    /// <exception cref="ActiveActiveException">With its outcome: <see cref="CallOutcome.NotApplied"/> only when no event of the call was
    /// stored.</exception>
    Task SendAsync(int partition, IReadOnlyList<HubMessage> messages);
}

/// <summary>Reads the partitions that this silo owns. Thread-safe.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public interface IHubReader : IDisposable
{
    /// <summary>The hub's current incarnation.</summary>
    /// <exception cref="Exception">The hub is unreachable, does not exist, or has a different partition count.</exception>
    Task<HubIdentity> IdentityAsync(CancellationToken cancellationToken);

    /// <summary>First offset in a partition's log, and the one the next event will get.</summary>
    /// <exception cref="Exception">The hub does not answer.</exception>
    Task<LogBounds> LogBoundsAsync(int partition, CancellationToken cancellationToken);

    /// <summary>
    /// Where a reader that wants an offset goes on: there if nothing is lost, and anywhere else if something is, which is then reported.
    /// Null, the default, if only the log's bounds can tell.
    /// </summary>
    /// <exception cref="Exception">The hub does not answer.</exception>
    Task<long?> ResumptionAsync(int partition, long offset, CancellationToken cancellationToken) => Task.FromResult<long?>(null);

    /// <summary>How many events were written before an offset, for the lag. By default offsets count events.</summary>
    long CountBefore(long offset) => offset;

    /// <summary>Reads a partition from an offset on, until it is stopped or its buffer fails.</summary>
    PartitionBuffer Start(HubPartition partition, long offset);

    /// <summary>Releases a partition.</summary>
    void Stop(int partition);

    /// <summary>A partition whose buffer was full has room again.</summary>
    void Resume(int partition);
}

/// <summary>An event on its way to a hub.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct HubMessage(StreamId Stream, EventEncoding Encoding, byte[] Payload);

/// <summary>The bounds of a partition's log.</summary>
/// <param name="Start">First offset in it.</param>
/// <param name="End">Offset the next event will get.</param>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct LogBounds(long Start, long End);

/// <summary>
/// Runs librdkafka calls that block until the hub responds or they time out. Each gets its own thread: an unreachable hub must not starve
/// the silo's small thread pool.
/// </summary>
internal static class BlockingCall
{
    public static Task<T> RunAsync<T>(Func<T> call, CancellationToken cancellationToken) =>
        Task.Factory.StartNew(call, cancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public static Task RunAsync(Action call) =>
        Task.Factory.StartNew(call, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}
