using System.Buffers.Binary;
using ActiveActive.SiteLink;
using Microsoft.Extensions.Options;
using Orleans;
using Orleans.CodeGeneration;
using Orleans.Configuration;
using Orleans.Runtime;
using Orleans.Serialization;
using Orleans.Serialization.Invocation;

namespace ActiveActive.Arbitration;

/// <summary>
/// Makes grain calls in another site over the site link. Results, exceptions, cancellation and request context work as within one cluster.
/// </summary>
/// <remarks>The timeout is the same as within a cluster. If the site falls silent, the link notices and ends its calls.</remarks>
internal sealed class SiteLinkCalls(
    Serializer<ForwardedCall> calls, Serializer<Addressee> addressees, Serializer<Response> responses,
    IOptions<SiloMessagingOptions> messaging, LinkQueue queue, ISiteLink? link = null)
{
    /// <summary>The site link's maximum deadline.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromHours(1);

    /// <summary>Makes a call.</summary>
    /// <returns>The response, including any exception.</returns>
    /// <exception cref="SiteUnavailableException">The site cannot be reached; not applied.</exception>
    /// <exception cref="ActiveActiveException">Its outcome says what became of the call.</exception>
    public ValueTask<Response> SendAsync(
        SiteId site, GrainId? source, Addressee target, IInvokable request, CallTarget kind = CallTarget.SingleInstance) =>
        request is IRequest made && (made.Options & InvokeMethodOptions.OneWay) != 0
            ? new(SendOneWayAsync(site, Encode(source, target, request, kind)))
            : SendAsync(site, Encode(source, target, request, kind), DeadlineOf(request), request.GetCancellationToken());

    /// <summary>Passes a one-way call on. The response says whether that site has taken it, not whether it has run.</summary>
    public Task<Response> SendOneWayAsync(SiteId site, byte[] payload) => SendAsync(site, payload, Longest, default).AsTask();

    /// <summary>A call as it crosses the link, with the running request context.</summary>
    public byte[] Encode(GrainId? source, Addressee target, IInvokable request, CallTarget kind = CallTarget.SingleInstance)
    {
        var context = RequestContext.Entries.ToDictionary(e => e.Key, e => e.Value, StringComparer.Ordinal);
        context.Remove(CallSource.Key);
        var call = calls.SerializeToArray(
            new ForwardedCall(target.Grain, target.Interface, request, context, kind, target.Version, source));
        if (kind != CallTarget.SingleInstance) return call;
        byte[] payload = [.. call, .. addressees.SerializeToArray(target), 0, 0, 0, 0];
        BinaryPrimitives.WriteInt32LittleEndian(payload.AsSpan(^sizeof(int)), call.Length);
        return payload;
    }

    /// <summary>
    /// Whom an encoded call is for. That follows the call once more, and then its offset: Orleans cannot skip a request of an unknown type.
    /// </summary>
    /// <returns>Null if the call ends with Orleans' own tag, which makes the offset negative.</returns>
    public Addressee? FindAddressee(in SiteLinkRequest sent) =>
        sent.Payload.Length > sizeof(int) && BinaryPrimitives.ReadInt32LittleEndian(sent.Payload.Span[^sizeof(int)..]) is > 0 and var offset
        && offset < sent.Payload.Length
            ? addressees.Read(new(sent.From, sent.FromName, sent.Payload[offset..]), "call")
            : null;

    private async ValueTask<Response> SendAsync(SiteId site, byte[] payload, TimeSpan limit, CancellationToken cancellationToken)
    {
        if (link is not { IsEnabled: true }) throw new SiteUnavailableException($"there is no site link to site {site}.");
        try
        {
            var answer = await queue.CallAsync(link.GetPeer(site), StrongCallHandler.Name, payload, limit, cancellationToken);
            using (ObserverIds.ReadFrom(site)) return responses.Deserialize(answer)!;
        }
        catch (SiteLinkException failure)
        {
            throw Explain(site, failure);
        }
    }

    private static ActiveActiveException Explain(SiteId site, SiteLinkException failure) => failure switch
    {
        { Error: SiteLinkError.PayloadTooLarge } => new InvalidRequestException("payload",
            $"the call must be forwarded to site {site}: {failure.Message}"),
        { Outcome: CallOutcome.NotApplied } => new SiteUnavailableException(failure.Message),
        { Outcome: CallOutcome.Applied } => new ActiveActiveException(
            ErrorSlugs.Internal, CallOutcome.Applied,
            $"site {site} executed the call but cannot send its result: {failure.Message} Raise SiteLink:MaxPayloadBytes at both ends."),
        _ => new OutcomeUnknownException(
            $"the call was forwarded to site {site} and not answered: {failure.Message} Retry with the same operation id.",
            failure.Error == SiteLinkError.DeadlineExceeded ? new TimeoutException(failure.Message) : null),
    };

    private TimeSpan DeadlineOf(IInvokable request)
    {
        var limit = request.GetDefaultResponseTimeout() ?? messaging.Value.ResponseTimeout;
        return limit > TimeSpan.Zero && limit < Longest ? limit : Longest;
    }
}

/// <summary>A grain call on its way to another site.</summary>
/// <param name="Target">The grain.</param>
/// <param name="Interface">Its interface.</param>
/// <param name="Request">The request as the caller's reference made it; an <c>IInvokable</c>.</param>
/// <param name="Context">The caller's request context.</param>
/// <param name="Kind">What the sender takes the target for.</param>
/// <param name="Version">The caller's version of the interface.</param>
/// <param name="Source">The caller; null from a silo of 0.2.0 or older.</param>
[GenerateSerializer, Immutable, Alias("aa.ForwardedCall")]
internal sealed record ForwardedCall(
    [property: Id(0)] GrainId Target,
    [property: Id(1)] GrainInterfaceType Interface,
    [property: Id(2)] object Request,
    [property: Id(3)] Dictionary<string, object> Context,
    [property: Id(4)] CallTarget Kind,
    [property: Id(5)] ushort? Version = null,
    [property: Id(6)] GrainId? Source = null)
{
    public Addressee Addressee => new(Target, Interface, Version);

    /// <summary>Makes its context and its source those of the next call.</summary>
    public void ImportContext()
    {
        foreach (var (key, value) in Context) RequestContext.Set(key, value);
        CallSource.State(Target, Source);
    }
}

/// <summary>Why a call goes to another site.</summary>
[GenerateSerializer, Alias("aa.CallTarget")]
internal enum CallTarget
{
    /// <summary>Sent by an older silo, which leaves the outgoing filters of some calls to the receiver.</summary>
    Unstated = 0,

    /// <summary>The grain has one activation across the sites.</summary>
    SingleInstance = 1,

    /// <summary>An observer is there.</summary>
    Observer = 2,
}

/// <summary>Sends a call on to the owner's site over the site link.</summary>
internal sealed class SiteLinkCallForwarder(SiteLinkCalls calls) : IStrongCallForwarder
{
    /// <inheritdoc/>
    public async ValueTask<bool> TryForwardAsync(IIncomingGrainCallContext call, NotOwnerException owner)
    {
        try
        {
            call.Response = await calls.SendAsync(owner.OwnerSite, CallSource.Of(call), Addressee.Of(call), call.Request);
            return true;
        }
        catch (SiteUnavailableException)
        {
            return false; // the caller learns who the owner is, and that nothing happened
        }
    }
}

/// <summary>
/// Forwards a call that reached the wrong site to the owner's site. A host with a client of the other cluster registers one; without it,
/// the caller gets a redirect and resends the call itself.
/// </summary>
public interface IStrongCallForwarder
{
    /// <summary>Forwards a call and adopts its response, including exceptions. Called at most once per call.</summary>
    /// <param name="call">The call; its request and response.</param>
    /// <param name="owner">Who owns the state.</param>
    /// <returns>False when it did not send the call anywhere.</returns>
    ValueTask<bool> TryForwardAsync(IIncomingGrainCallContext call, NotOwnerException owner);
}

/// <summary>Reads what a silo of another site, perhaps of another version, has sent.</summary>
internal static class SentBytes
{
    /// <summary>Reads the payload of a request.</summary>
    /// <param name="serializer">For the expected type.</param>
    /// <param name="request">The request.</param>
    /// <param name="what">Name of the expected type.</param>
    /// <exception cref="InvalidRequestException">It is something else.</exception>
    public static T? Read<T>(this Serializer<T> serializer, in SiteLinkRequest request, string what)
    {
        try
        {
            return serializer.Deserialize(request.Payload);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            throw new InvalidRequestException("payload", $"the bytes are not a {what} that this version can read: {error.Message}");
        }
    }
}
