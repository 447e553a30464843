using ActiveActive.Protocol.Ownership;
using static ActiveActive.Tests.Ownership.OwnershipBench;

namespace ActiveActive.Tests.Ownership;

/// <summary>S12, S14, S26: the orders in which a call can meet a handover, scripted step by step.</summary>
public sealed class AdmissionTests
{
    private const long Since = 1_000;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);
    private static readonly GrainId Leaving = GrainId.Create("test", "leaving");
    private static readonly GrainId Other = GrainId.Create("test", "other");
    private static readonly CallFacts Earlier = new(Other, Caller.Silo) { WorkBegan = Since - 1 };
    private static readonly CallFacts Later = new(Other, Caller.Silo) { WorkBegan = Since + 1 };

    private readonly GroupAdmission _group = new(Group, TimeSpan.FromSeconds(2));
    private OwnershipBench _silo = Serving(WithPeer());

    [Fact]
    public void Race_GroupArrivesWhileARelayAsksWhereItIs_TheCallGoesToTheGrain()
    {
        _silo = new(Self, NewArbiter());
        Assert.Equal(RulingKind.ReadArbiter, AtRelay(Later).Kind);

        _silo.Run(TimeSpan.FromSeconds(1));

        var ruling = AtRelay(Later with { Listings = 2 });
        Assert.Equal((RulingKind.Redirect, Self, ActivationFate.Ends), (ruling.Kind, ruling.Location!.Holder, ruling.Fate));
    }

    [Fact]
    public void Race_SuccessorFencesBeforeTheArbiterAnswers_TheCallWaitsAndIsForwarded()
    {
        Assert.Equal(DepartureStep.Done, Look(Depart(active: 0), 0));
        Assert.True(_silo.Ownership.HandOver(Group, B, _silo.Now));
        _silo.Step(TimeSpan.FromMilliseconds(100));
        var commit = _silo.TakeCommit();
        var applied = _silo.Arbiter.Apply(commit.Transaction);

        _silo.Fence();
        Assert.Equal(RulingKind.Wait, AtRelay(Earlier).Kind);

        _silo.Answer(commit, applied);
        Assert.Equal((RulingKind.Forward, B), (AtRelay(Earlier).Kind, AtRelay(Earlier).Location!.Holder!.Site));
    }

    [Fact]
    public void Race_GroupIsHandedOverAfterAReminderWasFoundDue_OnlyTheNextHolderFiresIt()
    {
        var former = _silo.Holder;
        var departure = Depart(active: 0);
        Assert.Equal(DepartureStep.Done, Look(departure, 0));
        Assert.True(_silo.Ownership.HandOver(Group, B, _silo.Now));
        _silo.Run(TimeSpan.FromMilliseconds(200));

        departure.End();

        Assert.False(_group.TryBeginTick(_silo.Ownership, former, _silo.Now));
    }

    [Fact]
    public void Race_LeavingGrainWaitsForOneWhoseLaterCallWaitsForTheGroup_ThatCallIsServed()
    {
        var departure = Depart(active: 1);
        Assert.Equal(RulingKind.Wait, AtRelay(Later).Kind);

        GetStuck(departure);

        Assert.Equal(ActivationFate.Ends, AtRelay(Later).Fate);
        Assert.True(_group.TryActivate(_silo.Ownership, Other, _silo.Now));
        Assert.False(departure.Releases(Other, isQuiet: true));
        Assert.Equal(RulingKind.Serve, AtGrain(Later));
        Assert.True(departure.Releases(Other, isQuiet: true));
    }

    [Fact]
    public void Race_CallMayBelongToWorkThatNobodyDated_IsServedUntilStuckGrainsCanBeTold()
    {
        var departure = Depart(active: 1);
        var undated = Later with { MayBeEarlier = true };
        Assert.Equal(ActivationFate.Ends, AtRelay(undated).Fate);

        Look(departure, 200);

        Assert.Equal(RulingKind.Wait, AtRelay(undated with { Grain = GrainId.Create("test", "third") }).Kind);
    }

    [Fact]
    public void Race_EarlierCallIsSlowToComeBack_ItsGrainIsLetInAndWaitsOnlyAWhile()
    {
        var departure = Depart(active: 1);
        Assert.Equal(ActivationFate.Ends, AtRelay(Earlier).Fate);

        Look(departure, 900);

        Assert.True(_group.TryActivate(_silo.Ownership, Other, _silo.Now));
        Assert.False(departure.Releases(Other, isQuiet: true));
        Look(departure, 400);
        Assert.False(departure.Releases(Other, isQuiet: true));
        Look(departure, 100);
        Assert.True(departure.Releases(Other, isQuiet: true));
    }

    [Fact]
    public void Race_ReentrantGrainWaitsForOneThatCallsItLater_ThatCallIsServed()
    {
        var (departure, back) = (Depart(active: 1), Later with { Grain = Leaving });
        Assert.Equal(RulingKind.Redirect, AtGrain(back, running: 1));

        GetStuck(departure);

        Assert.Equal(RulingKind.ServeAside, AtGrain(back, running: 1));
    }

    [Theory]
    [InlineData(true, 2_100, false)]
    [InlineData(true, 3_100, true)]
    [InlineData(false, 2_100, true)]
    public void Departure_PastItsTimeout_WaitsOnlyForSavesAndOnlyForTheirs(bool isSaving, int milliseconds, bool isCutOff)
    {
        Assert.True(_group.TryActivate(_silo.Ownership, Leaving, _silo.Now));
        var departure = new Departure([_group], Since, _silo.Now, Patience) { SaveTimeout = TimeSpan.FromSeconds(3) };
        Look(departure, 0);

        var step = departure.Look(_silo.Now + TimeSpan.FromMilliseconds(milliseconds), remaining: 1, committed: 0, [], isSaving);

        Assert.Equal(isCutOff ? DepartureStep.CutOff : DepartureStep.GoOn, step);
    }

    [Fact]
    public void Race_StoppingSilosGrainCallsAGroupWithoutGrains_IsServedUntilAllHaveLeft()
    {
        _silo = Serving(NewArbiterWithOwnStoreOnly(groups: 2));
        var second = new GroupId(1);
        var busy = new GroupAdmission(second, Patience);
        Assert.True(busy.TryBeginTick(_silo.Ownership, _silo.Ownership.Holders[second], _silo.Now));
        var departure = new Departure([_group, busy], Since, _silo.Now, Patience);
        Assert.Equal(DepartureStep.GoOn, Look(departure, 100));
        Assert.Equal(ActivationFate.Ends, AtRelay(Earlier).Fate);

        busy.OnEnded();

        Assert.Equal(DepartureStep.Done, Look(departure, 0));
        Assert.Equal(RulingKind.Wait, AtRelay(Earlier).Kind);
        Assert.False(_group.TryActivate(_silo.Ownership, Other, _silo.Now));
    }

    [Fact]
    public void Race_OwnerHandsOverAndStopsBeforeThisSiloHearsOfIt_TheCallIsSentAgain()
    {
        _silo.Ownership.HandOver(Group, B, _silo.Now);
        _silo.Run(TimeSpan.FromMilliseconds(200));
        var unsent = Later with { Unreached = AtRelay(Later).Location!.Epoch };
        Assert.Equal(RulingKind.ReadArbiter, AtRelay(unsent with { Listings = 1 }).Kind);
        Assert.Equal(RulingKind.Refuse, AtRelay(unsent with { Listings = 2 }).Kind);
        Assert.Equal(RulingKind.Keep, AtRelay(unsent with { Caller = Caller.Nobody }).Kind);

        _group.Learn(A, "a-2", _silo.Record.Epoch.Next);

        Assert.Equal((RulingKind.Redirect, ActivationFate.Migrates), (AtRelay(unsent).Kind, AtRelay(unsent).Fate));
    }

    [Fact]
    public void Relay_BesideTheHolder_MigratesOnlyIfNoSiloGetsItsAnswer()
    {
        _silo = new(Self, NewArbiter());
        _group.Learn(A, "a-2", new(1));
        var fromSilo = Later with { IsFromSilo = true };

        Assert.Equal((RulingKind.Redirect, ActivationFate.Withdraws), (AtRelay(fromSilo).Kind, AtRelay(fromSilo).Fate));
        Assert.Equal(ActivationFate.Withdraws, AtRelay(fromSilo with { Caller = Caller.Router }).Fate);
        Assert.Equal(ActivationFate.Migrates, AtRelay(fromSilo with { Caller = Caller.Nobody }).Fate);
        Assert.Equal(ActivationFate.Migrates, AtRelay(new(Other, Caller.Router)).Fate);
    }

    [Fact]
    public void Race_RelayReachesTheSuccessorBeforeTheNewsDoes_IsNeverSentBack()
    {
        _silo = new(Self, NewArbiter());
        _group.Learn(A, "a-2", new(1));
        var migrated = new ActivationFacts(Holder: null, HasMigrated: true);

        Assert.Equal(ActivationFate.Migrates, AtRelay(Later).Fate);
        Assert.Equal(RulingKind.ReadArbiter, _group.Decide(_silo.Ownership, _silo.Now, Later, migrated).Kind);
        Assert.Equal(ActivationFate.Ends, _group.Decide(_silo.Ownership, _silo.Now, Later with { Listings = 2 }, migrated).Fate);
    }

    [Fact]
    public void Call_ThatNobodyAwaits_FollowsItsGrain()
    {
        Depart(active: 1);

        Assert.Equal(RulingKind.Keep, AtGrain(new(Other, Caller.Nobody)));
        Assert.Null(_group.Destination(_silo.Ownership, _silo.Now));
        Assert.Equal(RulingKind.Redirect, AtGrain(Earlier with { IsFromItself = true }));
        Assert.Equal(RulingKind.Serve, AtGrain(Earlier with { IsFromItself = true }, running: 1));
    }

    [Fact]
    public void Call_LeaseHasRunOutUnnoticed_IsRefused()
    {
        _silo.Sleep(_silo.Timings.Duration);

        Assert.Equal(RulingKind.Refuse, AtGrain(Later));
    }

    [Fact]
    public void Departure_GrainsKeepLeaving_GoesOnUntilTheyStop()
    {
        var departure = Depart(active: 100);
        for (var left = 100; left > 1; left--)
        {
            _group.OnEnded();
            Assert.Equal(DepartureStep.GoOn, Look(departure, 1_900));
        }

        Assert.Equal(DepartureStep.CutOff, Look(departure, 2_000));
    }

    [Fact]
    public void Departure_ALongCallKeepsWriting_WaitsThreeTimesAsLong()
    {
        var departure = Depart(active: 1);

        Assert.Equal(12, Enumerable.Range(0, 100).First(look => Look(departure, 500, committed: look) == DepartureStep.CutOff));
    }

    [Fact]
    public void Departure_IsOptional_CutsNothingOff()
    {
        var departure = Depart(active: 1, isOptional: true);

        Assert.Equal([DepartureStep.GoOn, DepartureStep.Stay], [Look(departure, 0), Look(departure, 1_000)]);
        Assert.False(departure.Releases(Leaving, isQuiet: false));
    }

    [Fact]
    public void Departure_OnlyGrainsThatMayStayAreSlow_IsDoneOnceTheResidentsHaveLeft()
    {
        var placed = new GroupAdmission(Group, Patience) { Residents = _group };
        Assert.True(placed.TryActivate(_silo.Ownership, Other, _silo.Now));
        Assert.True(_group.TryBeginTick(_silo.Ownership, _silo.Holder, _silo.Now));
        var departure = new Departure([_group, placed], Since, _silo.Now, Patience) { MayStay = placed };
        departure.OnAskedAll(_silo.Now);
        Assert.Equal(DepartureStep.GoOn, Look(departure, 300));

        _group.OnEnded();

        Assert.Equal(DepartureStep.Done, Look(departure, 0));
    }

    private static Protocol.Arbiter.ArbiterRegister WithPeer()
    {
        var arbiter = NewArbiter();
        PutSession(arbiter, B, "b-1", new("n2", 1, false));
        return arbiter;
    }

    private Departure Depart(int active, bool isOptional = false)
    {
        for (var i = 0; i < active; i++) Assert.True(_group.TryActivate(_silo.Ownership, Leaving, _silo.Now));
        return new([_group], Since, _silo.Now, Patience) { IsOptional = isOptional };
    }

    private void GetStuck(Departure departure)
    {
        Look(departure, 100, waiting: Leaving);
        Assert.False(departure.IsOpen);
        Look(departure, 100, waiting: Leaving);
    }

    private DepartureStep Look(Departure departure, int afterMilliseconds, long committed = 0, params GrainId[] waiting)
    {
        _silo.Sleep(TimeSpan.FromMilliseconds(afterMilliseconds));
        return departure.Look(_silo.Now, _group.Busy, committed, waiting);
    }

    private Ruling AtRelay(CallFacts call) => _group.Decide(_silo.Ownership, _silo.Now, call, new(Holder: null));

    private RulingKind AtGrain(CallFacts call, int running = 0) =>
        _group.Decide(_silo.Ownership, _silo.Now, call, new(_silo.Holder, running, WaitsForOthers: running > 0)).Kind;
}
