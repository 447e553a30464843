using ActiveActive.Operations;

namespace ActiveActive.Gateway.Problems;

/// <summary>The problem documents (RFC 9457) with which a gateway reports failures.</summary>
public static class GatewayProblems
{
    /// <summary>Their media type.</summary>
    public const string MediaType = Problem.MediaType;

    /// <summary>Every type of problem with its HTTP status and title, ordered by status; for an API description.</summary>
    public static IEnumerable<(string Slug, int Status, string Title)> Types => ProblemMap.All;

    /// <summary>
    /// A route's own refusal, without the cost of an exception. It has the outcome of its type, <c>not-applied</c> for most: use it
    /// only where that is true. An exception's outcome is corrected for earlier writes of the request; this one is not.
    /// </summary>
    /// <param name="slug">One of <see cref="ErrorSlugs"/>.</param>
    /// <param name="detail">What happened, for the caller.</param>
    /// <exception cref="KeyNotFoundException">There is no such type.</exception>
    public static IResult Result(string slug, string detail) => ProblemMap.Of(slug, detail).ToResult();
}
