using ActiveActive.LocalBroker.Log;
using ActiveActive.LocalBroker.Protocol;
using Amqp;
using Amqp.Framing;
using Amqp.Listener;
using ErrorCode = ActiveActive.LocalBroker.Protocol.ErrorCode;

namespace ActiveActive.LocalBroker.Amqp;

/// <summary>Appends a link's messages in order, and acknowledges each when the log allows.</summary>
internal sealed class EventWriter(Func<Message, PartitionLog> partitionOf, BrokerOptions options, TimeProvider time) : LinkEndpoint
{
    public override void OnMessage(MessageContext messageContext)
    {
        byte[] bytes;
        try
        {
            bytes = LogRecord.Encode(AmqpMessages.ToRecords(messageContext.Message, time.GetUtcNow().ToUnixTimeMilliseconds()));
        }
        catch (Exception unreadable)
        {
            messageContext.Complete(new Error(global::Amqp.ErrorCode.DecodeError) { Description = unreadable.Message });
            return;
        }

        if (bytes.Length > options.MaxBatchBytes)
        {
            messageContext.Complete(new Error(global::Amqp.ErrorCode.MessageSizeExceeded)
            {
                Description = $"at most {options.MaxBatchBytes} bytes are accepted.",
            });
            return;
        }

        var partition = partitionOf(messageContext.Message);
        if (partition.IsClosed)
        {
            // Left unanswered, it is resent over a new link to whatever the hub has then.
            Task.Run(() => messageContext.Link.Close(
                TimeSpan.Zero, new Error(global::Amqp.ErrorCode.NotFound) { Description = "the topic is gone." }));
            return;
        }

        var batch = RecordBatch.TryRead(bytes)!.Value;
        if (options.Throughput?.TryTake(batch.LastOffsetDelta + 1, bytes.Length) == false)
        {
            messageContext.Complete(
                new Error("com.microsoft:server-busy") { Description = "the throughput units are used up; wait 4 seconds and try again." });
            return;
        }

        var (_, _, durable) = partition.Append(batch, bytes);
        _ = ConfirmAsync(messageContext, durable);
    }

    public override void OnFlow(FlowContext flowContext)
    {
    }

    public override void OnDisposition(DispositionContext dispositionContext)
    {
    }

    private static async Task ConfirmAsync(MessageContext context, Task<ErrorCode> durable)
    {
        if (await durable is var error && error == ErrorCode.None) context.Complete();
        else context.Complete(
            new Error("com.microsoft:timeout") { Description = $"the event was not stored: {error}" }); // may be sent again
    }
}
