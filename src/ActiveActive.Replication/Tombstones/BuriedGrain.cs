using System.Buffers;
using System.ComponentModel;
using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;
using ActiveActive.SiteLink;

namespace ActiveActive.Replication;

/// <summary>A <see cref="Burial"/> in wire form, between silos and between sites.</summary>
/// <param name="Outcome">What was found.</param>
/// <param name="Lives">The encoded lives.</param>
/// <param name="Version">The grain's version.</param>
[GenerateSerializer, Immutable, Alias("aa.BuriedGrain")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record BuriedGrain([property: Id(0)] BurialOutcome Outcome, [property: Id(1)] byte[] Lives, [property: Id(2)] long Version)
{
    /// <summary>Encodes it.</summary>
    public static BuriedGrain Of(Burial burial) => new(burial.Outcome, burial.Lives.Encode(), burial.Version);

    /// <summary>Decodes it.</summary>
    /// <exception cref="CrdtFormatException">The bytes are not valid lives.</exception>
    public Burial Read() => new(Outcome, LifeSet.Decode(Lives), Version);
}

/// <summary>Buries another site's tombstones here, and returns what they remember.</summary>
internal sealed class BuryHandler(StoreConnection connection, ReplicationPeers peers, LocalTombstones tombstones, SiteRegistry registry)
    : ISiteLinkHandler
{
    public const string Name = "replication.bury";

    public async ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken)
    {
        var asked = TombstoneMessage.Decode(request.Payload);
        var incarnation = connection.Store.IncarnationOf(asked.Partition);
        // A removed site may hold data that is long gone here, and it would be trusted.
        var others = await registry.OthersAsync(cancellationToken);
        if (!others.Contains(request.From))
            throw new ConflictException(
                $"site {request.From} is not registered at site {peers.OwnSite}: register it again, and everything is compared.");
        if (!await tombstones.IsWholeAsync(asked.Partition, others, cancellationToken))
            throw new SiteUnavailableException($"site {peers.OwnSite} is itself waiting for the state of partition {asked.Partition}.");
        var burials = await tombstones.BuryAsync(asked.Partition, incarnation, asked.Grains);
        TombstoneMessage.Answer(response, [.. burials.Select(BuriedGrain.Of)]);
    }
}
