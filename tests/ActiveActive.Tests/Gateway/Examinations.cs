using ActiveActive.Gateway.Admin.Doctor;
using ActiveActive.Gateway.Admin.Traffic;
using ActiveActive.Gateway.Load;
using ActiveActive.Traffic;
using ActiveActive.World;

namespace ActiveActive.Tests.Gateway;

/// <summary>What the doctor finds in two sites that are well, and the parts from which tests make others.</summary>
internal static class Examinations
{
    public static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch.AddYears(50);

    public static readonly PolicyDocument Policy = PolicyDocument.From(new TrafficPolicy());

    public static Examination Troubled(SiteTrouble ofA)
    {
        var found = Examined();
        var sites = found.Traffic!.Sites;
        return found with { Traffic = found.Traffic with { Sites = [sites[0] with { Trouble = ofA }, sites[1]] } };
    }

    public static Examination Examined(string healthOfB = "up", long lossA = 0, string? arbiterTrouble = null) => new(Now)
    {
        Traffic = Seen(arbiterTrouble, ("a", "up"), ("b", healthOfB)),
        World = new WorldDocument { Silos = [Process("a-1", "a", "up")] },
        Replication = new(Now, [Site("a", lossA), Site("b")]),
        Ownership = Owned(("a", true, ["a", "b"]), ("b", true, ["b", "a"])),
    };

    public static TrafficDocument Seen(string? arbiterTrouble, params (string Site, string Health)[] sites) => new(
        "gateway-a", Policy, [.. sites.Select(s => new SiteReport(s.Site, s.Health, false, null, new SiteCalls(0, 0, 0, [], [])))],
        [], arbiterTrouble);

    public static OwnershipDocument Owned(params (string Owner, bool IsLive, string[] InSync)[] groups) => new(
        Now, [.. groups.Select((g, i) => new OwnershipEntry(i, g.Owner, $"{g.Owner}-1", 1, g.InSync, "a", g.IsLive, 4000))], []);

    public static WorldProcess Process(string name, string site, string status) => new() { Name = name, Site = site, Status = status };

    public static SiteReplication Site(string site, long lost = 0, long waits = 0, long parked = 0) => new(
        SiteId.Parse(site),
        new ReplicationReport
        {
            Site = SiteId.Parse(site), Silo = $"{site}-1", At = Now, Store = new("1", "power-loss", true, 10),
            Outbox = new(lost, waits, lost, 100),
            Parked = new(parked, parked, 100, []),
            LostIfDied = new LossFigures
            {
                Total = lost, OutboxGrains = lost, UnconfirmedEvents = 0, IsComplete = true, PowerLossTakesMore = false,
                ConfirmedMillisecondsAgo = null, Types = [],
            },
            Shipped = [], Received = [], SilentSilos = [], Tombstones = new(0, 0, 0),
        },
        null);
}
