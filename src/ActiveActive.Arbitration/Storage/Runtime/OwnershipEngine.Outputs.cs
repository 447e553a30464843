using ActiveActive.Protocol.Ownership;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Arbitration;

/// <content>Carries out what the machines ask for, within a step.</content>
internal sealed partial class OwnershipEngine
{
    private void CarryOut(MonotonicTime now)
    {
        bool isQuiet;
        do
        {
            isQuiet = true;
            foreach (var output in _ownership.TakeOutput())
            {
                isQuiet = false;
                CarryOut(output, now);
            }

            foreach (var held in _held.Values.ToArray()) isQuiet &= !CarryOut(held, now);
        }
        while (!isQuiet);
    }

    /// <summary>Executes a holder's outputs; returns whether there were any.</summary>
    private bool CarryOut(HeldGroup held, MonotonicTime now)
    {
        var outputs = held.Holder.TakeOutput();
        for (var i = 0; i < outputs.Count; i++) CarryOut(held, outputs[i], now);
        if (held.Holder.HasUnsent) _senders.OnReady(held);
        return outputs.Count > 0;
    }

    private void CarryOut(OwnershipOutput output, MonotonicTime now)
    {
        var ownership = _ownership;
        switch (output)
        {
            case ReadOwnership read:
                _effects.Add(() => _ = _requests.ReadAsync(ownership, read.Request));
                break;
            case CommitOwnership commit:
                _effects.Add(() => _ = _requests.CommitAsync(ownership, commit));
                break;
            case ProbeStore:
                var sentAt = Now;
                _effects.Add(() => _ = _requests.ProbeAsync(ownership, sentAt));
                break;
            case LookAtLog look:
                _effects.Add(() => _ = _requests.LookAsync(ownership, look));
                break;
            case RebalanceGroup or RenewEpoch or RefuseSilo:
                _effects.Add(() => ToHost(output));
                break;
            case HoldGroup hold:
                var incarnation = ownership.RecordOf(hold.Holder.Group)!.InSync.First(m => m.Site == Site).StoreIncarnation;
                if (_held.Remove(hold.Holder.Group, out var previous)) Close(previous, previous.Holder.Closed);
                hold.Holder.WaitsForFlush = true;
                _held.Add(hold.Holder.Group, new HeldGroup(hold.Holder, incarnation, Options.ResultFilterBytes) { Since = Now });
                Locator.TellArrival(hold.Holder.Group, ViewAt(now));
                Metrics.Held();
                _diagnostics.Raise(new StrongEvent.Held(hold.Holder.Group, hold.Holder.Epoch));
                LogHeld(_logger, hold.Holder.Group, hold.Holder.Epoch);
                break;
            case IncarnationEnded ended:
                LogIncarnationEnded(_logger, ownership.Self.ToString(), ended.Reason);
                foreach (var held in _held.Values.ToArray()) Close(held, ended.Reason);
                _diagnostics.Raise(new StrongEvent.IncarnationEnded(ended.Reason));
                if (!_isLeaving) _ownership = CreateOwnership();
                break;
        }
    }

    private void CarryOut(HeldGroup held, HolderOutput output, MonotonicTime now)
    {
        switch (output)
        {
            case SendToStore send when StoreSenders.Take(held, send):
                _senders.Add(held, send, ViewAt(now));
                break;
            case SendToStore send:
                _effects.Add(() => _ = _requests.SendAsync(held, send.Site, send.Request));
                break;
            case HolderRecovered or HolderCommitted:
                Keep(held, output);
                break;
            case HolderServing when held.Holder.Phase != HolderPhase.Closed:
                _diagnostics.Raise(new StrongEvent.Serving(held.Group, held.Holder.Epoch));
                LogServing(_logger, held.Group, held.Holder.Epoch, held.Holder.Committed);
                break;
            case HolderClosed closed:
                Close(held, closed.Reason);
                break;
        }
    }

    /// <summary>Entries from a newer version close only their own group; a silo that can read them takes it over.</summary>
    private void Keep(HeldGroup held, HolderOutput output)
    {
        try
        {
            if (output is HolderRecovered recovered) held.OnRecovered(recovered.Log);
            else held.OnCommitted(((HolderCommitted)output).Entries);
        }
        catch (FormatException error)
        {
            LogUnreadable(_logger, held.Group, error.Message);
            held.Holder.Close(CloseReason.Unreadable);
        }
    }

    [LoggerMessage(EventId = 1, Level = LogLevel.Information, Message = "group {Group}: held here under {Epoch}")]
    private static partial void LogHeld(ILogger logger, GroupId group, Epoch epoch);

    [LoggerMessage(EventId = 2, Level = LogLevel.Information,
        Message = "group {Group}: served here under {Epoch}, {Committed} entries committed")]
    private static partial void LogServing(ILogger logger, GroupId group, Epoch epoch, long committed);

    [LoggerMessage(EventId = 4, Level = LogLevel.Warning,
        Message = "silo incarnation {Incarnation} has ended ({Reason}) and no longer holds any group")]
    private static partial void LogIncarnationEnded(ILogger logger, string incarnation, CloseReason reason);

    [LoggerMessage(EventId = 10, Level = LogLevel.Error,
        Message = "group {Group} cannot be served by this version: {Reason} Stop this silo, so that a newer one takes the group over")]
    private static partial void LogUnreadable(ILogger logger, GroupId group, string reason);
}
