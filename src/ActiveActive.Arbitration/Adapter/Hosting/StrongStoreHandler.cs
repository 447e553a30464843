using System.Buffers;
using System.Text;
using ActiveActive.Protocol.Ownership;
using ActiveActive.SiteLink;

namespace ActiveActive.Arbitration;

/// <summary>Executes a remote holder's requests on this site's store. The store alone enforces the fence (S3).</summary>
internal sealed class StrongStoreHandler(IStrongStore store, FarSiteRuntime? far = null) : ISiteLinkHandler
{
    /// <summary>Name on the site link.</summary>
    public const string Name = StoreTraffic.Requests;

    /// <inheritdoc/>
    public async ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken)
    {
        // A holder with outdated settings would overwrite the consistent cut (S22).
        if (far is { IsFollowing: true }) throw new SiteUnavailableException("this is a far site: its store takes no holder's requests.");
        // The payload dies with the call, and a store's client may still be sending it after a cancelled call has ended.
        var payload = request.Payload.ToArray();
        try
        {
            switch (StoreCodec.KindOf(payload))
            {
                case StoreCallKind.Execute or StoreCallKind.CompleteCopy:
                    var (group, call) = StoreCodec.DecodeExecute(payload);
                    // A fence returns the whole log and is only for this site's silos: nobody holds a group from across the link.
                    if (call.Kind == StoreRequestKind.Fence) throw new FormatException("a store is not fenced over the link.");
                    StoreCodec.EncodeReply(response, await ExecuteAsync(group, call, cancellationToken).ConfigureAwait(false));
                    break;
                case StoreCallKind.Appends:
                    StoreCodec.EncodeAnswers(
                        response, await AppendAsync(StoreCodec.DecodeAppends(payload), cancellationToken).ConfigureAwait(false));
                    break;
                case StoreCallKind.Trims:
                    var trims = StoreCodec.DecodeTrims(payload).Select(trim => ExecuteAsync(trim.Group, trim.Request, cancellationToken));
                    StoreCodec.EncodeAnswers(response, await Task.WhenAll(trims).ConfigureAwait(false));
                    break;
                case StoreCallKind.ReceiveCells:
                    var (of, holder, attempt, cells) = StoreCodec.DecodeReceive(payload);
                    response.Write([await store.ReceiveCellsAsync(of, holder, attempt, cells, cancellationToken).ConfigureAwait(false)
                        ? (byte)1 : (byte)0]);
                    break;
                case StoreCallKind.ChangeCells when store is ICellStore cellStore:
                    var (whose, asker, change) = StoreCodec.DecodeCells(payload);
                    StoreCodec.EncodeStanding(
                        response, await cellStore.ExecuteAsync(whose, asker, change, cancellationToken).ConfigureAwait(false));
                    break;
                case StoreCallKind.Prepare:
                    var incarnation = await store.PrepareAsync(StoreCodec.DecodePrepare(payload), cancellationToken).ConfigureAwait(false);
                    response.Write(Encoding.UTF8.GetBytes(incarnation ?? string.Empty));
                    break;
                case var kind:
                    throw new FormatException($"{(int)kind} is no call.");
            }
        }
        catch (FormatException error)
        {
            throw new InvalidRequestException("payload", error.Message);
        }
    }

    /// <summary>A store on several servers takes no batch, or one slow server would make all groups seem silent.</summary>
    private Task<LogReply[]> AppendAsync(GroupAppend[] appends, CancellationToken cancellationToken)
    {
        var incarnation = appends[0].Request.StoreIncarnation;
        var batches = DurableStrongStore.BatchesOf(store, incarnation) ?? throw new FormatException("this store takes no batches.");
        return store is ShardedStrongStore several && Array.Exists(appends, append => several.IsLeaving(append.Group, incarnation))
            ? Task.WhenAll(appends.Select(append => ExecuteAsync(append.Group, append.Request, cancellationToken)))
            : batches.AppendAsync(appends, cancellationToken);
    }

    /// <summary>A group's old store answers as one that has lost it, so the holder takes it out of the set and begins a join.</summary>
    private Task<LogReply> ExecuteAsync(GroupId group, StoreRequest call, CancellationToken cancellationToken) =>
        call.Kind == StoreRequestKind.Append && store is ShardedStrongStore several && several.IsLeaving(group, call.StoreIncarnation)
            ? Task.FromResult(new LogReply(LogStatus.OtherIncarnation, string.Empty, 0, default, 0, Log: null))
            : store.ExecuteAsync(group, call, cancellationToken);
}
