using ActiveActive.Protocol.Arbiter;
using ActiveActive.Store;

namespace ActiveActive.Protocol.Ownership;

/// <summary>Judges from one listing of an arbiter whether a service, a store or another arbiter belongs with it (O7).</summary>
/// <remarks>A store from before labels is known by its mark, the incarnation that the arbiter has recorded for it.</remarks>
internal sealed class InstallationView
{
    private readonly Dictionary<string, StoreIdentityRecord> _stores = [];
    private readonly HashSet<string> _inSync = [];

    public InstallationView(IReadOnlyList<ArbiterEntry> listing)
    {
        Listing = listing;
        foreach (var entry in listing)
        {
            if (entry.Key == OwnershipKeys.Installation) Installation = Installation.Decode(entry.Value.Span);
            if (entry.Key.StartsWith(OwnershipKeys.Stores, StringComparison.Ordinal)
                && entry.Key[OwnershipKeys.Stores.Length..] is var name)
                _stores[name.Contains('/', StringComparison.Ordinal) ? name : $"{name}/0"] = OwnershipRecords.DecodeStore(entry.Value.Span);
            if (!OwnershipKeys.TryParseGroup(entry.Key, out var group)) continue;
            Groups = Math.Max(Groups, group.Value + 1);
            _inSync.UnionWith(OwnershipRecords.DecodeGroup(entry.Value.Span).InSync.Select(member => member.StoreIncarnation));
        }
    }

    public IReadOnlyList<ArbiterEntry> Listing { get; }

    /// <summary>Null if it is new, or from before labels.</summary>
    public Installation? Installation { get; }

    /// <summary>One more than the highest group; 0 if there is none.</summary>
    public int Groups { get; }

    /// <summary>The incarnation that is recorded for a store; null if none is.</summary>
    public string? MarkOf(string name) => _stores.GetValueOrDefault(name)?.Incarnation;

    /// <summary>The name of the store for which an incarnation is recorded; null if there is none.</summary>
    public string? NameOf(string mark) => _stores.FirstOrDefault(store => store.Value.Incarnation == mark).Key;

    /// <summary>Whether a store has this arbiter's strong state, which proves the service under which it was read.</summary>
    public bool IsInSync(string mark) => _inSync.Contains(mark);

    public string? RefuseService(string service) => Installation is { Service: var own } && own != service
        ? $"the arbiter belongs to service '{own}', not to '{service}': correct the service id (Silo:ServiceId, --service-id), or the "
            + "arbiter's address and prefix. If it was set up under the wrong id and has no data yet, empty it and the stores."
        : null;

    /// <param name="name">What the store was given as.</param>
    /// <param name="label">What it says of itself.</param>
    /// <param name="mark">Its incarnation; empty if it has none.</param>
    public string? RefuseStore(string name, StoreLabel label, string mark)
    {
        if (label.Installation is { } id && Installation is null && Groups == 0)
            return $"the store that was given as {name} belongs to installation {id}, and the arbiter to none: check the arbiter's address "
                + "and prefix. If it is an arbiter that lost its memory, restore its data and run 'activeactive repair-arbiter'.";
        var named = label.Name ?? (MarkOf(name) == mark ? name : NameOf(mark));
        return new StoreLabel(name, Installation?.Id).Refuse(label with { Name = named });
    }

    /// <summary>Where the store or the arbiter has no label yet: why its mark does not show that they belong together.</summary>
    /// <remarks>If neither has one, another mark than the recorded one is taken for an older copy of the right store.</remarks>
    public string? RefuseUnproven(string name, StoreLabel label, string mark)
    {
        if (mark.Length == 0 || (label.Installation is not null && Installation is not null)) return null;
        return _stores.TryGetValue(name, out var recorded) && (!recorded.IsSettled || mark == recorded.Incarnation
            || mark == recorded.Replaced?.Incarnation || (label.Installation is null && Installation is null))
            ? null
            : $"the store that was given as {name} has strong state ({mark}) that the arbiter does not know ({MarkOf(name) ?? "none"}): "
                + "check the addresses of both. If it is an arbiter that lost its memory, restore its data and run "
                + "'activeactive repair-arbiter'.";
    }

    /// <summary>For the city's arbiter: why another is not that of its far site.</summary>
    public string? RefuseFar(InstallationView far) => Installation is { Id: var own } && far.Installation is { Id: var its } && own != its
        ? $"the city's arbiter belongs to installation {own}, and the far one to installation {its}: check the addresses of both. "
            + "After a restore, empty the far site's arbiter and store."
        : null;
}
