using Amqp;
using Amqp.Framing;
using Amqp.Listener;

namespace ActiveActive.LocalBroker.Amqp;

/// <summary>Receives a link's requests, and replies over the link the client named.</summary>
internal sealed class Requests(Func<Message, (int Status, string Text, object? Body)> answer, Replies replies) : LinkEndpoint
{
    public override void OnMessage(MessageContext messageContext)
    {
        var request = messageContext.Message;
        messageContext.Complete();
        var (status, text, body) = answer(request);
        replies.Find(messageContext.Link.Session.Connection, request.Properties?.ReplyTo)?.SendMessage(new Message
        {
            BodySection = new AmqpValue { Value = body },
            Properties = new Properties { CorrelationId = request.Properties?.MessageId },
            ApplicationProperties = new ApplicationProperties { ["status-code"] = status, ["status-description"] = text },
        });
    }

    public override void OnFlow(FlowContext flowContext)
    {
    }

    public override void OnDisposition(DispositionContext dispositionContext)
    {
    }
}

/// <summary>The reply links, by connection and name. Thread-safe.</summary>
internal sealed class Replies
{
    private readonly Lock _gate = new();
    private readonly Dictionary<(Connection, string), ListenerLink> _links = [];

    /// <summary>Remembers a link until it is closed. Some clients name it by its target's address, others by its own name.</summary>
    public LinkEndpoint Add(ListenerLink link, Attach attach)
    {
        string[] names = [.. new[] { (attach.Target as Target)?.Address, attach.LinkName }.OfType<string>()];
        lock (_gate)
            foreach (var name in names) _links[(link.Session.Connection, name)] = link;
        link.Closed += (_, _) =>
        {
            lock (_gate)
                foreach (var name in names) _links.Remove((link.Session.Connection, name));
        };
        return new Silent();
    }

    public ListenerLink? Find(Connection connection, string? name)
    {
        lock (_gate) return _links.GetValueOrDefault((connection, name ?? ""));
    }

    private sealed class Silent : LinkEndpoint
    {
        public override void OnFlow(FlowContext flowContext)
        {
        }

        public override void OnDisposition(DispositionContext dispositionContext)
        {
        }
    }
}
