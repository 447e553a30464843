using System.Buffers;
using System.Collections.Concurrent;
using ActiveActive.Replication;
using ActiveActive.Silo;
using ActiveActive.SiteLink;
using ActiveActive.SiteLink.InMemory;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace ActiveActive.Tests.Replication;

/// <summary>The link in memory, with a lower limit on the payloads of replication alone.</summary>
internal sealed class NarrowLink(ISiteLink link, int bytes, string[] unknown) : ISiteLink
{
    /// <summary>An answer that would miss its deadline at this rate fails at once.</summary>
    public double BytesPerSecond { get; set; } = double.PositiveInfinity;

    /// <summary>What the next states that are pushed are answered with, without being sent.</summary>
    public ConcurrentQueue<MergeAnswer> Refusals { get; } = new();

    public SiteId Site => link.Site;

    public bool IsEnabled { get; set; } = true;

    public IReadOnlyList<ISiteLinkPeer> Peers => link.Peers;

    /// <param name="silo">The silo.</param>
    /// <param name="bytes">The largest payload.</param>
    /// <param name="unknown">Handlers that the other site lacks, as an earlier release does.</param>
    public static void Use(ISiloBuilder silo, int bytes, params string[] unknown) => silo.Services
        .PostConfigure<SiteLinkOptions>(options => options.MaxPayloadBytes = bytes)
        .Replace(ServiceDescriptor.Singleton(WithDefaultLimits))
        .Replace(ServiceDescriptor.Singleton<ISiteLink>(all => new NarrowLink(all.GetRequiredService<VolatileLink>(), bytes, unknown)));

    public ISiteLinkPeer GetPeer(SiteId site) => new Peer(this, link.GetPeer(site), bytes, unknown);

    private static VolatileLink WithDefaultLimits(IServiceProvider services)
    {
        var settings = services.GetRequiredService<SiloSettings>();
        return ActivatorUtilities.CreateInstance<VolatileLink>(
            services, settings.Site, settings.Silo.Name, settings.Memory!.Others, settings.Memory.World.Links, new SiteLinkOptions());
    }

    private sealed class Peer(NarrowLink link, ISiteLinkPeer peer, int bytes, string[] unknown) : ISiteLinkPeer
    {
        public SiteId Site => peer.Site;

        public SiteLinkPeerStatus Status => peer.Status;

        public async ValueTask CallAsync(
            string handler, ReadOnlyMemory<byte> request, IBufferWriter<byte> response, TimeSpan deadline,
            CancellationToken cancellationToken = default)
        {
            var most = handler.StartsWith("replication.", StringComparison.Ordinal) ? bytes : int.MaxValue;
            if (unknown.Contains(handler)) throw new SiteLinkException(SiteLinkError.UnknownHandler, CallOutcome.NotApplied, Site, handler);
            if (request.Length > most) throw new SiteLinkException(SiteLinkError.PayloadTooLarge, CallOutcome.NotApplied, Site, handler);
            var answer = handler == PushHandler.Name && link.Refusals.TryDequeue(out var refusal)
                ? PushHandler.WriteAnswer([(refusal, 0)]) : await peer.CallAsync(handler, request, deadline, cancellationToken);
            if (answer.Length > most) throw new SiteLinkException(SiteLinkError.ResponseTooLarge, CallOutcome.Applied, Site, handler);
            if (answer.Length / link.BytesPerSecond > deadline.TotalSeconds)
                throw new SiteLinkException(SiteLinkError.DeadlineExceeded, CallOutcome.Unknown, Site, handler);
            response.Write(answer.Span);
        }

        [Obsolete("As in the interface.")]
        public ValueTask<ISiteLinkDuplex> OpenStreamAsync(
            string handler, ReadOnlyMemory<byte> opening, TimeSpan deadline, CancellationToken cancellationToken = default) =>
            peer.OpenStreamAsync(handler, opening, deadline, cancellationToken);

        public ValueTask<TimeSpan> MeasureRoundTripAsync(TimeSpan deadline, CancellationToken cancellationToken = default) =>
            peer.MeasureRoundTripAsync(deadline, cancellationToken);

        public Task WaitForConnectionAsync(CancellationToken cancellationToken = default) => peer.WaitForConnectionAsync(cancellationToken);
    }
}
