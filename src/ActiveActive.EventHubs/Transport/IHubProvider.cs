using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;

namespace ActiveActive.EventHubs.Transport;

/// <summary>A kind of hub that speaks neither Kafka's protocol nor AMQP. See <c>docs/reference/providers.md</c>.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public interface IHubProvider
{
    internal const string Kind = "Hub";

    /// <summary>Does not connect yet: a silo starts without its hubs.</summary>
    IHubTransport Open(EventHubStreamOptions options, TimeProvider time, ILogger logger);
}
