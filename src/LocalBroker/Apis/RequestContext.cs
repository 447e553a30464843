using System.Net;
using ActiveActive.LocalBroker.Log;
using ActiveActive.LocalBroker.Protocol;

namespace ActiveActive.LocalBroker.Apis;

/// <summary>One request: its content, where the response goes, and the connection it arrived on.</summary>
internal sealed record RequestContext(
    RequestReader Request, ResponseWriter Response, Session Session, TopicStore Store, BrokerOptions Options, TimeProvider Time,
    CancellationToken Aborted)
{
    /// <summary>The id of the only node.</summary>
    public const int NodeId = 1;

    /// <summary>Reads the common request shape: topics by name, each with partitions that start with their number.</summary>
    public List<(string Name, List<T> Partitions)> ReadTopics<T>(int smallestPartitionBytes, Func<int, PartitionLog?, T> readPartition) =>
        Request.Array(6, () =>
        {
            var name = Request.String();
            var topic = Store.Find(name);
            return (name, Request.Array(smallestPartitionBytes, () =>
            {
                var partition = Request.Int32();
                return readPartition(partition, topic?.Partition(partition));
            }));
        });

    /// <summary>Answers topic by topic and partition by partition, in the order of the request.</summary>
    public void WriteTopics<T>(List<(string Name, List<T> Partitions)> topics, Action<T> writePartition)
    {
        Response.Array(topics.Count);
        foreach (var (name, partitions) in topics)
        {
            Response.String(name).Array(partitions.Count);
            partitions.ForEach(writePartition);
        }
    }
}

/// <summary>What a connection remembers between requests.</summary>
/// <param name="advertised">The node address advertised to this client.</param>
/// <param name="authenticated">True if no login is required.</param>
internal sealed class Session(DnsEndPoint advertised, bool authenticated)
{
    public DnsEndPoint Advertised => advertised;

    public bool Authenticated { get; set; } = authenticated;

    public bool MechanismChosen { get; set; }

    /// <summary>
    /// After version 0 of SaslHandshake the next frame is the bare token, without a request header (KIP-152 tells why that was changed).
    /// </summary>
    public bool BareTokenFollows { get; set; }
}
