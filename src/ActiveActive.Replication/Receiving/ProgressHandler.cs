using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using ActiveActive.SiteLink;

namespace ActiveActive.Replication;

/// <summary>
/// Tells another site up to which of its ship numbers everything is applied or parked here, and so would survive its loss. Request: its
/// store's incarnation and partitions. Reply: one number per partition, or <see cref="Unknown"/> if the partition's state is still awaited.
/// </summary>
internal class ProgressHandler(StoreConnection connection) : ISiteLinkHandler
{
    public const string Name = "replication.progress";

    /// <summary>A partition that waits for its state may lack anything, whatever events came later.</summary>
    public const long Unknown = -1;

    public static byte[] WriteRequest(string incarnation, IReadOnlyList<int> partitions)
    {
        var name = Encoding.UTF8.GetBytes(incarnation);
        var request = new byte[1 + name.Length + partitions.Count];
        request[0] = (byte)name.Length;
        name.CopyTo(request, 1);
        for (var i = 0; i < partitions.Count; i++) request[1 + name.Length + i] = (byte)partitions[i];
        return request;
    }

    public async ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken)
    {
        var bytes = request.Payload;
        if (bytes.Length < 1 || bytes.Length < 1 + bytes.Span[0])
            throw new InvalidRequestException("request", "invalid progress request.");
        var incarnation = Encoding.UTF8.GetString(bytes.Span.Slice(1, bytes.Span[0]));
        var partitions = bytes[(1 + bytes.Span[0])..].ToArray();
        if (Array.Exists(partitions, p => p >= connection.Keys.Count))
            throw new InvalidRequestException("partition", "there is no such partition.");
        var from = request.From;
        var inboxes = await Task.WhenAll(partitions.Select(p => connection.Store.Inbox.ReadAsync(p, from, cancellationToken)));
        var hidden = await HiddenAsync([.. partitions.Select(p => (int)p)], cancellationToken);
        foreach (var (inbox, partition) in inboxes.Zip(partitions))
        {
            var applied = inbox.NeedsState || hidden.Contains(partition)
                ? Unknown : inbox.AppliedOf(incarnation);
            BinaryPrimitives.WriteInt64LittleEndian(response.GetSpan(8), applied);
            response.Advance(8);
        }
    }

    /// <summary>Partitions that hold data here that callers cannot see.</summary>
    protected virtual Task<IReadOnlySet<int>> HiddenAsync(int[] partitions, CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlySet<int>>(new HashSet<int>());
}

/// <summary>The same for what callers see: a parked event is neither lost nor applied.</summary>
internal sealed class SettledHandler(StoreConnection connection) : ProgressHandler(connection)
{
    public new const string Name = "replication.settled";

    private readonly StoreConnection _connection = connection;

    protected override async Task<IReadOnlySet<int>> HiddenAsync(int[] partitions, CancellationToken cancellationToken) =>
        (await _connection.Store.Counts.ReadAsync(partitions, cancellationToken)).Where(c => c.Parked > 0).Select(c => c.Partition)
            .ToHashSet();
}
