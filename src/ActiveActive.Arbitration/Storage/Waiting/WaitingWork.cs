namespace ActiveActive.Arbitration;

/// <summary>The bounds that a silo's queues share: the memory of what waits in them, and how long it waits. Thread-safe.</summary>
/// <param name="maxBytes"><see cref="StrongStateOptions.MaxWaitingBytes"/>.</param>
/// <param name="patience">The timeout of a call.</param>
/// <param name="time">The clock.</param>
internal sealed class WaitingWork(long maxBytes, TimeSpan patience, TimeProvider time)
{
    /// <summary>The tasks and closures of one that waits.</summary>
    private const int Overhead = 512;

    private readonly long _most = maxBytes > 0 ? maxBytes : GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 4;
    private long _bytes;

    public TimeSpan Patience => patience;

    public TimeProvider Time => time;

    /// <summary>How near it is to refusing work, which it does at 1.</summary>
    public double Fill => (double)Interlocked.Read(ref _bytes) / _most;

    public static OverloadedException Refusal(string message) => new(message, TimeSpan.FromSeconds(1));

    /// <param name="bytes">The size of what begins to wait. It needs a <see cref="Remove"/>.</param>
    /// <param name="what">What it waits for.</param>
    /// <exception cref="OverloadedException">There is no memory for it.</exception>
    public void Add(int bytes, string what)
    {
        if (Interlocked.Add(ref _bytes, bytes + Overhead) <= _most) return;
        Remove(bytes);
        throw Refusal($"no more work can wait for {what}: this silo keeps at most {_most} bytes of it (Strong:MaxWaitingBytes).");
    }

    public void Remove(int bytes) => Interlocked.Add(ref _bytes, -(bytes + Overhead));
}
