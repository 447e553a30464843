using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Connections;

namespace ActiveActive.Silo;

/// <summary>
/// A gate on all connections between this silo and other silos. While open, it costs one volatile read per read or flush. Faults expire on
/// a local timer, so neither a lost operator nor the partition itself can leave one in place.
/// </summary>
/// <remarks>Safe for concurrent use. A new fault replaces the previous one and its expiry.</remarks>
public sealed partial class ConnectionGate : IDisposable
{
    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<ConnectionContext, byte> _live = new();
    private readonly TimeProvider _time;
    private readonly ILogger<ConnectionGate> _logger;
    private volatile TaskCompletionSource? _stalled;
    private volatile ConnectionFault _fault;
    private DateTimeOffset? _until;
    private ITimer? _timer;
    private int _change;

    /// <summary>Creates an open gate.</summary>
    public ConnectionGate(TimeProvider time, ILogger<ConnectionGate> logger)
    {
        _time = time;
        _logger = logger;
    }

    /// <summary>The current fault and its expiry (null while open).</summary>
    public (ConnectionFault Fault, DateTimeOffset? Until) Current
    {
        get
        {
            lock (_lock) return (_fault, _until);
        }
    }

    /// <summary>Sets or clears a fault.</summary>
    /// <param name="fault">What to do from now on.</param>
    /// <param name="duration">When to open again; not used for <see cref="ConnectionFault.Open"/>.</param>
    public void Set(ConnectionFault fault, TimeSpan duration)
    {
        lock (_lock)
        {
            var change = ++_change;
            _timer?.Dispose();
            _timer = null;
            _until = null;
            _fault = fault;
            var stalled = _stalled;
            if (fault == ConnectionFault.Stall)
                _stalled = stalled ?? new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            else _stalled = null;
            if (_stalled is null) stalled?.TrySetResult();
            if (fault != ConnectionFault.Open)
            {
                _until = _time.GetUtcNow() + duration;
                _timer = _time.CreateTimer(_ => Expire(change), null, duration, Timeout.InfiniteTimeSpan);
            }
        }

        LogChanged(fault, fault == ConnectionFault.Open ? 0 : duration.TotalSeconds);
        if (fault == ConnectionFault.Refuse) AbortLive();
    }

    /// <summary>Connection middleware: use it on inbound and outbound silo connections.</summary>
    public ConnectionDelegate Guard(ConnectionDelegate next) => async connection =>
    {
        _live.TryAdd(connection, 0);
        try
        {
            // Check after adding the connection to the list, so that a fault set in between finds it.
            if (_fault == ConnectionFault.Refuse)
            {
                connection.Abort(Refused());
                return;
            }

            connection.Transport = new GatedDuplexPipe(connection.Transport, this, connection.ConnectionClosed);
            await next(connection);
        }
        finally
        {
            _live.TryRemove(connection, out _);
        }
    };

    /// <summary>Null while bytes may pass; otherwise a task that ends when they may again.</summary>
    internal Task? Stalled => _stalled?.Task;

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_lock)
        {
            _timer?.Dispose();
            _timer = null;
            _stalled?.TrySetResult();
            _stalled = null;
        }
    }

    private static ConnectionAbortedException Refused() => new("refused by an injected fault.");

    private void Expire(int change)
    {
        // Atomic: a fault set between the check and the change would be cleared with the old one.
        lock (_lock)
            if (change == _change) Set(ConnectionFault.Open, TimeSpan.Zero);
    }

    private void AbortLive()
    {
        foreach (var connection in _live.Keys) connection.Abort(Refused());
    }

    [LoggerMessage(1, LogLevel.Warning, "Silo connections: {Fault} for {Seconds} s, on command")]
    private partial void LogChanged(ConnectionFault fault, double seconds);
}

/// <summary>What the connections between this silo and the others of its cluster do.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<ConnectionFault>))]
public enum ConnectionFault
{
    /// <summary>Work normally.</summary>
    [JsonStringEnumMemberName("open")] Open = 0,

    /// <summary>Stay open and carry nothing, in either direction.</summary>
    [JsonStringEnumMemberName("stall")] Stall = 1,

    /// <summary>Are closed, and new ones refused.</summary>
    [JsonStringEnumMemberName("refuse")] Refuse = 2,
}

/// <summary>The two directions of one connection behind a <see cref="ConnectionGate"/>.</summary>
internal sealed class GatedDuplexPipe(IDuplexPipe inner, ConnectionGate gate, CancellationToken closed) : IDuplexPipe
{
    public PipeReader Input { get; } = new GatedPipeReader(inner.Input, gate, closed);

    public PipeWriter Output { get; } = new GatedPipeWriter(inner.Output, gate, closed);
}

/// <summary>
/// Waits at the gate, in one direction, until the gate opens, the connection closes or the owner cancels the pending operation. A stalled
/// connection must stay closable, or the silo could not shut down.
/// </summary>
internal sealed class GateWait(ConnectionGate gate, CancellationToken closed)
{
    private volatile TaskCompletionSource? _pending;
    private volatile bool _canceled;

    /// <summary>Cancels the current wait, or the next one.</summary>
    public void Cancel()
    {
        _canceled = true;
        _pending?.TrySetResult();
    }

    /// <summary>True when bytes may pass at once.</summary>
    public bool IsOpen => gate.Stalled is null;

    public async ValueTask PassAsync(CancellationToken cancellationToken)
    {
        while (gate.Stalled is { } stalled && !closed.IsCancellationRequested)
        {
            var pending = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _pending = pending;
            if (!_canceled)
            {
                using var onClosed = closed.UnsafeRegister(static state => ((TaskCompletionSource)state!).TrySetResult(), pending);
                await Task.WhenAny(stalled, pending.Task).WaitAsync(cancellationToken);
            }

            _pending = null;
            if (!_canceled) continue;
            _canceled = false;
            return;
        }
    }
}

/// <summary>Delivers incoming data only while the gate is open.</summary>
internal sealed class GatedPipeReader(PipeReader inner, ConnectionGate gate, CancellationToken closed) : PipeReader
{
    private readonly GateWait _wait = new(gate, closed);

    public override bool TryRead(out ReadResult result)
    {
        if (_wait.IsOpen) return inner.TryRead(out result);
        result = default;
        return false;
    }

    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        await _wait.PassAsync(cancellationToken);
        var result = await inner.ReadAsync(cancellationToken);
        // If the gate closed while the read was pending, hold back its data too.
        if (!_wait.IsOpen && !result.IsCanceled && !result.IsCompleted) await _wait.PassAsync(cancellationToken);
        return result;
    }

    public override void AdvanceTo(SequencePosition consumed) => inner.AdvanceTo(consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) => inner.AdvanceTo(consumed, examined);

    public override void CancelPendingRead()
    {
        inner.CancelPendingRead();
        _wait.Cancel();
    }

    public override void Complete(Exception? exception = null) => inner.Complete(exception);

    public override ValueTask CompleteAsync(Exception? exception = null) => inner.CompleteAsync(exception);
}

/// <summary>Sends what was written only while the gate is open.</summary>
internal sealed class GatedPipeWriter(PipeWriter inner, ConnectionGate gate, CancellationToken closed) : PipeWriter
{
    private readonly GateWait _wait = new(gate, closed);

    public override bool CanGetUnflushedBytes => inner.CanGetUnflushedBytes;

    public override long UnflushedBytes => inner.UnflushedBytes;

    public override void Advance(int bytes) => inner.Advance(bytes);

    public override Memory<byte> GetMemory(int sizeHint = 0) => inner.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => inner.GetSpan(sizeHint);

    public override async ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        await _wait.PassAsync(cancellationToken);
        return await inner.FlushAsync(cancellationToken);
    }

    public override void CancelPendingFlush()
    {
        inner.CancelPendingFlush();
        _wait.Cancel();
    }

    public override void Complete(Exception? exception = null) => inner.Complete(exception);

    public override ValueTask CompleteAsync(Exception? exception = null) => inner.CompleteAsync(exception);
}
