namespace ActiveActive;

/// <summary>The handlers of the site link that have capacity of their own, so that no load makes a healthy store seem silent.</summary>
internal static class StoreTraffic
{
    public const string Requests = "strong.store";
    public const string FarFeed = "strong.feed";

    public const string CopyReads = "strong.copies";

    /// <summary>How many of their calls a connection carries at once, besides all others.</summary>
    public const int MostCalls = 4096;

    public static bool Has(string handler) => handler is Requests or FarFeed or CopyReads;
}
