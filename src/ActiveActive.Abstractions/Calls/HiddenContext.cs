namespace ActiveActive;

/// <summary>
/// Keeps our entries of Orleans' request context while the application's code runs (S31). They are hidden before its incoming filters, and
/// shown again after its outgoing ones. Like changes of that context, these end with the calling async method.
/// </summary>
internal static class HiddenContext
{
    /// <summary>Marks a call of the management grain that asks about the caller's site alone.</summary>
    public const string OwnSiteOnly = "aa.strong.own-site";

    private static readonly AsyncLocal<KeyValuePair<string, object>[]?> Ambient = new();

    public static bool HasAny => Ambient.Value is not null;

    /// <summary>One of our entries, hidden or not.</summary>
    public static object? Get(string key)
    {
        if (RequestContext.Get(key) is { } shown) return shown;
        foreach (var entry in Ambient.Value ?? [])
            if (entry.Key == key) return entry.Value;
        return null;
    }

    /// <summary>Our entries that are in the request context; null if there are none.</summary>
    public static KeyValuePair<string, object>[]? FindShown()
    {
        KeyValuePair<string, object>[]? found = null;
        foreach (var entry in RequestContext.Entries)
            if (IsOurs(entry.Key)) found = [.. found ?? [], entry];
        return found;
    }

    public static void Hide()
    {
        if (FindShown() is not { } entries) return;
        foreach (var entry in entries) RequestContext.Remove(entry.Key);
        Ambient.Value = entries;
    }

    /// <param name="otherwise">What to show if nothing is hidden.</param>
    public static void Show(KeyValuePair<string, object>[]? otherwise = null)
    {
        foreach (var (key, value) in Ambient.Value ?? otherwise ?? [])
            if (RequestContext.Get(key) is null) RequestContext.Set(key, value);
    }

    /// <summary>Clears the request context, with what is hidden.</summary>
    public static void Clear()
    {
        RequestContext.Clear();
        Ambient.Value = null;
    }

    /// <summary>An application's keys may begin with <c>aa.</c> too. <see cref="CallerContext"/> is there for it.</summary>
    private static bool IsOurs(string key) =>
        key.StartsWith("aa.strong.", StringComparison.Ordinal)
            || key is ReplicatedCalls.MaxMemoryAge or ImportedStates.Mark or "aa.read-again" or "aa.state";
}
