using System.Security.Cryptography;
using ActiveActive.Protocol.Ownership;
using Microsoft.Extensions.Logging;
using Orleans.Storage;

namespace ActiveActive.Arbitration;

/// <summary>
/// This silo as a guest: renews its subleases, with one message for each holder, and sends its grains' requests. Thread-safe.
/// </summary>
internal sealed partial class HolderLink(
    IOwnership ownership, GroupLocator locator, IReadOnlyList<GroupSublease> subleases, Lazy<SiloServices<IGuestService>> silos,
    ILogger logger) : IThreadPoolWorkItem
{
    private readonly string _nonce = RandomNumberGenerator.GetHexString(16, lowercase: true);
    private long _writes;
    private bool _isQueued;

    /// <summary>How many holders have yet to hear that this silo runs none of their grains.</summary>
    public int Occupied =>
        ownership.Read(_ => subleases.Count(sublease => sublease.Machine is { IsVacant: false, Own: null, Location: not null }));

    /// <summary>See <see cref="RecordRequest.WriteId"/>.</summary>
    public OperationId NextWriteId() => OperationId.Parse($"{RecordRequest.WriteIdPrefix}{_nonce}{Interlocked.Increment(ref _writes):x}");

    public void OnFollowed(GroupSublease sublease, SiloView silo)
    {
        if (_isQueued || !sublease.Machine.IsDue(silo.Now)) return;
        _isQueued = true;
        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    public async Task OnNudgeAsync(NotOwnerException hold)
    {
        if (subleases.ElementAtOrDefault(hold.Group.Value) is not { } sublease) return;
        locator.Learn(hold);
        sublease.Change(static machine => machine.Hurry());
        while (true)
        {
            var changed = sublease.Changed;
            if (ownership.Read(_ => sublease.Machine.HasReached(new(hold.Epoch)))) return;
            await changed.ConfigureAwait(false);
        }
    }

    /// <param name="holder">The silo's name.</param>
    /// <param name="request">What it is to do.</param>
    /// <param name="lost">Ends the wait: Orleans may take longer than a lease to notice a dead silo.</param>
    public async Task<RecordAnswer> RunAsync(string holder, GuestRequest request, CancellationToken lost)
    {
        var (sent, cell) = (silos.Value.At(holder).RunAsync(request), request.Request.Cell);
        try
        {
            var (answer, stored) = await sent.WaitAsync(lost).ConfigureAwait(false);
            return answer
                ?? throw new InconsistentStateException($"the state {cell} has changed since it was read.", stored, request.Request.ETag);
        }
        catch (Exception error)
            when (error is TimeoutException or OperationCanceledException or (OrleansException and not InconsistentStateException))
        {
            sent.Ignore();
            var silence = $"silo {holder}, which holds group {request.Group}, has not answered for {cell}";
            throw request.Request.Writes
                ? new OutcomeUnknownException($"{silence}, which may have been written.")
                : new OwnerUnreachableException($"{silence}.");
        }
    }

    void IThreadPoolWorkItem.Execute()
    {
        var due = ownership.Change(silo =>
        {
            _isQueued = false;
            return subleases.Select(sublease => sublease.Machine).Where(machine => machine.IsDue(silo.Now))
                .ToLookup(machine => machine.Location!.Holder!.Silo, machine => machine.Renew(silo.Now));
        });
        foreach (var holder in due) RenewAsync(holder.Key, [.. holder]).Ignore();
    }

    private async Task RenewAsync(string holder, Renewal[] renewals)
    {
        var grants = new Grant?[renewals.Length];
        try
        {
            grants = await silos.Value.At(holder).RenewAsync(silos.Value.Self, renewals).ConfigureAwait(false);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            LogNotRenewed(logger, holder, error.Message);
        }

        foreach (var (renewal, grant) in renewals.Zip(grants))
            subleases[renewal.Group.Value].Change(machine => machine.OnGrant(renewal, grant, ownership.Now));
    }

    [LoggerMessage(Level = LogLevel.Debug, Message = "silo {Holder} has not renewed this silo's subleases: {Reason}")]
    private static partial void LogNotRenewed(ILogger logger, string holder, string reason);
}
