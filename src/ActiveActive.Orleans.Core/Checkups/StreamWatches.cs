using ActiveActive.Operations;

namespace ActiveActive.Silo;

/// <summary>What the silo's checkup says of shared streams.</summary>
internal static class StreamWatches
{
    public static readonly EventWatch Skipped = new(
        "StreamEventsSkipped", (n, provider) => $"gave up on events of stream provider '{provider}' {Watches.Count(n, "time")}",
        "the subscriber lacks them; fix it, or raise MaxEventDeliveryTime or Streams:MaxBacklogBytes");

    public static readonly EventWatch Stuck = new(
        "StreamStuck", (_, provider) => $"cannot pass on events of stream provider '{provider}'",
        "they are kept; bring back the site or the grain that they wait for");
}
