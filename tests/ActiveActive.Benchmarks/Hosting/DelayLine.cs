using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using ActiveActive.Benchmarks.Method;

namespace ActiveActive.Benchmarks.Hosting;

/// <summary>A port that passes everything on to another, late in both directions. Its work is on no silo's account.</summary>
internal sealed class DelayLine : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly long _delay;

    public DelayLine(int target, TimeSpan oneWay)
    {
        _delay = (long)(oneWay.TotalSeconds * Stopwatch.Frequency);
        _listener.Start();
        OnOwnThread(() =>
        {
            while (true) Connect(_listener.AcceptSocket(), target);
        }, Dispose);
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    public void Dispose() => _listener.Dispose();

    /// <summary>The pool's timers are coarser than the delay.</summary>
    private static void OnOwnThread(Action work, Action atEnd) => new Thread(() =>
    {
        try
        {
            work();
        }
        catch (Exception error) when (error is SocketException or InvalidOperationException)
        {
            // Either end has closed.
        }

        atEnd();
    })
    { IsBackground = true }.Start();

    private void Connect(Socket near, int target)
    {
        var far = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = near.NoDelay = true };
        try
        {
            far.Connect(IPAddress.Loopback, target);
            Pass(near, far);
            Pass(far, near);
        }
        catch (SocketException)
        {
            // The target is still starting, and the caller tries again.
            near.Dispose();
            far.Dispose();
        }
    }

    private void Pass(Socket from, Socket to)
    {
        var underWay = new BlockingCollection<(long Due, byte[] Bytes)>(boundedCapacity: 256);
        OnOwnThread(() =>
        {
            var buffer = new byte[64 << 10];
            while (from.Receive(buffer) is > 0 and var length) underWay.Add((Stopwatch.GetTimestamp() + _delay, buffer[..length]));
        }, underWay.CompleteAdding);
        OnOwnThread(() =>
        {
            foreach (var (due, bytes) in underWay.GetConsumingEnumerable())
            {
                PreciseClock.SleepUntil(due);
                to.Send(bytes);
            }
        }, to.Dispose);
    }
}
