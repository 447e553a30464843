using ActiveActive.Operator.Ownership;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Tests.Ownership.Operator;

/// <summary>One site's logs in memory, following the reference model that the store's script is tested against.</summary>
internal sealed class VolatileGroupLogs(string site, string incarnation) : IGroupLogs
{
    private readonly Dictionary<GroupId, GroupLog> _logs = [];

    public SiteId Site { get; } = SiteId.Parse(site);

    public InSyncMember Member => new(Site, incarnation);

    /// <summary>Called before each fence.</summary>
    public Action<GroupId>? OnFence { get; set; }

    public GroupLog this[GroupId group] => _logs.TryGetValue(group, out var log) ? log : _logs[group] = new GroupLog(incarnation);

    /// <summary>Writes as a holder does: fences, then appends operations named by letters.</summary>
    public void Write(GroupId group, long epoch, string operations, long after = 0)
    {
        var log = this[group];
        log.Fence(incarnation, new Epoch(epoch), $"n{epoch}");
        LogEntry[] entries =
            [.. operations.Select((o, i) => new LogEntry(new Epoch(epoch), after + i + 1, OperationId.Parse($"{o}"), default))];
        Assert.Equal(LogStatus.Accepted, log.Append(incarnation, new Epoch(epoch), $"n{epoch}", after, entries, after, 0).Status);
    }

    public Task<(string Incarnation, Epoch Fence)> ReadAsync(GroupId group, CancellationToken cancellationToken) =>
        Task.FromResult(_logs.TryGetValue(group, out var log) ? (incarnation, log.FenceEpoch) : ("", default));

    public Task<LogReply> FenceAsync(GroupId group, string meant, Epoch epoch, string nonce, CancellationToken cancellationToken)
    {
        OnFence?.Invoke(group);
        return Task.FromResult(this[group].Fence(meant, epoch, nonce));
    }
}
