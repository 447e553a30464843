using System.Buffers;
using System.Collections.Concurrent;
using ActiveActive.Protocol.Ownership;
using ActiveActive.SiteLink;
using Microsoft.Extensions.Logging;
using Orleans.Serialization;

namespace ActiveActive.Arbitration;

/// <summary>Asks another site for its <see cref="DeployedClasses"/> whenever the arbiter shows that its silos have changed.</summary>
internal sealed partial class PeerClasses(
    IOwnership ownership, DeployedClasses classes, Serializer<DeployedSilo[]> serializer, ILogger<PeerClasses> logger,
    ISiteLink? link = null)
{
    /// <summary>Name on the site link.</summary>
    public const string Name = "strong.classes";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    /// <summary>By site: the runs of silos that the last complete answer was for.</summary>
    private readonly ConcurrentDictionary<SiteId, HashSet<string>> _known = [];
    private readonly Lock _gate = new();
    private Task _asking = Task.CompletedTask;

    public Task RunAsync(CancellationToken stop) =>
        new Periodic(TimeSpan.FromSeconds(1), ownership.Clock).RunAsync(_ => RefreshAsync(), stop);

    /// <summary>Completes at once, unless a site that can be reached has silos whose classes are not known. Never throws.</summary>
    public Task RefreshAsync()
    {
        var live = ownership.Read(static own =>
            own.Machine.OtherSilos(own.Now).Where(silo => silo.Record.HasSubleases).ToLookup(silo => silo.Site));
        var due = link?.Peers.Where(peer => peer.Status.IsConnected && live.Contains(peer.Site)
            && _known.GetValueOrDefault(peer.Site)?.SetEquals(live[peer.Site].Select(silo => silo.Record.Nonce)) != true) ?? [];
        lock (_gate)
            return _asking.IsCompleted ? _asking = Task.WhenAll(due.Select(peer => AskAsync(peer.Site, [.. live[peer.Site]]))) : _asking;
    }

    private async Task AskAsync(SiteId site, SeenSession[] live)
    {
        try
        {
            var silos = serializer.Deserialize(await link!.GetPeer(site).CallAsync(Name, default, Patience).ConfigureAwait(false))!;
            var names = silos.Select(silo => silo.Name).ToHashSet();

            // A stopping site names fewer and fewer, and will be back with the same classes.
            if (!names.IsSupersetOf(live.Select(silo => silo.Silo))) return;
            classes.OnHeard(site, silos);
            _known[site] = [.. live.Select(silo => silo.Record.Nonce)];
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            LogUnknown(logger, site, error.Message);
        }
    }

    [LoggerMessage(Level = LogLevel.Debug, Message = "site {Site} has not said which grain classes it has: {Reason}")]
    private static partial void LogUnknown(ILogger logger, SiteId site, string reason);
}

/// <summary>Answers <see cref="PeerClasses"/>.</summary>
internal sealed class PeerClassesHandler(DeployedClasses classes, Serializer<DeployedSilo[]> serializer) : ISiteLinkHandler
{
    public ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken)
    {
        response.Write(serializer.SerializeToArray([.. classes.InSite.Select(silo => silo.ForPeers())]));
        return ValueTask.CompletedTask;
    }
}
