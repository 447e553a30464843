using System.Runtime.CompilerServices;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>This silo as a holder: answers its guests' renewals and requests, and tells them when to renew early. Thread-safe.</summary>
internal sealed class GuestDesk(
    IOwnership ownership, CellLoader cells, Outboxes outboxes, IReadOnlyList<GroupSublease> subleases,
    Lazy<SiloServices<IGuestService>> silos)
{
    private readonly ConditionalWeakTable<HeldGroup, GuestRecords> _records = [];
    private readonly Roster?[] _announced = new Roster?[subleases.Count];

    public Grant?[] Renew(SiloAddress guest, Renewal[] renewals)
    {
        var (grants, name) = (new Grant?[renewals.Length], guest.ToParsableString());
        var isAwaited = false;
        foreach (var (i, renewal) in renewals.Index())
        {
            // A silo that has never read the arbiter may have another affinity rule (S32).
            if (Array.Exists(renewal.Arriving, booking => ownership.GroupOf(booking.Grain) != renewal.Group)) continue;
            ownership.Change(silo =>
            {
                if (silo.Machine.RosterOf(renewal.Group) is not { } roster) return;
                grants[i] = roster.Answer(name, renewal, silo.Machine.LeaseOf(roster.Holder), silo.Now);
                isAwaited |= roster.Holder.Phase >= HolderPhase.Draining && !roster.IsSubleased(silo.Now);
                subleases[renewal.Group.Value].Follow(silo);
                if (grants[i] is not null && renewal.Ended is not [] && silo.Held.GetValueOrDefault(renewal.Group) is { } held)
                    _records.GetOrCreateValue(held).Release(renewal.Ended);
            });
        }

        if (isAwaited) ownership.Tick();
        return grants;
    }

    public async Task<RecordAnswer> RunAsync(GuestRequest sent)
    {
        var (roster, answer) = ownership.Change(silo =>
        {
            if (silo.Held.GetValueOrDefault(sent.Group) is not { } held || silo.Machine.RosterOf(sent.Group) is not { } guests
                || !guests.TryBeginRequest(sent.From))
                throw new OwnerUnreachableException($"silo {ownership.Silo} has no sublease for this activation of {sent.From.Grain}.");
            return (guests, _records.GetOrCreateValue(held).UseAsync(sent.From, () => cells.RecordsOf(held, sent.Resumes), records =>
            {
                var envelope = sent.Request.Envelope;
                foreach (var one in envelope.Events) outboxes.Of(held).RequireRoom(one.Subscriber, isHandler: envelope.Receipts is not []);
                return records.RunAsync(sent.Request);
            }));
        });
        try
        {
            return await answer.ConfigureAwait(false);
        }
        finally
        {
            ownership.Change(_ => roster.EndRequest(sent.From));
        }
    }

    public void OnFollowed(GroupSublease sublease, SiloView silo)
    {
        var roster = silo.Machine.RosterOf(sublease.Id);
        var isNew = Interlocked.Exchange(ref _announced[sublease.Id.Value], roster) != roster;
        if (roster is null) return;
        if (isNew) CallRoll(roster, silo);
        foreach (var guest in roster.TakeOutdated()) Nudge(roster, guest);
    }

    private void Nudge(Roster roster, string guest) => NudgeAsync(roster, all => all.At(SiloAddress.FromParsableString(guest))).Ignore();

    /// <summary>A new holder does not know who has been its predecessor's guest.</summary>
    private void CallRoll(Roster roster, SiloView own)
    {
        var answers = Task.WhenAll(own.Machine.OtherSilos(own.Now)
            .Where(silo => silo.Site == ownership.Site && silo.Record.HasSubleases)
            .Select(silo => NudgeAsync(roster, all => all.At(silo.Silo))));
        CompleteAsync().Ignore();

        async Task CompleteAsync()
        {
            await answers.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            ownership.Change(_ => roster.HasHeardAll = true);
        }
    }

    /// <summary>Outside the lock, and no part of the call that has caused the step.</summary>
    private Task NudgeAsync(Roster roster, Func<SiloServices<IGuestService>, IGuestService> guest)
    {
        using (ExecutionContext.SuppressFlow())
            return Task.Run(() => guest(silos.Value).NudgeAsync(roster.Holder.Group, ownership.Silo, roster.Holder.Epoch.Value));
    }

    /// <summary>
    /// The states that one hold keeps in memory for its guests' activations. They are used in turns, in the order of arrival.
    /// </summary>
    private sealed class GuestRecords
    {
        private readonly TaskScheduler _turns = new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler;
        private readonly Dictionary<ActivationId, HeldRecords> _open = [];

        public Task<RecordAnswer> UseAsync(Booking booking, Func<HeldRecords> open, Func<HeldRecords, Task<RecordAnswer>> use) =>
            Task.Factory.StartNew(
                () => use(_open.GetValueOrDefault(booking.Activation) ?? (_open[booking.Activation] = open())),
                CancellationToken.None, TaskCreationOptions.None, _turns).Unwrap();

        public void Release(Booking[] ended) => new Task(() =>
        {
            foreach (var booking in ended)
                if (_open.Remove(booking.Activation, out var records)) records.Dispose();
        }).Start(_turns);
    }
}
