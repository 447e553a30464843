using System.Buffers;
using System.Buffers.Binary;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using ActiveActive.SiteLink;
using ActiveActive.Store;

namespace ActiveActive.Silo.Views;

/// <inheritdoc cref="IViewedStates"/>
/// <remarks>Only the other sites know up to when this one has their writes, so each round asks them.</remarks>
internal sealed class ViewedReplicatedStates<T>(
    ViewSource source, int schema, MergedClass<T> of, ReplicationPeers peers, ReplicaLimits limits) : IViewedStates
    where T : class
{
    private DateTimeOffset? _asOf;

    public ViewSource Source => source;

    public async Task<string?> BeginAsync(IViewTable table, DateTimeOffset now, CancellationToken cancellationToken)
    {
        _asOf = null;
        var ages = await Task.WhenAll(
            peers.MembersAndConnected.Select(peer => UnsettledAgeHandler.AskAsync(peers.Link, peer, cancellationToken)));
        if (ages.Contains(null)) return "another site does not confirm that its writes have arrived";
        _asOf = now - (ages.Max() ?? TimeSpan.Zero);
        return null;
    }

    public (object? State, bool IsFinal) Read(ChangedState stored)
    {
        if (stored.Version == 0) return (null, true);
        var whole = stored.Patches.Count == 0 ? stored.State : BytePatch.Apply(stored.State, stored.Patches);
        if (stored.Form.Schema > schema) throw new FormatException($"schema {stored.Form.Schema} is newer than this silo's {schema}.");
        if (!GrainHash.IsSound(stored.Name, new() { Version = stored.Version, State = whole, Digest = stored.Form.Digest }))
            throw new FormatException("it is damaged: 'activeactive repair' gets it from the other site.");
        return (new StoredClass(whole, limits, isOlder: stored.Form.Schema < schema).Read(of), true);
    }

    public Task<DateTimeOffset?> EndAsync(CancellationToken cancellationToken) => Task.FromResult(_asOf);
}

/// <summary>Tells another site the <see cref="SettledTime.Age"/> of its watermark in ticks, or nothing if that is unknown.</summary>
internal sealed class UnsettledAgeHandler(IGrainFactory grains, SiloSettings settings) : ISiteLinkHandler
{
    public const string Name = "views.unsettled-age";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    public static async Task<TimeSpan?> AskAsync(ISiteLink link, SiteId peer, CancellationToken cancellationToken)
    {
        if (!link.IsEnabled) return null;
        try
        {
            var answer = await link.GetPeer(peer).CallAsync(Name, ReadOnlyMemory<byte>.Empty, Patience, cancellationToken);
            return BinaryPrimitives.TryReadInt64LittleEndian(answer.Span, out var ticks) && ticks >= 0 ? new(ticks) : null;
        }
        catch (ActiveActiveException)
        {
            return null;
        }
    }

    public async ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken)
    {
        var marks = await Watermarks.AskAsync(grains, [.. settings.Peers]);
        if (Array.Find(marks, mark => mark.Site == request.From).Time is not { } settled) return;
        BinaryPrimitives.WriteInt64LittleEndian(response.GetSpan(sizeof(long)), settled.Age.Ticks);
        response.Advance(sizeof(long));
    }
}
