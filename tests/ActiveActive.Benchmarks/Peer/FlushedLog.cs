using Akka.Actor;
using Akka.Configuration;
using Akka.DistributedData.Durable;

namespace ActiveActive.Benchmarks.Peer;

/// <summary>
/// The peer's durable store, in place of Akka's LMDB store, and as cheap as one can be: a file that is only appended to, with one flush
/// for all writes that wait. It is never compacted or read.
/// </summary>
internal sealed class FlushedLog : ReceiveActor, IDisposable
{
    private readonly FileStream _file;
    private readonly List<StoreReply> _waiting = [];
    private bool _isFlushDue;

    public FlushedLog(Config settings)
    {
        _file = new(settings.GetString("file"), FileMode.Append, FileAccess.Write, FileShare.None, bufferSize: 1 << 16);
        var serializer = Context.System.Serialization.FindSerializerForType(typeof(DurableDataEnvelope));
        Receive<LoadAll>(_ => Sender.Tell(LoadAllCompleted.Instance));
        Receive<Akka.DistributedData.Durable.Store>(write =>
        {
            _file.Write(serializer.ToBinary(write.Data));
            if (write.Reply is { } reply) _waiting.Add(reply);
            if (!_isFlushDue) Self.Tell(new Flush());
            _isFlushDue = true;
        });
        Receive<Flush>(_ =>
        {
            _file.Flush(flushToDisk: true);
            foreach (var reply in _waiting) reply.ReplyTo.Tell(reply.SuccessMessage);
            _waiting.Clear();
            _isFlushDue = false;
        });
    }

    public void Dispose() => _file.Dispose();

    private sealed record Flush;
}
