using System.Buffers.Text;
using System.Net;
using System.Security.Claims;
using System.Text.Json;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Gateway.Issuers.Core;
using ActiveActive.Operations;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace ActiveActive.Gateway.Issuers;

/// <summary>Checks the tokens of one issuer with the framework's validator, says why one fails, and keeps count.</summary>
internal sealed partial class TokenChecker
{
    private static readonly JsonWebTokenHandler Handler = new() { MapInboundClaims = false };

    private readonly RejectionTally _tally = new();
    private readonly Lock _lock = new();
    private readonly RareEvents _rejected;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly long _began;

    public TokenChecker(TokenIssuer issuer, IssuerKeys keys, RareEvents rejected, TimeProvider time, ILogger logger)
    {
        Issuer = issuer;
        Keys = keys;
        _rejected = rejected;
        _time = time;
        _logger = logger;
        _began = time.GetTimestamp();
        foreach (var reason in RejectionReasons.All) rejected.Expect(Tags(reason));
    }

    public TokenIssuer Issuer { get; }

    public IssuerKeys Keys { get; }

    private long Minute => (long)_time.GetElapsedTime(_began).TotalMinutes;

    /// <summary>Reads a token without checking it; null if it is no JWT, or encrypted.</summary>
    public static JsonWebToken? Read(string? text)
    {
        if (!Handler.CanReadToken(text)) return null;
        try
        {
            return Handler.ReadJsonWebToken(text) is { IsEncrypted: false } token ? token : null;
        }
        catch (Exception error) when (IsUnreadable(error))
        {
            return null;
        }
    }

    /// <summary>Its claims as the issuer wrote them: the framework's are flat, and lose what is a list.</summary>
    public static JsonElement ClaimsOf(JsonWebToken token) => JsonElement.Parse(Base64Url.DecodeFromChars(token.EncodedPayload));

    /// <summary>Checks signature, issuer, lifetime and audience. Waits only for a key that is not known, while the issuer is up.</summary>
    /// <param name="text">The token.</param>
    /// <param name="isForUs">False for a token that the issuer itself handed over, whose audience is somebody else.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task<CheckedToken> CheckAsync(string? text, bool isForUs, CancellationToken cancellationToken)
    {
        if (Read(text) is not { } token) return new CheckedToken(RejectionReasons.NotAToken);
        var result = await CheckAsync(token, isForUs, Keys.State);
        if (result.Rejection?.Reason is not (RejectionReasons.UnknownKey or RejectionReasons.NoKeys)) return result;
        await Keys.RefetchAsync(cancellationToken);
        return await CheckAsync(token, isForUs, Keys.State);
    }

    /// <summary>Counts a rejection, and logs the first of each reason in a minute.</summary>
    /// <param name="rejection">What happened.</param>
    /// <param name="context">To which request.</param>
    /// <param name="isLoggedElsewhere">Whether the log gets it anyway.</param>
    public void Note(TokenRejection rejection, HttpContext context, bool isLoggedElsewhere = false)
    {
        _rejected.Add(1, Tags(rejection.Reason));
        lock (_lock)
            if (!_tally.Add(rejection, Minute, _time.GetUtcNow()) || isLoggedElsewhere) return;
        LogRejected(
            Issuer.Use, context.Connection.RemoteIpAddress, rejection.Reason,
            rejection.IsUndecided ? $"Fetching the issuer's keys fails: {Keys.State.Error}" : rejection.Detail);
    }

    public IssuerStatus Report()
    {
        var state = Keys.State;
        lock (_lock)
            return new IssuerStatus(
                Issuer.Use, Issuer.Url, state.HasKeys, state.Documents?.FetchedAt, state.FailingSince, state.Error, state.SaveError,
                _tally.Recent(Minute));
    }

    private static bool IsUnreadable(Exception error) =>
        error is ArgumentException or FormatException or JsonException or InvalidOperationException or SecurityTokenException;

    private async Task<CheckedToken> CheckAsync(JsonWebToken token, bool isForUs, KeyState keys)
    {
        if (!keys.HasKeys) return new CheckedToken(RejectionReasons.CannotCheck);
        var result = await Handler.ValidateTokenAsync(token, new TokenValidationParameters
        {
            ValidIssuer = keys.Published!.Issuer, IssuerSigningKeys = keys.Published.SigningKeys, ClockSkew = Issuer.ClockSkew,
            AudienceValidator = (_, _, _) => !isForUs || Issuer.IsAudience(AudiencesOf(token)),
        });
        try
        {
            return result.IsValid
                ? new CheckedToken(null, token, result.ClaimsIdentity) : new CheckedToken(Explain(result.Exception, token, keys));
        }
        catch (Exception error) when (IsUnreadable(error))
        {
            return new CheckedToken(RejectionReasons.NotAToken);
        }
    }

    private IEnumerable<string> AudiencesOf(JsonWebToken token) => Issuer.AudienceClaim?.In(ClaimsOf(token)) ?? token.Audiences;

    /// <summary>The issuer comes first: another issuer's token also has an unknown key, and fetching ours would not help.</summary>
    private TokenRejection Explain(Exception error, JsonWebToken token, KeyState keys) => error switch
    {
        _ when token.Issuer != keys.Published!.Issuer => RejectionReasons.OfIssuer(token.Issuer, keys.Published.Issuer),
        SecurityTokenExpiredException => RejectionReasons.OfEnd(token.ValidTo, _time.GetUtcNow()),
        SecurityTokenNotYetValidException => RejectionReasons.OfStart(token.ValidFrom, _time.GetUtcNow()),
        SecurityTokenNoExpirationException or SecurityTokenInvalidLifetimeException => RejectionReasons.NoLifetime,
        SecurityTokenInvalidAudienceException =>
            RejectionReasons.OfAudience(Issuer.AudienceClaim?.ToString() ?? "aud", AudiencesOf(token), Issuer.Audiences),
        _ when token.Alg is not ("RS256" or "RS384" or "RS512" or "PS256" or "PS384" or "PS512" or "ES256" or "ES384" or "ES512") =>
            RejectionReasons.OfAlgorithm(token.Alg),
        _ when keys.Knows(token.Kid) => RejectionReasons.BadSignature,
        _ => keys.Error is null ? RejectionReasons.OfKey(token.Kid) : RejectionReasons.CannotCheck,
    };

    private KeyValuePair<string, object?>[] Tags(string reason) => [new("reason", reason), new("use", Issuer.Use)];

    [LoggerMessage(1, LogLevel.Warning, "Rejected one of the {Use} at {Address} ({Reason}; logged once a minute): {Detail}")]
    private partial void LogRejected(string use, IPAddress? address, string reason, string detail);
}

/// <summary>A rejection, or else a valid token and who it says its bearer is.</summary>
internal sealed record CheckedToken(TokenRejection? Rejection, JsonWebToken? Token = null, ClaimsIdentity? Identity = null);
