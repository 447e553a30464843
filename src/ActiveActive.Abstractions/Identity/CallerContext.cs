using Orleans.Runtime;

namespace ActiveActive;

/// <summary>Tells a grain who called.</summary>
public static class CallerContext
{
    private const string Key = "aa.subject";

    /// <summary>
    /// The subject of the token that the gateway checked, or <c>key:NAME</c> for a key. Null for a stranger, and where no request is behind
    /// the call. It follows the call through other grains, and to the other site.
    /// </summary>
    /// <remarks>It travels in Orleans' request context, so whoever may connect to a silo is believed. Tests, and applications that check
    /// their callers themselves, set it before they call.</remarks>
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
