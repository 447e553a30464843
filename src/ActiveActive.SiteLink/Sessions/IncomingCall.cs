using System.Buffers;
using System.Collections.Frozen;
using System.Runtime.CompilerServices;

namespace ActiveActive.SiteLink;

/// <summary>One call being handled, and then its answer being written. Pooled by its session.</summary>
/// <remarks>Life: free → handling → answered (queued) → free. The lock on the object orders cancellation against reuse.</remarks>
#pragma warning disable CA1001 // The token sources have no timer and no wait handle: there is nothing to dispose.
internal sealed class IncomingCall : IOutgoingFrame
#pragma warning restore CA1001
{
    private readonly ServerSession _session;
    private readonly ResponseBuffer _response;
    private readonly ITimer _timer;
    private readonly Action _completed;
    private CancellationTokenSource _cancellation = new();
    private CancellationTokenSource _byCaller = new();
    private ConfiguredValueTaskAwaitable.ConfiguredValueTaskAwaiter _awaiter;
    private HandlerRegistry.NamedHandler<ISiteLinkHandler>? _handler;
    private LinkMessage? _message;
    private FailureFrame? _failure;
    private long _beganAt;
    private long _deadlineAt;
    private bool _handling;

    public IncomingCall(ServerSession session, int maxResponse)
    {
        _session = session;
        _response = new ResponseBuffer(maxResponse);
        _completed = Completed;
        _timer = session.Time.CreateTimer(
            static call => ((IncomingCall)call!).Expire(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public ulong Id { get; private set; }

    /// <summary>Whether it is <see cref="StoreTraffic"/>.</summary>
    public bool IsOfStore { get; set; }

    public int Size => FrameWriter.MaxOverhead + (_failure?.Size ?? _response.Length);

    public void Begin(ulong id, HandlerRegistry.NamedHandler<ISiteLinkHandler> handler, LinkMessage message, uint deadlineMilliseconds)
    {
        message.Retain();
        lock (this)
        {
            (Id, _handler, _message, _failure) = (id, handler, message, null);
            _beganAt = _session.Time.GetTimestamp();
            _deadlineAt = _beganAt + (deadlineMilliseconds * _session.Time.TimestampFrequency / 1000);
            _handling = true;
        }

        _timer.Change(TimeSpan.FromMilliseconds(deadlineMilliseconds), Timeout.InfiniteTimeSpan);
    }

    /// <summary>Runs the handler up to its first wait on this thread.</summary>
    public void Run(SiteLinkRequest request)
    {
        request = request with { CancelledByCaller = _byCaller.Token };
        try
        {
#pragma warning disable CA2012 // Awaited by hand, once, so that a call costs no state machine.
            _awaiter = _handler!.Handler.HandleAsync(request, _response, _cancellation.Token).ConfigureAwait(false).GetAwaiter();
#pragma warning restore CA2012
        }
        catch (Exception e)
        {
            Answer(e);
            return;
        }

        if (_awaiter.IsCompleted) Completed();
        else _awaiter.UnsafeOnCompleted(_completed);
    }

    /// <summary>The caller has cancelled it.</summary>
    public void Cancel(ulong id)
    {
        lock (this)
        {
            if (_handling && Id == id) _byCaller.Cancel();
            Abandon(id);
        }
    }

    /// <summary>Nobody will read the answer.</summary>
    public void Abandon(ulong id)
    {
        lock (this)
            if (_handling && Id == id) _cancellation.Cancel();
    }

    public void WriteTo(IBufferWriter<byte> to)
    {
        if (_failure is not null) _failure.WriteTo(to);
        else FrameWriter.Response(to, Id, _response.Written);
    }

    public void Written()
    {
        _timer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        lock (this)
        {
            // Work that has outlived the call still has the caller's token, which the next call must not cancel.
            if (_cancellation.IsCancellationRequested || !_byCaller.TryReset()) _byCaller = new CancellationTokenSource();
            if (!_cancellation.TryReset()) _cancellation = new CancellationTokenSource();
            _handler = null;
            _failure = null;
        }

        _response.Clear();
        _session.Return(this);
    }

    private void Completed()
    {
        Exception? failure = null;
        try
        {
            _awaiter.GetResult();
        }
        catch (Exception e)
        {
            failure = e;
        }

        Answer(failure);
    }

    private void Answer(Exception? failure)
    {
        bool cancelled;
        lock (this)
        {
            _handling = false;
            cancelled = _cancellation.IsCancellationRequested;
        }

        _message!.Release();
        _message = null;
        if (failure is not null) _failure = _session.Describe(Id, _handler!.Name, failure, cancelled);
        _session.Answered(this, _handler!.Name, failure, _beganAt);
    }

    private void Expire()
    {
        lock (this)
            if (_handling && DueTime.HasCome(_deadlineAt, _session.Time, _timer)) _cancellation.Cancel();
    }
}

/// <summary>The handlers of this silo by name, made once.</summary>
internal sealed class HandlerRegistry
{
    private readonly FrozenDictionary<string, NamedHandler<ISiteLinkHandler>> _calls;
    private readonly FrozenDictionary<string, NamedHandler<ISiteLinkStreamHandler>> _streams;

    public HandlerRegistry(IEnumerable<SiteLinkHandlerRegistration> registrations, IServiceProvider services)
    {
        var calls = new Dictionary<string, NamedHandler<ISiteLinkHandler>>(StringComparer.Ordinal)
        { [HandlerName.Echo] = new(HandlerName.Echo, new EchoHandler()) };
        var streams = new Dictionary<string, NamedHandler<ISiteLinkStreamHandler>>(StringComparer.Ordinal);
        foreach (var registration in registrations)
        {
            var taken = registration.Call is { } call
                ? !calls.TryAdd(registration.Name, new(registration.Name, call(services)))
                : !streams.TryAdd(registration.Name, new(registration.Name, registration.Stream!(services)));
            if (taken) throw new InvalidOperationException(
                $"two handlers of the site link are registered as '{registration.Name}': names must be unique.");
        }

        _calls = calls.ToFrozenDictionary(StringComparer.Ordinal);
        _streams = streams.ToFrozenDictionary(StringComparer.Ordinal);
    }

    /// <summary>Finds a call handler by its wire name; null if there is none.</summary>
    public NamedHandler<ISiteLinkHandler>? FindCall(ReadOnlySpan<byte> name)
    {
        Span<char> chars = stackalloc char[HandlerName.MaxLength];
        for (var i = 0; i < name.Length; i++) chars[i] = (char)name[i];
        return _calls.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(chars[..name.Length], out var handler) ? handler : null;
    }

    /// <summary>The stream handler of a name; null when there is none.</summary>
    public NamedHandler<ISiteLinkStreamHandler>? FindStream(string name) => _streams.GetValueOrDefault(name);

    /// <summary>A handler with its cached name string, so calls do not allocate one.</summary>
    internal sealed record NamedHandler<T>(string Name, T Handler);
}
