using System.Net.Sockets;
using System.Net.WebSockets;
using Azure.Messaging.EventHubs;

namespace ActiveActive.EventHubs.Amqp;

/// <summary>What an error of Microsoft's client means, and when to try again. Pure.</summary>
internal static class AmqpFailures
{
    /// <summary>The role that writing needs.</summary>
    public const string Sender = "the role Azure Event Hubs Data Sender, a key the claim Send";

    /// <summary>The role that reading needs.</summary>
    public const string Receiver = "the role Azure Event Hubs Data Receiver, a key the claim Listen";

    /// <summary>What the service asks a throttled client to wait.</summary>
    public static readonly TimeSpan ThrottlePause = TimeSpan.FromSeconds(4);

    public static bool IsThrottling(Exception? failure) =>
        failure is EventHubsException { Reason: EventHubsException.FailureReason.ServiceBusy };

    /// <summary>Whether the hub has answered that it did not store a batch.</summary>
    public static bool IsRefusal(Exception failure) => IsThrottling(failure) || failure is EventHubsException
    {
        Reason: EventHubsException.FailureReason.MessageSizeExceeded or EventHubsException.FailureReason.ResourceNotFound,
    };

    /// <summary>
    /// Whether another attempt may succeed. Access is also denied for a moment when a token expires, and the client cancels what is in
    /// flight when a connection drops.
    /// </summary>
    public static bool IsTransient(Exception? failure) => failure switch
    {
        EventHubsException known => known.IsTransient,
        TimeoutException or SocketException or IOException or UnauthorizedAccessException or OperationCanceledException => true,
        WebSocketException or HttpRequestException or AggregateException => IsTransient(failure.InnerException),
        _ => false,
    };

    /// <summary>
    /// The pause after a failed attempt, counted from 0. A throttled sender waits 4 to 8 seconds, as Microsoft's client does by default:
    /// each partition for another time, so that they do not all come back at once.
    /// </summary>
    public static TimeSpan PauseAfter(Exception failure, int attempt, int partition) => IsThrottling(failure)
        ? ThrottlePause * (1 + (partition * 0.618 % 1))
        : Backoff.FromMilliseconds(50, 1_000).After(attempt + 1);

    /// <summary>An error in words. The service names a missing claim, but not the role that grants it.</summary>
    /// <param name="failure">The error.</param>
    /// <param name="right"><see cref="Sender"/> or <see cref="Receiver"/>.</param>
    public static string Explain(Exception failure, string right) => failure switch
    {
        UnauthorizedAccessException => $"access is denied: on this hub an identity needs {right}. {failure.Message}",
        OperationCanceledException => "the hub does not answer",
        _ => failure.Message,
    };
}
