using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Conformance;

/// <summary>The logs in a store, without its admission.</summary>
/// <param name="Connection">Closed with this.</param>
/// <param name="ExecuteAsync">Sends a request, with the incarnation that a join means.</param>
/// <param name="AdoptAsync">Tells a group of a new incarnation.</param>
internal sealed record TestLogs(
    IAsyncDisposable Connection, Func<GroupId, StoreRequest, string, CancellationToken, Task<LogReply>> ExecuteAsync,
    Func<GroupId, string, Task> AdoptAsync) : IAsyncDisposable
{
    public ValueTask DisposeAsync() => Connection.DisposeAsync();
}
