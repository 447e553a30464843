using System.Buffers;
using System.Collections.Concurrent;
using ActiveActive.SiteLink;

namespace ActiveActive.Replication;

/// <summary>
/// Tells the other sites that a grain type has shared states which its class does not declare. Only the site that serves one can see that,
/// and <see cref="StateKinds"/> has to know it in all. Thread-safe.
/// </summary>
internal sealed class UndeclaredStates(ReplicationPeers peers, NoteKeeper noteKeeper, StopSignal stop, TimeProvider time)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<GrainType, bool> _told = new();

    /// <summary>Waits for one attempt. A site that is away is told when it returns.</summary>
    public Task TellAsync(GrainType type) => !_told.TryAdd(type, true) ? Task.CompletedTask : Task.WhenAll(
        peers.Link.Peers.Select(async peer =>
        {
            if (!await TryTellAsync(peer, type)) _ = Task.Run(() => KeepTellingAsync(peer, type));
        }).Append(noteKeeper.TryExchangeAsync(stop.Token)));

    private static async Task<bool> TryTellAsync(ISiteLinkPeer peer, GrainType type)
    {
        try
        {
            await peer.CallAsync(UndeclaredStatesHandler.Name, type.Value.Value, Patience);
            return true;
        }
        catch (ActiveActiveException)
        {
            return false;
        }
    }

    private async Task KeepTellingAsync(ISiteLinkPeer peer, GrainType type)
    {
        await Task.Delay(Patience, time, stop.Token);
        await new Polling(time, Patience).UntilAsync(() => TryTellAsync(peer, type), stop.Token);
    }
}

/// <summary>Hears <see cref="UndeclaredStates"/>. The request is the grain type.</summary>
internal sealed class UndeclaredStatesHandler(StateKinds kinds) : ISiteLinkHandler
{
    public const string Name = "classes.undeclared";

    /// <inheritdoc/>
    public async ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken) =>
        await kinds.NoteUndeclaredAsync(new(request.Payload.ToArray()), cancellationToken);
}
