using ActiveActive.Drills.Histories;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Simulation.Strong;

/// <content>Carries out what its holders want of the stores and the clients.</content>
internal sealed partial class SimulatedSilo
{
    private void CarryOut(HostedGroup hosted, HolderOutput output)
    {
        _simulation.Invariants.OnOutput(hosted.Holder, output);
        if ((_diesWithinWrite && !IsAlive) || hosted.Cells?.Take(output) == true) return;
        switch (output)
        {
            case SendToStore late when _simulation.Options.OnlyHoldersSleep && _pauseAfterSend > 0 && _world.Chance(0.3):
                // The pause falls between the look at the lease and the socket, where only the store's fence can stop the write.
                _world.At(_pauseAfterSend, () => Send(hosted, late));
                FallAsleep();
                break;
            case SendToStore send:
                Send(hosted, send);
                if (_world.Chance(0.3)) FallAsleep();
                if (!_diesWithinWrite || send.Request.Last == send.Request.After) break;
                Kill();
                _simulation.Restart(this);
                break;
            case HolderRecovered recovered:
                hosted.Committed = OwnStore(hosted).State(hosted.Holder.Group).Copy();
                foreach (var entry in recovered.Log.Entries.Where(e => e.Sequence <= recovered.Log.Committed))
                    hosted.Committed.Apply(entry);
                break;
            case HolderCommitted committed:
                foreach (var entry in committed.Entries) Acknowledge(hosted, entry);
                if (_world.Chance(0.1)) hosted.Holder.OnCheckpointed(_world.Pick(_simulation.Sites), hosted.Holder.Committed);
                break;
            case HolderServing:
                hosted.Speculative = hosted.Committed.Copy();
                break;
            case HolderClosed closed:
                _simulation.Invariants.OnClosed(hosted.Holder);
                _world.Note("closed", hosted.Holder.Group.Value,
                    () => $"{hosted.Holder.Group} {_ownership.Self} {hosted.Holder.Epoch}: {closed.Reason}");
                foreach (var request in hosted.AllWaiting()) Answer(request, new ClientAnswer(RecordedOutcome.Unknown, default));
                if (_hosted.TryGetValue(hosted.Holder.Group, out var current) && current == hosted) _hosted.Remove(hosted.Holder.Group);
                break;
        }
    }

    private void Send(HostedGroup hosted, SendToStore send)
    {
        var group = hosted.Holder.Group;
        var request = send.Request;
        var own = OwnStore(hosted);
        if (_simulation.Options.Mutant == Mutant.CopyBeforeReceipt && request.Kind == StoreRequestKind.BeginJoin)
            _earlyCopies[group] = (own.Log(group).Copy(), own.State(group).Copy());
        if (request.Kind != StoreRequestKind.Install)
        {
            Send(hosted, send.Site, request, copied: null);
            return;
        }

        if (own.IsDown || own.Incarnation != request.SourceIncarnation) return;
        if (_simulation.Options.Mutant == Mutant.CopyBeforeReceipt)
        {
            Send(hosted, send.Site, request with { Copy = _earlyCopies[group].Log }, _earlyCopies[group].State);
            return;
        }

        // States are read after the log, and only under a valid fence; writes continue meanwhile.
        var log = own.Log(group).Copy().UpTo(request.After);
        _world.At(_world.Between(0, 500), () => Run(() =>
        {
            if (own.IsDown || own.Incarnation != request.SourceIncarnation || own.Log(group).FenceEpoch != request.Epoch) return;
            var copied = own.State(group).Copy();
            if (hosted.Holder.OnCopyAdvanced(send.Site, request.Attempt, MachineNow))
                Send(hosted, send.Site, request with { Copy = log }, copied);
        }));
    }

    private void Send(HostedGroup hosted, SiteId site, StoreRequest request, GroupState? copied) =>
        _simulation.Links.Send(Site.Value, site.Value, () => _simulation.Deliver(Site, site, hosted.Holder.Group, request, copied, reply =>
            _simulation.Links.Send(site.Value, Site.Value, () => Run(() =>
            {
                if (_simulation.Options.Mutant == Mutant.DropUncommittedSuffix && request.Kind == StoreRequestKind.Fence)
                    reply = reply with
                    {
                        Log = reply.Log is { } log
                        ? log with { Entries = [.. log.Entries.Where(e => e.Sequence <= reply.Committed)] } : null
                    };
                if (_simulation.Options.Mutant == Mutant.TakeOverIgnoresHeartbeats && reply.Log is { } found)
                    reply = reply with { Log = found with { Entries = [.. found.Entries.Select(AsRelease)] } };
                hosted.Cells?.OnReply(site, request, reply);
                hosted.Holder.OnReply(site, request, reply, MachineNow);
                if (site == Site && request.Kind == StoreRequestKind.Append && reply.Status == LogStatus.Accepted)
                    hosted.OwnConfirmed = Math.Max(hosted.OwnConfirmed, reply.Confirmed);
            }))));

    private static LogEntry AsRelease(LogEntry entry) =>
        Heartbeat.FindUnreleased([entry]) is null ? entry : entry with { Body = entry.Body[..^1] };

    private void Acknowledge(HostedGroup hosted, LogEntry entry)
    {
        var result = hosted.Committed.Apply(entry);
        foreach (var request in hosted.Waiting(entry.Operation))
        {
            _simulation.Invariants.OnAcknowledged(hosted.Holder.Group, entry.Operation);
            Answer(request, new ClientAnswer(RecordedOutcome.Applied, result));
        }
    }

    private void AcknowledgeEarly(HostedGroup hosted)
    {
        if (hosted.Holder.Phase != HolderPhase.Serving || hosted.Holder.WantedSet(MachineNow) is not { Count: 1 }
            || hosted.Holder.Required.Count < 2) return;
        foreach (var operation in hosted.WaitingOperations())
            if (hosted.OwnConfirmed >= hosted.Holder.Last && hosted.Speculative.ResultOf(operation) is { } result)
                foreach (var request in hosted.Waiting(operation))
                {
                    _simulation.Invariants.OnAcknowledged(hosted.Holder.Group, operation);
                    Answer(request, new ClientAnswer(RecordedOutcome.Applied, result));
                }
    }
}
