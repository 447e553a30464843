using Orleans;
using Orleans.Concurrency;

namespace ActiveActive;

/// <summary>What <see cref="ISettledGrain"/> says, for each other site by itself: one that is down does not hide the rest. Key 0.</summary>
[Alias("aa.IWatermarkGrain")]
internal interface IWatermarkGrain : IGrainWithIntegerKey
{
    /// <summary>One for each other site that takes part or is connected; null if the site has no replicated state.</summary>
    [ReadOnly, Alias("List")]
    Task<Watermark[]?> ListAsync();
}

/// <summary>The time up to which one site has the writes of another.</summary>
/// <param name="Site">The site that has them.</param>
/// <param name="Time">Null if unknown.</param>
[GenerateSerializer, Immutable, Alias("aa.Watermark")]
internal readonly record struct Watermark([property: Id(0)] SiteId Site, [property: Id(1)] SettledTime? Time);

/// <summary>Asks a site for its watermarks.</summary>
internal static class Watermarks
{
    /// <param name="site">The site whose writes are meant.</param>
    /// <param name="others">All other sites that the caller knows.</param>
    /// <returns>It lacks those that the site says do not take part.</returns>
    public static async Task<Watermark[]> AskAsync(IGrainFactory site, IReadOnlyCollection<SiteId> others)
    {
        try
        {
            if (others.Count > 1 && await site.GetGrain<IWatermarkGrain>(0).ListAsync().ConfigureAwait(false) is { } each) return each;
        }
        catch (Exception error) when (error is not (TimeoutException or OperationCanceledException))
        {
            // An earlier release knows only the watermark of all sites together, which holds for each.
        }

        var ofAll = await site.GetGrain<ISettledGrain>(0).GetAsync().ConfigureAwait(false);
        return [.. others.Select(other => new Watermark(other, ofAll))];
    }
}
