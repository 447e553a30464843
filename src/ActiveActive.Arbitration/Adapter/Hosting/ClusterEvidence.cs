using System.Runtime.CompilerServices;
using ActiveActive.Protocol.Ownership;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace ActiveActive.Arbitration;

/// <summary>What Orleans' membership and the site link say of the other silos. Thread-safe.</summary>
internal sealed class ClusterEvidence(IServiceProvider services, GroupStores stores, LeaseTimings timings) : ILivenessEvidence
{
    private readonly ClusterMembershipOptions _options = services.GetRequiredService<IOptions<ClusterMembershipOptions>>().Value;
    private readonly CancellationToken _started = services.GetRequiredService<IHostApplicationLifetime>().ApplicationStarted;
    private readonly ConditionalWeakTable<string, SiloAddress> _parsed = [];
    private volatile IClusterMembershipService? _members;

    public string Address { get; } = services.GetRequiredService<ILocalSiloDetails>().SiloAddress.ToParsableString();

    public bool HasStarted => _started.IsCancellationRequested;

    public TimeSpan MemberTolerance =>
        _options.ProbeTimeout * _options.NumMissedProbesLimit is var probing && probing > timings.StallTolerance
            ? probing
            : timings.StallTolerance;

    /// <summary>The membership is resolved only now: it depends on the services that make references.</summary>
    public void OnJoined() => _members = services.GetRequiredService<IClusterMembershipService>();

    public bool IsDead(string address) =>
        _members?.CurrentSnapshot.GetSiloStatus(_parsed.GetValue(address, SiloAddress.FromParsableString))
            is SiloStatus.Dead or SiloStatus.None;

    public bool Answers(SiteId site) => stores.IsConnected(site);
}
