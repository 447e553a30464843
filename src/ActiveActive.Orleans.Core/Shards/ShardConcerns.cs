using ActiveActive.Operations;
using ActiveActive.Store;

namespace ActiveActive.Silo;

/// <summary>What keeps a site from using all its stores.</summary>
internal sealed class ShardConcerns(SiteLayout layout, SiloSettings settings) : IConcernSource
{
    public IEnumerable<Concern> Read()
    {
        if (layout.Known is not { } known) yield break;
        if (known.Trouble is { } trouble && !Spreading.IsDone(known))
            yield return new(
                "SpreadingWaits", "", $"finds that the spreading over the site's stores waits: {trouble}",
                "it goes on by itself once the cause is gone", IsCurrent: true, TimeSpan.Zero);
        foreach (var number in ShardHosting.StoresOf(settings.Store).Select(store => store.Number).Except([.. known.Used(), .. known.Over]))
            yield return new(
                "StoreUnused", $"{number}", $"has a store {number}, which holds nothing",
                $"run 'activeactive spread', or remove Store:Shards:{number}", IsCurrent: true, TimeSpan.Zero);
    }
}
