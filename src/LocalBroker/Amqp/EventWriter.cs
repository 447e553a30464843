using ActiveActive.LocalBroker.Log;
using ActiveActive.LocalBroker.Protocol;
using Amqp;
using Amqp.Framing;
using Amqp.Listener;
using ErrorCode = ActiveActive.LocalBroker.Protocol.ErrorCode;

namespace ActiveActive.LocalBroker.Amqp;

/// <summary>Appends a link's messages in order, and acknowledges each when the log allows.</summary>
internal sealed class EventWriter(Func<Message, PartitionLog> partitionOf, int maxBytes, TimeProvider time) : LinkEndpoint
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

        if (bytes.Length > maxBytes)
        {
            messageContext.Complete(
                new Error(global::Amqp.ErrorCode.MessageSizeExceeded) { Description = $"at most {maxBytes} bytes are accepted." });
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

        var (_, _, durable) = partition.Append(RecordBatch.TryRead(bytes)!.Value, bytes);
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
