using System.Globalization;
using ActiveActive.Store;

namespace ActiveActive.Protocol.Ownership;

/// <summary>
/// An incarnation's name says which of a site's stores it is of. So an in-sync set and a request mean one store, whatever a silo knows of
/// the site's layout (S20).
/// </summary>
internal static class StoreNumbers
{
    private const char Mark = '@';

    /// <summary>Names of store 0 have no number, as in a site with one store.</summary>
    public static string Name(string fresh, int store) =>
        store == 0 ? fresh : string.Create(CultureInfo.InvariantCulture, $"{fresh}{Mark}{store}");

    public static int Of(string incarnation) => incarnation.LastIndexOf(Mark) is > 0 and var at
        && int.TryParse(incarnation.AsSpan(at + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var store)
        && store < StoreLayout.MostStores ? store : 0;

    /// <summary>The store that a site has in a group's in-sync set; null for none.</summary>
    public static int? In(GroupRecord record, SiteId site)
    {
        foreach (var member in record.InSync)
            if (member.Site == site) return Of(member.StoreIncarnation);
        return null;
    }
}
