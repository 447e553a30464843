namespace ActiveActive.WorldTests.Harness;

internal static class ResponseHeaders
{
    /// <summary>The only value of a header; empty when the response has none.</summary>
    public static string Header(HttpResponseMessage answer, string name) =>
        answer.Headers.TryGetValues(name, out var values) ? values.Single() : "";
}
