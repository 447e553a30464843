using Orleans.Runtime;

namespace ActiveActive;

/// <summary>Tells a grain who called.</summary>
public static class CallerContext
{
    private const string Key = "aa.subject";

    /// <summary>
    /// The subject of the token that the gateway validated, or <c>key:NAME</c> for a key. Null for an anonymous caller or a call without a
    /// request. It flows through other grains and to the other site.
    /// </summary>
    /// <remarks>It travels in Orleans' request context, so anyone who can connect to a silo is trusted. Tests, and applications that do
    /// their own authentication, set it before calling.</remarks>
    public static string? Subject
    {
        get => RequestContext.Get(Key) as string;
        set
        {
            if (value is null) RequestContext.Remove(Key);
            else RequestContext.Set(Key, value);
        }
    }
}
