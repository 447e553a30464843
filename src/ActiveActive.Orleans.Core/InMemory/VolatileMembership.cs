using System.Globalization;
using Orleans.Runtime;

namespace ActiveActive.Silo.InMemory;

/// <summary>A site's in-memory membership table. Safe for concurrent use.</summary>
internal sealed class VolatileMembership : IMembershipTable
{
    private readonly Lock _gate = new();
    private readonly Dictionary<SiloAddress, (MembershipEntry Entry, string ETag)> _rows = [];
    private int _version;

    public Task InitializeMembershipTable(bool tryInitTableVersion) => Task.CompletedTask;

    public Task DeleteMembershipTableEntries(string clusterId)
    {
        lock (_gate) _rows.Clear();
        return Task.CompletedTask;
    }

    public Task CleanupDefunctSiloEntries(DateTimeOffset beforeDate)
    {
        lock (_gate)
            foreach (var (silo, row) in _rows)
                if (row.Entry.Status == SiloStatus.Dead && row.Entry.IAmAliveTime < beforeDate.UtcDateTime) _rows.Remove(silo);
        return Task.CompletedTask;
    }

    public Task<MembershipTableData> ReadRow(SiloAddress key) => ReadAsync(row => row.Equals(key));

    public Task<MembershipTableData> ReadAll() => ReadAsync(_ => true);

    public Task<bool> InsertRow(MembershipEntry entry, TableVersion tableVersion) =>
        ChangeAsync(tableVersion, () => !_rows.ContainsKey(entry.SiloAddress), entry);

    public Task<bool> UpdateRow(MembershipEntry entry, string etag, TableVersion tableVersion) =>
        ChangeAsync(tableVersion, () => _rows.TryGetValue(entry.SiloAddress, out var row) && row.ETag == etag, entry);

    public Task UpdateIAmAlive(MembershipEntry entry)
    {
        lock (_gate)
            if (_rows.TryGetValue(entry.SiloAddress, out var row)) row.Entry.IAmAliveTime = entry.IAmAliveTime;
        return Task.CompletedTask;
    }

    private Task<MembershipTableData> ReadAsync(Func<SiloAddress, bool> isAsked)
    {
        lock (_gate)
        {
            // Return copies: readers mutate the entries.
            var rows = _rows.Where(row => isAsked(row.Key)).Select(row => Tuple.Create(Copy(row.Value.Entry), row.Value.ETag)).ToList();
            return Task.FromResult(new MembershipTableData(rows, new TableVersion(_version, Text(_version))));
        }
    }

    private Task<bool> ChangeAsync(TableVersion version, Func<bool> mayChange, MembershipEntry entry)
    {
        lock (_gate)
        {
            if (version.VersionEtag != Text(_version) || !mayChange()) return Task.FromResult(false);
            _version = version.Version;
            _rows[entry.SiloAddress] = (Copy(entry), Text(_version));
            return Task.FromResult(true);
        }
    }

    private static string Text(int version) => version.ToString(CultureInfo.InvariantCulture);

    private static MembershipEntry Copy(MembershipEntry entry) => new()
    {
        SiloAddress = entry.SiloAddress, Status = entry.Status, SuspectTimes = entry.SuspectTimes is null ? [] : [.. entry.SuspectTimes],
        ProxyPort = entry.ProxyPort, HostName = entry.HostName, SiloName = entry.SiloName, RoleName = entry.RoleName,
        UpdateZone = entry.UpdateZone, FaultZone = entry.FaultZone, StartTime = entry.StartTime, IAmAliveTime = entry.IAmAliveTime,
    };
}
