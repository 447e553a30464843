using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;

namespace ActiveActive.Tests.Tombstones;

/// <summary>G3: removed data is forgotten once every site has confirmed it, never returns, and leaves no lasting cost.</summary>
public sealed class CollectionTests
{
    private readonly MemorySite _a = new(SiteId.Parse("a"));
    private readonly MemorySite _b = new(SiteId.Parse("b"));

    [Fact]
    public void Collect_EmptiedGrain_IsGoneInBothSitesAndLateEventsDoNotBringItBack()
    {
        Add(_a, "g", "x");
        var late = _a.Read("g");
        Exchange("g");
        Clear(_b, "g");
        Exchange("g");

        Collect("g");

        Assert.Empty(_a.Grains);
        Assert.Empty(_b.Grains);
        Assert.Equal(ChangeOutcome.AlreadyApplied, _b.Merge("g", late));
        Assert.Equal(ChangeOutcome.AlreadyApplied, _a.Merge("g", late));
        Assert.Empty(_a.Grains);
    }

    [Fact]
    public void Collect_GrainMadeAgain_HoldsWhatIsNewAndItsVersionRises()
    {
        Add(_a, "g", "x");
        var late = _a.Read("g");
        Clear(_a, "g");
        var before = _a.Grains["g"].Version;
        Exchange("g");
        Collect("g");

        Add(_a, "g", "y");
        // A delta with both live and retired lives: only the retired ones are dropped.
        _b.Merge("g", late.Merge(_a.Read("g")));

        Assert.Equal(["y"], _b.Read("g").Value.Items);
        Assert.Equal(_a.Read("g").Encode(), _b.Read("g").Encode());
        Assert.InRange(_a.Grains["g"].Version, before + 1, long.MaxValue);
    }

    [Fact]
    public void Bury_WriteOfEitherSiteComesBetween_IsKeptUnderANewLife()
    {
        Add(_a, "g", "x");
        Clear(_a, "g");
        Exchange("g");
        var plan = BuryAtFirstSite("g");
        plan.Answer(_b.Site, [_b.Bury("g")]);

        Add(_a, "g", "of-a");
        Add(_b, "g", "of-b");
        Carry(plan, _b, _a);
        Exchange("g");

        Assert.Equal(["of-a", "of-b"], _a.Read("g").Value.Items);
        Assert.Equal(_a.Read("g").Encode(), _b.Read("g").Encode());
        Assert.Equal(2, _a.Read("g").Context.Lives.Length);
    }

    /// <summary>The second site knows a life that the first began after answering, and is still using.</summary>
    [Fact]
    public void Bury_SiteThatAnsweredWritesAndRemovesAgainBeforeTheOtherAnswers_KeepsWhatItWritesNext()
    {
        Add(_a, "g", "x");
        Clear(_a, "g");
        Exchange("g");
        var plan = BuryAtFirstSite("g");
        Add(_a, "g", "y");
        Clear(_a, "g");
        Exchange("g");
        plan.Answer(_b.Site, [_b.Bury("g")]);
        Add(_a, "g", "kept");

        Confirm(plan);
        Carry(plan, _b, _a);
        Exchange("g");

        Assert.Equal(["kept"], _a.Read("g").Value.Items);
        Assert.Equal(["kept"], _b.Read("g").Value.Items);
    }

    [Fact]
    public void Plan_SiteThatIsSilentOrHoldsSomething_LetsNothingBeForgotten()
    {
        Add(_a, "g", "x");
        Clear(_a, "g");
        Add(_b, "g", "y");
        var silent = new CollectionPlan(_a.Site, ["g"], [_a.Bury("g")], [_b.Site, SiteId.Parse("c")]);
        silent.Answer(_b.Site, [new Burial(BurialOutcome.Buried, LifeSet.Empty, 0)]);
        var held = BuryAtFirstSite("g");
        held.Answer(_b.Site, [_b.Bury("g")]);

        foreach (var plan in new[] { silent, held })
        {
            Assert.Empty(plan.Forgetting);
            Assert.True(plan.Retired.IsEmpty);
            Assert.Equal(["g"], plan.Postponed);
        }
    }

    [Fact]
    public void Plan_GrainThatRemembersRetiredLives_RemindsOfTheOtherSites()
    {
        Add(_a, "g", "x");
        Clear(_a, "g");
        Exchange("g");
        var plan = BuryAtFirstSite("g");
        plan.Answer(_b.Site, [_b.Bury("g")]);
        // Noted here, and then the silo died: the other site was never told.
        _a.Retire(plan.Retired);
        Add(_a, "g", "y");

        var again = BuryAtFirstSite("g");

        Assert.Empty(again.Tombstones);
        Assert.Equal(["g"], again.Forgetting);
        Assert.Equal(plan.Retired.Encode(), again.Retired.Encode());
    }

    [Fact]
    public void Write_ActivationThatOutlivedTheRemoval_DoesNotBringBackWhatItRemembers()
    {
        var old = _a.Activate("g");
        _a.Run("g", new Probe(), old);
        Add(_a, "g", "x");
        var late = _a.Read("g");
        Clear(_a, "g");
        Collect("g");

        // It has read that there was no grain, and that nothing was retired.
        _a.Run("g", new Late(late), old);

        Assert.Empty(_a.Grains);
    }

    [Fact]
    public void Deactivate_WriteWasRefusedOnceBecauseLivesWereRetired_KeepsTheLifeForItsGrain()
    {
        WriteAfterARetirement("g");

        _a.Deactivate("g");
        Add(_a, "next", "kept");
        Clear(_a, "g");
        Exchange("g");
        Collect("g");
        Exchange("next");

        Assert.Equal(["kept"], _a.Read("next").Value.Items);
        Assert.Equal(["kept"], _b.Read("next").Value.Items);
    }

    [Fact]
    public void Bury_WriteWasRefusedOnceBecauseLivesWereRetired_NextWriteBeginsANewLife()
    {
        WriteAfterARetirement("g");
        Clear(_a, "g");
        Exchange("g");
        var plan = BuryAtFirstSite("g");
        plan.Answer(_b.Site, [_b.Bury("g")]);

        Add(_a, "g", "kept");
        Carry(plan, _b, _a);
        Exchange("g");

        Assert.Equal(["kept"], _a.Read("g").Value.Items);
        Assert.Equal(["kept"], _b.Read("g").Value.Items);
    }

    [Theory]
    [InlineData(0, 0, 1)]
    [InlineData(1, 0, 2)]
    [InlineData(0, 1, 2)]
    [InlineData(1, 1, 1)]
    public void AgeFor_TwoSites_OneBeginsAndTheOtherWaitsAsLongAgain(int site, int partition, int times)
    {
        var (own, other) = site == 0 ? (_a.Site, _b.Site) : (_b.Site, _a.Site);

        Assert.Equal(TimeSpan.FromHours(times), CollectionPlan.AgeFor(TimeSpan.FromHours(1), partition, own, [other]));
    }

    /// <summary>O1: endless churn of grains costs no more than the grains that exist.</summary>
    [Fact]
    public void Collect_AMillionAdditionsAndRemovals_LeaveStateContextIndexAndRetiredLivesBounded()
    {
        const int Steps = 1_000_000, Names = 48;
        var random = new Random(20);
        var sites = new[] { _a, _b };
        var (largest, mostLives, mostIntervals, made) = (0, 0, 0, 0);
        for (var step = 0; step < Steps; step++)
        {
            var (site, name) = (sites[random.Next(2)], $"g{random.Next(Names)}");
            if (random.Next(3) > 0) Clear(site, name);
            else Add(site, name, $"w{random.Next(8)}");
            if (random.Next(4) == 0) Exchange(name);
            if (step % 5_000 != 4_999) continue;
            foreach (var grave in _a.Graves.Union(_b.Graves).Order(StringComparer.Ordinal).ToArray())
            {
                Exchange(grave);
                Collect(grave);
                made++;
            }

            Assert.InRange(_a.Grains.Count, 0, Names);
            Assert.InRange(_a.Graves.Count, 0, Names);
            largest = Math.Max(largest, _a.Grains.Values.Select(g => g.State.Length).DefaultIfEmpty().Max());
            mostLives = Math.Max(mostLives, _a.Grains.Keys.Select(g => _a.Read(g).Context.Lives.Length).DefaultIfEmpty().Max());
            mostIntervals = Math.Max(mostIntervals, _a.Retired.Lives.Intervals);
        }

        TestContext.Current.TestOutputHelper?.WriteLine(
            $"{made} collections; largest state {largest} bytes, most lives of one {mostLives}, most intervals {mostIntervals}, "
            + $"version {_a.Retired.Version}");
        Assert.InRange(largest, 1, 400);
        Assert.InRange(mostLives, 1, 8);
        // One interval for each living life that separates two, and one more per site.
        Assert.InRange(mostIntervals, 1, 2 * Names + 2);
        Assert.Equal(_a.Retired.Lives.Encode(), _b.Retired.Lives.Encode());
    }

    private static void Add(MemorySite site, string grain, string word) => site.Write(grain, (words, m) => words.Add(m, word));

    private static void Clear(MemorySite site, string grain) => site.Write(grain, (words, m) => words.Clear(m));

    /// <summary>
    /// Writes an active grain together with the first delta from the other site, after a retirement that its activation missed. The write
    /// is refused and redone.
    /// </summary>
    private void WriteAfterARetirement(string grain)
    {
        Add(_a, grain, "x");
        Add(_a, "collected", "x");
        Clear(_a, "collected");
        Collect("collected");
        Add(_b, grain, "of-b");
        _a.WriteWith(grain, (words, m) => words.Add(m, "y"), _b.Read(grain));
        Assert.Equal(["of-b", "x", "y"], _a.Read(grain).Value.Items);
    }

    private void Exchange(string grain)
    {
        _b.Merge(grain, _a.Read(grain));
        _a.Merge(grain, _b.Read(grain));
    }

    private void Collect(string grain)
    {
        var plan = BuryAtFirstSite(grain);
        if (plan.Tombstones.Count > 0) plan.Answer(_b.Site, [_b.Bury(grain)]);
        Confirm(plan);
        if (plan.Forgetting.Count > 0) Carry(plan, _b, _a);
        foreach (var site in new[] { _a, _b })
            if (!site.Read(grain).Value.IsEmpty || !site.Grains.ContainsKey(grain)) site.Graves.Remove(grain);
    }

    private CollectionPlan BuryAtFirstSite(string grain) => new(_a.Site, [grain], [_a.Bury(grain)], [_b.Site]);

    private void Confirm(CollectionPlan plan)
    {
        foreach (var (site, grains) in plan.Doubtful) plan.Confirm(
            grains, [.. grains.Select(grain => (site == _a.Site ? _a : _b).Bury(grain))]);
    }

    private static void Carry(CollectionPlan plan, params MemorySite[] sites)
    {
        foreach (var site in sites)
        {
            site.Retire(plan.Retired);
            foreach (var grain in plan.Forgetting) site.Forget(grain);
        }
    }

    private sealed class Probe() : MergeChange<AddWinsSet<string, TextCodec>>(Causal<AddWinsSet<string, TextCodec>>.Empty)
    {
        protected internal override void Complete(ChangeOutcome outcome, Exception? error) => Assert.Null(error);
    }

    private sealed class Late(Causal<AddWinsSet<string, TextCodec>> delta) : MergeChange<AddWinsSet<string, TextCodec>>(delta)
    {
        protected internal override void Complete(ChangeOutcome outcome, Exception? error) =>
            Assert.Equal(ChangeOutcome.AlreadyApplied, outcome);
    }
}
