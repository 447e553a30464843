using ActiveActive.Drills.Checkers;
using ActiveActive.Drills.Histories;
using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Simulation.Transactions;

namespace ActiveActive.Simulation.Strong;

/// <summary>
/// One schedule: sites with silos, stores and links, an arbiter, clients, and faults drawn from the seed. After healing, everything
/// must recover. The same options give the same trace.
/// </summary>
public sealed class StrongSimulation
{
    private readonly List<SimulatedSilo> _processes = [];
    private readonly List<RecordedOperation> _history = [];
    private readonly List<SimulatedClient> _clients = [];
    private readonly Dictionary<string, int> _runs = new(StringComparer.Ordinal);
    private readonly SimulatedStore[] _stores;
    private readonly Dictionary<(SiteId, GroupId), (int From, int To, long KnownAt)> _moves = [];

    private StrongSimulation(StrongOptions options)
    {
        Options = options;
        Sites = [.. Enumerable.Range('a', options.Sites).Select(letter => SiteId.Parse($"{(char)letter}"))];
        World = new World(options.Seed, options.Trace) { IsCalm = options.IsCalm };
        Timings = new LeaseTimings
        {
            // A small margin exposes more bugs; it is legal as long as the timings validate.
            Margin = TimeSpan.FromMilliseconds(World.Chance(0.5) ? 50 : 500),
            JoinTimeout = TimeSpan.FromSeconds(3),
            // Faults last up to 14 s, and many of them should outlast the patience.
            StallTolerance = options.KeepsHolds ? new LeaseTimings().StallTolerance : TimeSpan.FromSeconds(options.Seed % 5),
            // No rebalancing when only the site link fails: no group may move then.
            RebalanceAfter = TimeSpan.FromSeconds(options.OnlyTheSiteLinkFails || options.KeepsHolds ? 0 : options.Seed % 2),
        };
        Invariants = new Invariants(this);
        if (options.HasCells)
        {
            Cells = new CellInvariants(this);
            TurnsAt = World.Chance(0.3) ? World.Between(3_000, 25_000) : 0;
            MostGraves = World.Chance(0.4) ? World.Random.Next(3) : int.MaxValue;
        }

        Links = new Links(World);
        Arbiter = new SimulatedArbiter(World, Links, options.Mutant, Invariants) { KeepsHistory = options.ArbiterForgets };
        if (options is { HasCells: true, Stores: > 1 }) throw new ArgumentException("cells are simulated in one store.", nameof(options));
        _stores =
        [
            .. from site in Sites
               from number in Enumerable.Range(0, options.Stores)
               select new SimulatedStore(World, site, number, options.Groups, options.Mutant, Invariants, Cells),
        ];
    }

    internal StrongOptions Options { get; }

    internal World World { get; }

    internal LeaseTimings Timings { get; }

    /// <summary>Small ones in two of three schedules, so that one burst takes several requests and a joiner falls behind.</summary>
    internal AppendLimits Limits => (Options.Seed % 3) switch
    {
        0 => new(1, 1, 3, 40),
        1 => new(3, 64, 8, 200),
        _ => AppendLimits.Default,
    };

    /// <summary>The same for both sites, except under the mutant that shortens one site's wait.</summary>
    internal LeaseTimings TimingsOf(SiteId site) => Options.Mutant == Mutant.ImpatientChallenger && site == Sites[1]
        ? new LeaseTimings
        {
            Duration = TimeSpan.FromSeconds(2),
            Margin = TimeSpan.FromMilliseconds(50),
            RenewEvery = TimeSpan.FromMilliseconds(400),
            ArbiterTimeout = TimeSpan.FromMilliseconds(400),
            ArbiterElection = TimeSpan.FromMilliseconds(400),
        }
        : Timings;

    internal IReadOnlyList<SiteId> Sites { get; }

    internal Links Links { get; }

    internal SimulatedArbiter Arbiter { get; }

    internal Invariants Invariants { get; }

    internal GuestInvariants Guests => field ??= new(this);

    /// <summary>Null unless the schedule has cells.</summary>
    internal CellInvariants? Cells { get; }

    /// <summary>When silos begin to write format 2.</summary>
    internal long TurnsAt { get; }

    internal int MostGraves { get; }

    /// <summary>A forced takeover does not wait for the old holder's lease.</summary>
    internal long LeasesOverlapUntil { get; private set; }

    internal IReadOnlyList<SimulatedSilo> Processes => _processes;

    internal bool IsHealing { get; private set; }

    /// <summary>Runs one schedule.</summary>
    public static ScheduleResult Run(StrongOptions options)
    {
        var simulation = new StrongSimulation(options);
        string? violation = null;
        var undecided = 0;
        var outside = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(new SimulatedTime(simulation.World).Context);
        try
        {
            simulation.Play();
            undecided = simulation.Judge();
        }
        catch (InvariantBrokenException broken)
        {
            violation = $"{simulation.World.Now / 1_000_000.0:f6} s: {broken.Message}";
        }
        catch (InvalidOperationException bug)
        {
            violation = $"{simulation.World.Now / 1_000_000.0:f6} s: a machine gave up: {bug.Message}";
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(outside);
        }

        return new(
            options.Seed, violation, undecided, simulation.World.Events, simulation._history.Count, simulation.Invariants.Acknowledged,
            simulation.Invariants.Holds,
            simulation.Invariants.SetChanges, simulation.World.Digest, simulation.World.Trace)
        {
            CellEvents = simulation.Cells?.Counts ?? [],
            Carried = simulation.Guests.Carried,
        };
    }

    internal SimulatedStore Store(SiteId site, int number = 0) => _stores[((site.Value[0] - 'a') * Options.Stores) + number];

    internal SimulatedStore Store(InSyncMember member) => Store(member.Site, StoreNumbers.Of(member.StoreIncarnation));

    /// <summary>Where some silo of a site believes that a group belongs. For a while after a move, they differ.</summary>
    internal int NumberOf(SiteId site, GroupId group) => !_moves.TryGetValue((site, group), out var move) ? group.Value % Options.Stores
        : World.Now < move.KnownAt && World.Chance(0.5) ? move.From : move.To;

    /// <summary>Finds the store for a request, as a silo of its site does.</summary>
    internal void Deliver(SiteId from, SiteId site, GroupId group, StoreRequest request, GroupState? copied, Action<LogReply> answer)
    {
        var number = request.StoreIncarnation is "" ? NumberOf(site, group) : StoreNumbers.Of(request.StoreIncarnation);
        if (from != site && request.Kind == StoreRequestKind.Append && number != NumberOf(site, group))
            answer(new(LogStatus.OtherIncarnation, "", 0, default, 0, Log: null));
        else Store(site, number).Take(group, request, copied, answer);
    }

    internal void Move(SiteId site, GroupId group, int to)
    {
        World.Note("moves", group.Value, () => $"{group} to store {to} of {site}");
        _moves[(site, group)] = (NumberOf(site, group), to, World.Now + World.Between(0, 3_000));
    }

    /// <summary>A process a client might call: usually the one on record, sometimes any, also one that should be gone.</summary>
    internal SimulatedSilo? Route(GroupId group)
    {
        var alive = _processes.Where(p => p.IsAlive).ToArray();
        if (alive.Length == 0) return null;
        var holder = Invariants.Record(group).Holder;
        var recorded = alive.FirstOrDefault(p => p.Ownership.Self == holder);
        return recorded is null || World.Chance(0.25) ? World.Pick(alive) : recorded;
    }

    internal void AddSilo(SiteId site)
    {
        var name = $"{site}{1 + _processes.Count(other => other.Site == site)}";
        _runs.Add(name, 0);
        _processes.Add(new SimulatedSilo(this, site, name, 0));
    }

    /// <summary>Starts the next run of a silo, after a moment.</summary>
    internal void Restart(SimulatedSilo process)
    {
        var run = ++_runs[process.Name];
        World.At(World.Between(50, 2_000), () =>
        {
            if (_runs[process.Name] == run) _processes.Add(new SimulatedSilo(this, process.Site, process.Name, run));
            _processes.RemoveAll(p => !p.IsAlive);
        });
    }

    /// <summary>Another site. It draws only if there is a choice, so that the seeds of two sites keep their schedules.</summary>
    internal SiteId OtherThan(SiteId site) => Sites.Where(other => other != site).ToArray() is var others && others is [var only]
        ? only : World.Pick(others);

    /// <summary>An operator removes a site or registers it again, without the checks that the command makes first.</summary>
    internal void SetRemoved(SiteId site, bool isRemoved)
    {
        var mark = Arbiter.Register.Read(OwnershipKeys.Removal(site));
        if (mark.Exists == isRemoved) return;
        World.Note(isRemoved ? "removed" : "registered", 0, () => site.Value);
        var removal = OwnershipRecords.Encode(new SiteRemoval("operator", "a drill", default));
        Arbiter.Apply(isRemoved
            ? ArbiterTransaction.Empty.Put(mark.Key, mark.Revision, removal)
            : ArbiterTransaction.Empty.Delete(mark.Key, mark.Revision));
    }

    /// <summary>An operator gives a group to one store, whatever that has.</summary>
    internal void Force(GroupId group, SiteId site)
    {
        var (record, history) = (Invariants.Record(group), Cells!.History(group));
        if (!CanForce(group, site)) return;
        World.Note("forced", group.Value, () => $"{group} to {site}");
        Arbiter.Apply(OwnershipOperations.ForceTakeOver(
            group, Arbiter.Register.Read(OwnershipKeys.Group(group)), HolderSession(group), record.Epoch, Store(site).Member,
            "operator", "a drill", DateTimeOffset.UnixEpoch));
        (history.ForcedAt, history.Acknowledged) = (Invariants.Record(group).Epoch, CellWrite.Root);
        LeasesOverlapUntil = World.Now + (long)Timings.ChallengerSpan.TotalMicroseconds;
        Cells.Count(CellEvent.ForcedTakeOver);
    }

    private bool CanForce(GroupId group, SiteId site) =>
        HolderSession(group) is not { } session || OwnershipRecords.DecodeSession(session.Value.Span).NoticesFenceAt(site);

    private ArbiterEntry? HolderSession(GroupId group) =>
        Invariants.Record(group).Holder is { } holder ? Arbiter.Register.Read(OwnershipKeys.Session(holder.Site, holder.Silo)) : null;

    private void Play()
    {
        Arbiter.Apply(Enumerable.Range(0, Options.Groups).Aggregate(ArbiterTransaction.Empty, (creation, group) => OwnershipOperations.Add(
            creation, new(group), Sites.Select(site => Store(site, NumberOf(site, new(group))).Member), Sites[group % Sites.Count])));
        if (Options.TakeOversByHand) SayTakeOvers(isAutomatic: false);
        foreach (var site in Sites)
            for (var i = 1; i <= Options.SilosPerSite; i++) AddSilo(site);

        for (var i = 0; i < Options.Clients && Cells is null; i++) _clients.Add(new SimulatedClient(this, $"c{i}", _history));
        new FaultPlan(this).Begin();
        World.RunUntil((long)Options.Faults.TotalMicroseconds, Invariants.Check);
        Heal();
        World.RunUntil((long)(Options.Faults + Options.Healing).TotalMicroseconds, Invariants.Check);
        foreach (var client in _clients) client.Stop();
    }

    private void Heal()
    {
        IsHealing = true;
        World.Note("healed");
        World.IsCalm = true;
        Links.Heal();
        Arbiter.IsDown = false;
        Arbiter.IsFull = false;
        if (Options.TakeOversByHand) SayTakeOvers(isAutomatic: true);
        foreach (var site in Sites) SetRemoved(site, false);
        foreach (var store in _stores) (store.IsDown, store.Slowness) = (false, 0);
        foreach (var process in _processes.ToArray()) process.Wake();
        foreach (var group in Enumerable.Range(0, Cells is null ? 0 : Options.Groups).Select(i => new GroupId(i)))
            if (!Invariants.Record(group).InSync.Any(m => Store(m).Member == m))
                Force(group, World.Pick(Sites.Where(site => CanForce(group, site)).ToArray()));
    }

    private void SayTakeOvers(bool isAutomatic)
    {
        var before = Arbiter.Register.Read(OwnershipKeys.TakeOvers);
        Arbiter.Apply(ArbiterTransaction.Empty.Put(
            before.Key, before.Revision, OwnershipRecords.Encode(new TakeOverRule(isAutomatic, [], isAutomatic ? 2 : 1, "operator"))));
    }

    /// <summary>I6, I7 and I9, at the end.</summary>
    private int Judge()
    {
        if (Options.ArbiterForgets) return 0;
        var undecided = 0;
        for (var i = 0; i < Options.Groups; i++)
        {
            var group = new GroupId(i);
            var history = _history.Where(o => o.Key == group.ToString()).ToArray();
            var report = i % 2 == 1
                ? LinearizabilityChecker.Check(history, new CounterModel(), 200_000)
                : LinearizabilityChecker.Check(history, new RegisterModel(), 200_000);
            if (report.Verdict == LinearizabilityVerdict.NotLinearizable) throw new InvariantBrokenException($"I6 {report.Explanation}");
            if (report.Verdict == LinearizabilityVerdict.Undecided) undecided++;
            JudgeRecovery(group, history);
        }

        return undecided;
    }

    private void JudgeRecovery(GroupId group, IReadOnlyList<RecordedOperation> history)
    {
        var record = Invariants.Record(group);
        // Every in-sync store has lost data, so the group stays down until an operator decides. Nothing else may keep it down.
        if (!record.InSync.Any(m => Store(m).Member == m)) return;
        if (!_processes.Any(p => p.Serves(group)))
            throw new InvariantBrokenException($"I9 {group}: nobody serves it {Options.Healing} after healing; recorded {record}");
        if (record.InSync.Count != Sites.Count)
            throw new InvariantBrokenException($"I9 {group}: the set is not whole {Options.Healing} after healing; recorded {record}");
        var late = history.Where(o => o.Kind != OperationKind.Read && o.InvokedAt > World.Now - 10_000_000).ToArray();
        if (late.Length >= 3 && late.All(o => o.Outcome != RecordedOutcome.Applied))
            throw new InvariantBrokenException($"I9 {group}: none of the last {late.Length} writes was acknowledged");
        foreach (var each in _stores) Cells?.CheckContent(each, group);
        if (group.Value % 2 == 0 || Cells is not null) return;
        var holder = _processes.First(p => p.Serves(group)).Ownership.Holders[group];
        var store = Store(record.InSync[0]);
        var state = store.State(group).Copy();
        foreach (var entry in store.Log(group).Entries.Where(e => e.Sequence <= holder.Committed)) state.Apply(entry);
        var broken = CounterBounds.Check(history, new Dictionary<string, long> { [group.ToString()] = state.Value ?? 0 });
        if (broken.Count > 0) throw new InvariantBrokenException($"I7 {broken[0]}");
    }
}
