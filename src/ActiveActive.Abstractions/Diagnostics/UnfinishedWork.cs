using System.Collections.Concurrent;

namespace ActiveActive;

/// <summary>What a silo's graceful stop could not finish. The host puts it into its log and its exit code. Thread-safe.</summary>
internal sealed class UnfinishedWork
{
    private readonly ConcurrentQueue<string> _parts = [];

    public bool IsEmpty => _parts.IsEmpty;

    /// <param name="what">A kind of work, in the plural.</param>
    /// <param name="count">How much of it; 0 adds nothing.</param>
    public void Add(string what, long count)
    {
        if (count > 0) _parts.Enqueue(FormattableString.Invariant($"{what}: {count}"));
    }

    public override string ToString() => string.Join("; ", _parts);
}
