namespace ActiveActive.Traffic;

/// <summary>
/// Why a call to a cluster failed, for operators. Orleans' own messages name addresses of messages and types of programs.
/// </summary>
internal static class CallWords
{
    /// <summary>What follows a colon.</summary>
    public static string Why(Exception error) => error switch
    {
        ActiveActiveException => error.Message,
        TimeoutException or OperationCanceledException => "no answer came in time",
        Orleans.Serialization.SerializerException or Orleans.Serialization.UnavailableExceptionFallbackException =>
            "a silo failed in a way that only its own log tells",
        Orleans.Runtime.OrleansException => "no silo could take the call, or the connection to it was lost",
        _ => "the call failed; the logs of the silos may say why",
    };
}
