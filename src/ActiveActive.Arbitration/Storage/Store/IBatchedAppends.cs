using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.Arbitration;

/// <summary>A store that takes the appends of many groups in one round trip. Thread-safe.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public interface IBatchedAppends
{
    /// <summary>Carries out appends by the rules of <see cref="GroupLog"/>, those of one group in their order.</summary>
    /// <param name="appends">At least one. They must not change until it has ended.</param>
    /// <param name="cancellationToken">Gives up waiting; they may still take effect.</param>
    /// <returns>The answer to each.</returns>
    /// <exception cref="StoreException">Any of them may have taken effect.</exception>
    Task<LogReply[]> AppendAsync(IReadOnlyList<GroupAppend> appends, CancellationToken cancellationToken);
}

/// <summary>An append to the log of one group.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public readonly struct GroupAppend(GroupId group, StoreRequest request)
{
    public GroupId Group => group;

    public StoreRequest Request { get; } = request;

    /// <summary>The size of its entries.</summary>
    internal int Bytes { get; } = SizeOf(request.Entries);

    private static int SizeOf(IReadOnlyList<LogEntry> entries)
    {
        var bytes = 0;
        for (var i = 0; i < entries.Count; i++) bytes += entries[i].Body.Length;
        return bytes;
    }
}
