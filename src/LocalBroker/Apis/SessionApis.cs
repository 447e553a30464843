using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using ActiveActive.LocalBroker.Protocol;

namespace ActiveActive.LocalBroker.Apis;

/// <summary>A client's initial requests: versions, login, a producer id, a coordinator (for groups only, not for transactions).</summary>
internal static class SessionApis
{
    private const string Plain = "PLAIN";

    public static ValueTask ApiVersions(RequestContext context)
    {
        WriteApiVersions(context.Response, ErrorCode.None);
        return ValueTask.CompletedTask;
    }

    /// <summary>Also answers an unsupported version of ApiVersions: in version 0, as KIP-511 requires.</summary>
    public static void WriteApiVersions(ResponseWriter response, ErrorCode error)
    {
        response.Error(error).Array(ApiTable.All.Count);
        foreach (var api in ApiTable.All)
            response.Int16(api.Key).Int16(api.Min).Int16(api.Max).Tags();
        response.Int32(0, since: 1).Tags();
    }

    public static ValueTask SaslHandshake(RequestContext context)
    {
        var offered = context.Options.Users.Count > 0;
        context.Session.MechanismChosen = offered && context.Request.String() == Plain;
        context.Session.BareTokenFollows = context.Session.MechanismChosen && context.Request.Version == 0;
        context.Response.Error(context.Session.MechanismChosen ? ErrorCode.None : ErrorCode.UnsupportedSaslMechanism)
            .Array(offered ? 1 : 0);
        if (offered)
            context.Response.String(Plain);
        return ValueTask.CompletedTask;
    }

    public static ValueTask SaslAuthenticate(RequestContext context)
    {
        var known = IsKnown(context.Request.Bytes().Span, context.Options.Users) && context.Session.MechanismChosen;
        context.Session.Authenticated = known;
        context.Response.CloseAfter = !known;
        context.Response.Error(known ? ErrorCode.None : ErrorCode.SaslAuthenticationFailed)
            .String(known ? null : "user name or password is wrong, or no SaslHandshake with PLAIN came first").Int32(0).Int64(0, since: 1);
        return ValueTask.CompletedTask;
    }

    /// <summary>Answers a bare token: with an empty frame, or by closing, since there is no field for an error.</summary>
    public static ResponseWriter AnswerBareToken(ReadOnlySpan<byte> token, Session session, BrokerOptions options)
    {
        session.BareTokenFollows = false;
        session.Authenticated = IsKnown(token, options.Users);
        return new ResponseWriter { Suppressed = !session.Authenticated, CloseAfter = !session.Authenticated };
    }

    /// <summary>Ids are random, so they are unique across restarts and data folders without stored state.</summary>
    public static ValueTask InitProducerId(RequestContext context)
    {
        var transactional = context.Request.NullableString() is not null;
        var id = BinaryPrimitives.ReadInt64BigEndian(RandomNumberGenerator.GetBytes(8)) & long.MaxValue;
        context.Response.Int32(0).Error(transactional ? ErrorCode.TransactionalIdAuthorizationFailed : ErrorCode.None)
            .Int64(transactional ? -1 : id).Int16(0);
        return ValueTask.CompletedTask;
    }

    /// <summary>
    /// A client with a group id sends this even if it only assigns partitions, and treats an error as its own. So groups get a coordinator;
    /// joining one is not served, so a subscribing client reports that as unsupported. Transactions are rejected here.
    /// </summary>
    public static ValueTask FindCoordinator(RequestContext context)
    {
        context.Request.String();
        var isGroup = context.Request.Int8(since: 1) == 0;
        var node = context.Session.Advertised;
        context.Response.Int32(0, since: 1).Error(isGroup ? ErrorCode.None : ErrorCode.TransactionalIdAuthorizationFailed)
            .String(isGroup ? null : "this broker has no transactions: leave transactional.id empty", since: 1)
            .Int32(RequestContext.NodeId).String(node.Host).Int32(node.Port);
        return ValueTask.CompletedTask;
    }

    /// <summary>
    /// RFC 4616: authorization id, user name and password, separated by zero bytes. Takes the same time for every wrong password.
    /// </summary>
    private static bool IsKnown(ReadOnlySpan<byte> token, IReadOnlyDictionary<string, string> users)
    {
        var parts = Encoding.UTF8.GetString(token).Split('\0');
        if (parts.Length != 3)
            return false;
        var known = users.TryGetValue(parts[1], out var password);
        var expected = SHA256.HashData(Encoding.UTF8.GetBytes(password ?? ""));
        return CryptographicOperations.FixedTimeEquals(SHA256.HashData(Encoding.UTF8.GetBytes(parts[2])), expected) && known;
    }
}
