using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace ActiveActive.Gateway.Application;

/// <summary>
/// Closes a connection whose host has stopped acknowledging. Keep-alives are not sent while bytes are under way, and the kernel's own
/// limit for those would also end a connection whose server only reads slowly. Linux only. Thread-safe.
/// </summary>
internal sealed class LostHostWatch : IDisposable
{
    /// <summary>How many packets in a row must be unanswered. One after a long silence is no sign.</summary>
    public const int LeastUnanswered = 3;

    private const int TcpInfoOnLinux = 11;

    private readonly Socket _socket;
    private readonly TimeSpan _limit;
    private readonly ITimer _timer;
    private bool _isDue;

    public LostHostWatch(Socket socket, TimeSpan limit, TimeProvider time)
    {
        _socket = socket;
        _limit = limit;
        _timer = time.CreateTimer(_ => Look(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>To be called once the kernel has been given bytes. An idle connection so costs nothing.</summary>
    public void OnWritten()
    {
        if (!Interlocked.Exchange(ref _isDue, true)) _timer.Change(_limit / 4, Timeout.InfiniteTimeSpan);
    }

    /// <inheritdoc/>
    public void Dispose() => _timer.Dispose();

    private void Look()
    {
        Interlocked.Exchange(ref _isDue, false);
        try
        {
            var info = default(TcpInfo);
            _socket.GetRawSocketOption((int)SocketOptionLevel.Tcp, TcpInfoOnLinux, MemoryMarshal.AsBytes(new Span<TcpInfo>(ref info)));
            if (Math.Max(info.Retransmits, info.Probes) >= LeastUnanswered && info.SinceLastAck >= _limit.TotalMilliseconds)
                _socket.Close(timeout: 0);
            else if (info.Unacknowledged > 0 || info.NotSent > 0) OnWritten();
        }
        catch (Exception error) when (error is ObjectDisposedException or SocketException)
        {
            // The connection has ended meanwhile.
        }
    }

    /// <summary>Fields of the kernel's <c>tcp_info</c>, which only grows at its end.</summary>
    [StructLayout(LayoutKind.Explicit)]
    private readonly struct TcpInfo
    {
        [FieldOffset(2)]
        public readonly byte Retransmits;

        /// <summary>Unanswered ones, of a window that the server has closed.</summary>
        [FieldOffset(3)]
        public readonly byte Probes;

        [FieldOffset(24)]
        public readonly uint Unacknowledged;

        /// <summary>In milliseconds.</summary>
        [FieldOffset(56)]
        public readonly uint SinceLastAck;

        [FieldOffset(144)]
        public readonly uint NotSent;
    }
}
