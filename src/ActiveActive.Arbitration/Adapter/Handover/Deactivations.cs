using ActiveActive.Protocol.Ownership;
using Orleans.Runtime;

namespace ActiveActive.Arbitration;

/// <summary>Carries out one <see cref="Departure"/>: deactivates the grains of its groups, a limited number at a time.</summary>
internal sealed class Deactivations
{
    /// <summary>In a whole silo: as many as Orleans deactivates at once when it stops.</summary>
    public static readonly int AtOnce = 512 * Environment.ProcessorCount;

    public static readonly DeactivationReason Stopping = new(DeactivationReasonCode.ShuttingDown, "this silo is stopping");

    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(5);

    private readonly IOwnership _engine;
    private readonly IReadOnlyList<GroupActivations> _groups;
    private readonly Departure _departure;
    private readonly HashSet<StrongActivation> _remaining;
    private readonly HashSet<StrongActivation> _begun = [];
    private Queue<StrongActivation> _next;
    private bool _isStopped;

    /// <summary>Begins the departure.</summary>
    /// <param name="engine">The silo's.</param>
    /// <param name="groups">The grains that leave.</param>
    /// <param name="begin">Makes it for their admissions.</param>
    public Deactivations(IOwnership engine, IReadOnlyList<GroupActivations> groups, Func<GroupAdmission[], SiloView, Departure> begin)
    {
        (_engine, _groups) = (engine, groups);
        (_departure, _next) = engine.Change(silo =>
        {
            var begun = (begin([.. groups.Select(group => group.Admission)], silo), new Queue<StrongActivation>(Active));
            foreach (var group in groups) group.Sublease.Follow(silo);
            return begun;
        });
        _remaining = [.. _next];
    }

    /// <summary>The grains that could not save: they were cut off, or their hold ended first.</summary>
    public List<GrainId> Unsaved { get; } = [];

    /// <summary>Asked between steps: whether to end, so that the groups stay for now.</summary>
    public Func<Departure, bool>? Yields { private get; init; }

    /// <summary>Called once, between steps, if <see cref="Departure.IsHeldUp"/> becomes true.</summary>
    public Action? OnHeldUp { private get; set; }

    /// <summary>Cancels the token of the grains that are still deactivating when it has ended.</summary>
    public CancellationToken Late { private get; init; }

    /// <summary>A grain that has not left; null if all have. Read it before <see cref="End"/>.</summary>
    public GrainId? Obstacle => _engine.Read(_ => Left.Cast<GrainId?>().FirstOrDefault());

    private IEnumerable<GrainId> Left =>
        Awaited.Select(one => one.Context.GrainId).Concat(_departure.Recalled.SelectMany(roster => roster.GrainsOfGuests));

    private IEnumerable<StrongActivation> Awaited => _groups.Where(group => !MayStay(group)).SelectMany(group => group.Active);

    private IEnumerable<StrongActivation> Active => _groups.SelectMany(group => group.Active);

    /// <param name="reason">What the grains are told.</param>
    /// <param name="atOnce">Its present share of <see cref="AtOnce"/>.</param>
    /// <param name="stop">Cuts it off.</param>
    /// <returns>False if the groups stay.</returns>
    public async Task<bool> RunAsync(DeactivationReason reason, Func<int> atOnce, CancellationToken stop)
    {
        // Not disposed of: grains that are still deactivating have its token.
        var late = CancellationTokenSource.CreateLinkedTokenSource(Late);
        DepartureStep step;
        while ((step = _engine.Change(Look)) == DepartureStep.GoOn && !stop.IsCancellationRequested)
        {
            // A grain that has yet to end its calls keeps no other waiting.
            for (var room = atOnce() - _begun.Count(one => !one.StaysOn); room > 0 && _next.TryDequeue(out var next); room--)
                _begun.Add(next);
            foreach (var activation in _begun) activation.AskToLeave(reason, _engine.Pacer, MayStay(activation.Group) ? Late : late.Token);
            await Task.Delay(LookEvery * (1 + (_begun.Count / 500)), _engine.Clock, CancellationToken.None).ConfigureAwait(false);
        }

        if (step == DepartureStep.Stay) return false;

        // The end of their hold deactivates them.
        _isStopped = step == DepartureStep.GoOn;
        Unsaved.AddRange(_engine.Read(_ => Left.ToArray()));
        if (step != DepartureStep.Done) late.CancelAsync().Ignore();
        return true;
    }

    /// <summary>Lets no later departure wait for the grains that were cut off, or count them again.</summary>
    public void Abandon() => _engine.Change(_ =>
    {
        foreach (var activation in Awaited.ToArray()) activation.Group.Remove(activation);
    });

    /// <summary>Ends the departure. If a group has stayed, its relays make way for the grains again.</summary>
    public void End() => _engine.Step(silo =>
    {
        _departure.End();
        foreach (var group in _groups)
        {
            group.Wake();
            if (_departure.IsOfGuest || silo.Held.ContainsKey(group.Id)) _engine.Locator.TellArrival(group.Id, silo);
        }
    });

    private static bool HasLostItsLease(StrongActivation activation) => activation.Lease is { WasLost: true };

    /// <summary>No grain outlives a hold that was lost.</summary>
    private bool MayStay(GroupActivations group) => group.Admission == _departure.MayStay && !_isStopped;

    /// <summary>A group's log also has the writes of its guests. But those that may stay are not waited for, whatever they write.</summary>
    private long CountWrites(SiloView silo) => _groups.Where(group => !MayStay(group)).Sum(group =>
        group.Writes + (_departure.MayStay is null ? silo.Held.GetValueOrDefault(group.Id)?.Holder.Committed ?? 0 : 0));

    private DepartureStep Look(SiloView silo)
    {
        _begun.RemoveWhere(HasGone);
        if (_next.Count == 0) _departure.OnAskedAll(silo.Now);

        // Those that were activated again come last: more of the others may call them.
        if (_next.Count == 0) _next = new(Active.Where(activation => !_begun.Contains(activation)));

        var waiting = _begun.Where(activation => activation.WaitsForOthers).Select(activation => activation.Context.GrainId);
        if (_departure.IsOfGuest && _groups[0].Sublease.Machine is var sublease)
        {
            sublease.Waiting = [];
            if (sublease.Recall is not { } recall || recall.RecalledSince != _departure.Since || silo.Now >= sublease.KeptUntil)
                return DepartureStep.Stay;
            waiting = (sublease.Waiting = [.. waiting]).Concat(recall.Waiting);
        }

        var before = _departure.Version;
        var isSaving = _begun.Any(activation => activation.IsSaving && !MayStay(activation.Group));
        var step = _departure.Look(silo.Now, _remaining.Count, CountWrites(silo), waiting, isSaving);
        if (step == DepartureStep.Done) Unsaved.AddRange(_remaining.Where(HasLostItsLease).Select(one => one.Context.GrainId));
        if (_departure.Version != before)
            foreach (var group in _groups) group.Wake();
        if (_departure.IsHeldUp)
        {
            OnHeldUp?.Invoke();
            OnHeldUp = null;
        }

        return step == DepartureStep.GoOn && Yields?.Invoke(_departure) == true ? DepartureStep.Stay : step;
    }

    private bool HasGone(StrongActivation activation)
    {
        if (!activation.IsGone) return false;
        if (HasLostItsLease(activation)) Unsaved.Add(activation.Context.GrainId);
        _remaining.Remove(activation);
        return true;
    }
}
