using ActiveActive.SiteLink;

namespace ActiveActive.Replication;

/// <summary>Asks whether all silos of a site read a format. A silo says so with a property in its manifest. Thread-safe.</summary>
internal sealed class SiteVotes(
    IClusterManifestProvider cluster, IClusterMembershipService membership, ILocalSiloDetails silo, ReplicationPeers peers,
    SiteRegistry registry, TimeProvider time)
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    /// <summary>The vote of this site.</summary>
    public FormatVote Read(string property)
    {
        var manifests = cluster.Current.Silos;
        var members = membership.CurrentSnapshot;
        // A silo that is starting may not know the others yet.
        if (members.GetSiloStatus(silo.SiloAddress) != SiloStatus.Active) return FormatVote.Unknown;
        return members.Members.Values
            .Where(member => member.Status is not (SiloStatus.Dead or SiloStatus.Joining) && !member.SiloAddress.Equals(silo.SiloAddress))
            .Select(member => manifests.GetValueOrDefault(member.SiloAddress))
            .Append(cluster.LocalGrainManifest)
            .Min(manifest => manifest is null ? FormatVote.Unknown
                // A silo sets the property on all its grain types, or on none.
                : manifest.Grains.Values.First().Properties.ContainsKey(property) ? FormatVote.Yes : FormatVote.No);
    }

    /// <summary>The votes of the other sites, from their handler of this name.</summary>
    public async Task<FormatVote[]> AskAsync(string handler, CancellationToken stopping)
    {
        IEnumerable<SiteId> sites = peers.MembersAndConnected;
        try
        {
            // A site that an operator has removed may never answer again.
            sites = sites.Intersect(await registry.OthersAsync(stopping));
        }
        catch (ActiveActiveException)
        {
            // Then all are asked.
        }

        return await Task.WhenAll(sites.Select(site => AskAsync(site, handler, stopping)));
    }

    /// <summary>The votes of the sites that are connected now. It costs the store nothing.</summary>
    public Task<FormatVote[]> AskConnectedAsync(string handler, CancellationToken stopping) =>
        Task.WhenAll(peers.All.Where(peers.IsConnected).Select(site => AskAsync(site, handler, stopping)));

    private async Task<FormatVote> AskAsync(SiteId site, string handler, CancellationToken stopping)
    {
        try
        {
            var peer = peers.Link.GetPeer(site);
            await peer.WaitForConnectionAsync(stopping).WaitAsync(Patience, time, stopping);
            var answer = await peer.CallAsync(handler, ReadOnlyMemory<byte>.Empty, Patience, stopping);
            return answer.Span is [<= (byte)FormatVote.Yes and var vote] ? (FormatVote)vote : FormatVote.Unknown;
        }
        catch (Exception error) when (error is ActiveActiveException or TimeoutException)
        {
            return error is SiteLinkException { Error: SiteLinkError.UnknownHandler } ? FormatVote.No : FormatVote.Unknown;
        }
    }
}
