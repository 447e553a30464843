namespace ActiveActive.Drills.Clients;

/// <summary>Keeps <see cref="HttpClient"/> from repeating a write by itself.</summary>
/// <remarks>
/// It sends a request without content again if the connection closes before the answer. When the server has died, that fails as a
/// refused connection, which says that nothing was sent, although the first request may have been applied.
/// </remarks>
internal static class EmptyBody
{
    /// <summary>The content of a request that has no body.</summary>
    public static HttpContent? For(HttpMethod method) => method == HttpMethod.Get ? null : new ByteArrayContent([]);
}
