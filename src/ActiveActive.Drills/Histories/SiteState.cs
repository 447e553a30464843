namespace ActiveActive.Drills.Histories;

/// <summary>What a site holds once the system is at rest.</summary>
/// <param name="Site">The site.</param>
/// <param name="Sets">Elements by set key; a set that could not be read is omitted.</param>
/// <param name="Counters">Values by key of counter.</param>
/// <param name="Stored">The canonical bytes of every object in the site's store, by its name there, in any text form.</param>
public sealed record SiteState(
    string Site, IReadOnlyDictionary<string, IReadOnlySet<string>> Sets, IReadOnlyDictionary<string, long> Counters,
    IReadOnlyDictionary<string, string> Stored);

/// <summary>One source's answer about one object at rest.</summary>
/// <param name="Site">The site whose object it is.</param>
/// <param name="Source">Who was asked: the site's store itself (<see cref="Store"/>), a gateway, or one of the site's silos, by
/// name.</param>
/// <param name="Key">The object.</param>
/// <param name="Items">Elements of a set; null for a counter, and when nobody answered.</param>
/// <param name="Number">Value of a counter; null for a set, and when nobody answered.</param>
/// <param name="Version">As in <see cref="ReplicatedOperation.Version"/>.</param>
public sealed record SiteAnswer(string Site, string Source, string Key, IReadOnlyList<string>? Items, long? Number, long Version)
{
    /// <summary>The source name for the store's content, read directly rather than via a grain.</summary>
    public const string Store = "store";
}
