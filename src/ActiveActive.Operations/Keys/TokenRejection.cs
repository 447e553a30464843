using Microsoft.AspNetCore.Http;

namespace ActiveActive.Operations;

/// <summary>Why a request's token was not accepted; a feature of that request, for whoever refuses it.</summary>
/// <param name="Reason">One word, for counting.</param>
/// <param name="Detail">One short line of ASCII, without double quotes or backslashes: it goes into a header as it is.</param>
/// <param name="IsUndecided">Whether the token could not be checked, and may be valid.</param>
internal sealed record TokenRejection(string Reason, string Detail, bool IsUndecided = false)
{
    /// <summary>Refuses the request. Not with 401 if undecided: that makes a client throw a good token away.</summary>
    public Task WriteAsync(HttpContext context)
    {
        if (IsUndecided) return ProblemMap.Of(ErrorSlugs.SiteUnavailable, Detail).WriteAsync(context);
        context.Response.Headers.WWWAuthenticate = $"Bearer error=\"invalid_token\", error_description=\"{Detail}\"";
        return ProblemMap.Of(ErrorSlugs.Unauthorized, Detail).WriteAsync(context);
    }
}
