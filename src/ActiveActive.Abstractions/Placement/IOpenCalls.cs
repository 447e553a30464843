using Orleans.Concurrency;

namespace ActiveActive;

/// <summary>What a stopping silo asks the gateways and front ends that are connected to it.</summary>
/// <remarks>Not an observer's interface, whose calls might be sent to the client's connection in another site.</remarks>
[Alias("aa.IOpenCalls")]
internal interface IOpenCalls : IGrainExtension
{
    /// <summary>
    /// Makes the client send its calls through other silos for now, and keep this connection for answers. See <see cref="CallerDrain"/>.
    /// </summary>
    /// <param name="silo">The one that stops.</param>
    /// <param name="gateway">Its address for clients.</param>
    /// <param name="active">The silos of the site that Orleans still takes for active. Some may be stopping too.</param>
    [Alias("Drain"), AlwaysInterleave]
    Task<OpenCallCount> DrainAsync(SiloAddress silo, SiloAddress gateway, SiloAddress[] active);
}

/// <param name="Calls">The unanswered calls that were sent through the silo, wherever it has passed them on to.</param>
/// <param name="IsOfSite">Whether no silo stays, so that the client now calls other sites, and has counted all calls to this one.</param>
[GenerateSerializer, Immutable, Alias("aa.OpenCallCount")]
internal sealed record OpenCallCount([property: Id(0)] long Calls, [property: Id(1)] bool IsOfSite);

/// <summary>A client's id says whether it has <see cref="IOpenCalls"/>. Asking any other client would put an error into its log.</summary>
internal static class ClientIds
{
    private const string Prefix = "aa-";

    public static GrainId New() => GrainId.Create(GrainTypePrefix.ClientGrainType, $"{Prefix}{Guid.NewGuid():N}");

    public static GrainId Of(GrainId observer) => observer.Key.AsSpan().IndexOf((byte)'+') is >= 0 and var end
        ? new(observer.Type, new IdSpan(observer.Key.AsSpan()[..end].ToArray())) : observer;

    public static bool HasOpenCalls(GrainId client) => $"{client.Key}".StartsWith(Prefix, StringComparison.Ordinal);

    public static GrainId OpenCallsOf(GrainId client) => GrainId.Create(client.Type, $"{client.Key}+open-calls");
}
