using System.ComponentModel;
using System.Globalization;

namespace ActiveActive.Protocol.Ownership;

/// <summary>The keys of the ownership records at the arbiter.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class OwnershipKeys
{
    /// <summary>Prefix of all keys; one listing shows everything.</summary>
    public const string Root = "ownership/";

    private const string Sessions = Root + "session/";
    private const string Audits = Root + "audit/";
    internal const string Removals = Root + "removed/";

    /// <summary>Prefix of all group keys; to be observed.</summary>
    public const string Groups = Root + "group/";

    /// <summary>Key of the <see cref="TakeOverRule"/>.</summary>
    public const string TakeOvers = Root + "take-overs";

    /// <summary>Exists once all silos have agreed to format 2, so that it stays in force while a site is away.</summary>
    internal const string FormatTwo = Root + "format-2";

    /// <summary>Key of the <see cref="Ownership.Authority"/>.</summary>
    internal const string Authority = Root + "authority";

    /// <summary>Key of the <see cref="Ownership.Installation"/>.</summary>
    internal const string Installation = Root + "installation";

    /// <summary>Has the epoch at which a restore creates the groups, so that every run of it takes the same.</summary>
    internal const string Restored = Root + "restored";

    /// <summary>Key of the <see cref="RecordedAffinity"/>.</summary>
    internal const string Affinity = Root + "affinity";

    /// <summary>Has the stage of the last export, once there has been one.</summary>
    internal const string Export = Root + "export";

    /// <summary>Prefix of <see cref="StoreOf"/>.</summary>
    internal const string Stores = Root + "store/";

    /// <summary>Prefix of <see cref="Follower"/>.</summary>
    internal const string Followers = Root + "follower/";

    /// <summary>Has the incarnation of a site's store once it has followed the city. Its fences then are not the holders'.</summary>
    internal static string Follower(SiteId site) => $"{Followers}{site}";

    /// <summary>Key of a silo's session.</summary>
    public static string Session(SiteId site, string silo) => $"{Sessions}{site}/{silo}";

    /// <summary>Key of a group.</summary>
    public static string Group(GroupId group) => Groups + group.Value.ToString("d4", CultureInfo.InvariantCulture);

    /// <summary>Key of the note a forced take-over leaves.</summary>
    public static string Audit(GroupId group, Epoch epoch) =>
        $"{Audits}{group.Value.ToString("d4", CultureInfo.InvariantCulture)}/{epoch.Value.ToString(CultureInfo.InvariantCulture)}";

    /// <summary>Key of the record of a site's store.</summary>
    public static string Store(SiteId site) => $"{Stores}{site}";

    /// <summary>The same for any of its stores.</summary>
    internal static string StoreOf(SiteId site, int store) => store == 0 ? Store(site) : $"{Store(site)}/{store}";

    /// <summary>Exists while a site is removed.</summary>
    internal static string Removal(SiteId site) => $"{Removals}{site}";

    internal static bool TryParseRemoval(string key, out SiteId site)
    {
        site = default;
        return key.StartsWith(Removals, StringComparison.Ordinal) && SiteId.TryParse(key[Removals.Length..], out site);
    }

    /// <summary>Reads the key of a session.</summary>
    public static bool TryParseSession(string key, out SiteId site, out string silo)
    {
        site = default;
        silo = string.Empty;
        if (!key.StartsWith(Sessions, StringComparison.Ordinal)) return false;
        var rest = key[Sessions.Length..];
        var slash = rest.IndexOf('/', StringComparison.Ordinal);
        if (slash < 0 || !SiteId.TryParse(rest[..slash], out site)) return false;
        silo = rest[(slash + 1)..];
        return true;
    }

    /// <summary>Reads the key of a note.</summary>
    public static bool TryParseAudit(string key, out GroupId group, out Epoch epoch)
    {
        (group, epoch) = (default, default);
        if (!key.StartsWith(Audits, StringComparison.Ordinal)) return false;
        var slash = key.IndexOf('/', Audits.Length);
        if (slash < 0 || !int.TryParse(
            key.AsSpan(Audits.Length, slash - Audits.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var number))
            return false;
        if (!long.TryParse(key.AsSpan(slash + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var value)) return false;
        (group, epoch) = (new(number), new(value));
        return true;
    }

    /// <summary>Reads the key of a group.</summary>
    public static bool TryParseGroup(string key, out GroupId group)
    {
        group = default;
        if (!key.StartsWith(Groups, StringComparison.Ordinal)) return false;
        if (!int.TryParse(key.AsSpan(Groups.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var value)) return false;
        group = new(value);
        return true;
    }
}
