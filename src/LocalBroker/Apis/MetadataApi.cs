using ActiveActive.LocalBroker.Log;
using ActiveActive.LocalBroker.Protocol;

namespace ActiveActive.LocalBroker.Apis;

/// <summary>
/// Metadata: the node, the cluster id (one per data folder) and the topics with their ids (one per creation). Together, the two ids tell a
/// consumer that the log it has a checkpoint for was recreated. Topics are never auto-created.
/// </summary>
internal static class MetadataApi
{
    public static ValueTask Answer(RequestContext context)
    {
        var (request, response, node) = (context.Request, context.Response, context.Session.Advertised);
        var asked = request.NullableArray(1, () =>
        {
            var (id, name) = (request.Uuid(since: 10), request.NullableString());
            request.SkipTags();
            return (Name: name, Id: id, Topic: name is null ? context.Store.Find(id) : context.Store.Find(name));
        });
        if (asked is null || (asked.Count == 0 && request.Version == 0))
            asked = [.. context.Store.Topics.Select(topic => ((string?)topic.Name, topic.Id, (Topic?)topic))];

        response.Int32(0, since: 3).Array(1).Int32(RequestContext.NodeId).String(node.Host).Int32(node.Port).String(null, since: 1).Tags()
            .String(context.Store.ClusterId, since: 2).Int32(RequestContext.NodeId, since: 1).Array(asked.Count);
        foreach (var (name, id, topic) in asked)
            WriteTopic(response, name, id, topic);
        if (response.Version <= 10)
            response.Int32(int.MinValue, since: 8);
        response.Tags();
        return ValueTask.CompletedTask;
    }

    private static void WriteTopic(ResponseWriter response, string? name, Guid id, Topic? topic)
    {
        var missing = name is null ? ErrorCode.UnknownTopicId : ErrorCode.UnknownTopicOrPartition;
        response.Error(topic is null ? missing : ErrorCode.None).String(topic?.Name ?? name ?? (response.Version >= 12 ? null : ""))
            .Uuid(topic?.Id ?? id, since: 10);
        if (response.Version >= 1)
            response.Int8(0);
        var partitions = topic?.Partitions.Count ?? 0;
        response.Array(partitions);
        for (var partition = 0; partition < partitions; partition++)
            response.Error(ErrorCode.None).Int32(partition).Int32(RequestContext.NodeId).Int32(0, since: 7)
                .Array(1).Int32(RequestContext.NodeId).Array(1).Int32(RequestContext.NodeId).Array(0, since: 5).Tags();
        response.Int32(int.MinValue, since: 8).Tags();
    }
}
