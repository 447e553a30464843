using ActiveActive.Crdts;
using ActiveActive.Replication;

namespace ActiveActive.Tests.Merging.Judge;

/// <summary>Runs one history through the product and the model, and compares them after every step.</summary>
internal sealed class Trial
{
    private static readonly SiteId[] Names = [SiteId.Parse("a"), SiteId.Parse("b"), SiteId.Parse("c")];

    private readonly IReadOnlyList<Release> _releases;
    private readonly History _history;
    private readonly Mistake _mistake;
    private readonly Site[] _sites;
    private readonly List<Write> _log = [];
    private readonly List<Causal<MergedValue>> _deltas = [];
    private readonly Dictionary<ulong, Received> _models = [];
    private readonly Dictionary<ulong, byte[]> _bytes = [];
    private readonly OrderRules _order;
    private readonly LedgerRules _ledger;

    public Trial(IReadOnlyList<Release> releases, History history, Mistake mistake)
    {
        (_releases, _history, _mistake) = (releases, history, mistake);
        (_order, _ledger) = (new(Open, mistake), new(Open));
        _sites = [.. Enumerable.Range(0, history.Sites).Select(i => new Site(i, releases[0]))];
        try
        {
            foreach (var problem in releases.SelectMany(r => r.Problems)) Require(false, "class refused", problem);
            foreach (var step in history.Steps) Take(step, _sites[step.Site]);
            Finish();
        }
        catch (DisagreementException disagreement)
        {
            Failure = disagreement;
        }
        catch (Exception other)
        {
            Failure = new(other.GetType().Name, other.ToString());
        }
    }

    public DisagreementException? Failure { get; }

    public OpenResults Open { get; } = new();

    public List<string> Trace { get; } = [];

    public int Discarded => _ledger.Discarded;

    private static void Require(bool holds, string kind, string message)
    {
        if (!holds) throw new DisagreementException(kind, message);
    }

    private Received Model(ulong bits) => _models.TryGetValue(bits, out var known) ? known : _models[bits] = new(_log, bits, _mistake);

    private void Take(Step step, Site site)
    {
        var random = new Random(step.Seed);
        if (step.Deed is Deed.Change or Deed.Clear or Deed.Spoil && site.Bits == 0) Import(site, random);
        switch (step.Deed)
        {
            case Deed.Change:
                Change(site, random);
                break;
            case Deed.FirstFormat:
                WriteInFirstFormat(site, random);
                break;
            case Deed.Spoil:
                Spoil(site, random);
                break;
            case Deed.Clear when MergedClass.IsThere(site.State.Value):
                var write = Begin(site, random);
                Trace.Add($"{site} clears (write {write.Index})");
                new Difference(write, Open, _mistake).Clear();
                Commit(site, write, Mutate(site, write, MergedClass.Clear), site.Release.Shape.New());
                break;
            case Deed.Reload or Deed.Release:
                if (step.Deed == Deed.Release) site.Release = _releases[step.Other];
                site.State = Causal<MergedValue>.Decode(site.State.Encode());
                Trace.Add(step.Deed == Deed.Release ? $"{site} runs release {step.Other}" : $"{site} reloads");
                Check(site);
                break;
            case Deed.State:
                Deliver(site, _sites[step.Other]);
                break;
            case Deed.Deltas:
                foreach (var next in _log.Where(w => (w.Bit & _sites[step.Other].Bits & ~site.Bits) != 0).Take(random.Next(1, 9)).ToList())
                    Deliver(site, _deltas[next.Index], next.Bit, $"write {next.Index}");
                break;
        }
    }

    // Clocks differ, so the later write is not always the one that was made later. No two have the same time.
    private Write Begin(Site site, Random random)
    {
        var seen = _log.Where(w => (w.Bit & site.Bits) != 0).Select(w => w.Time / 4).DefaultIfEmpty().Max();
        var write = new Write(_log.Count, site.Index, ((seen + (ulong)random.Next(1, 5)) * 4) + (ulong)site.Index, site.Bits);
        var model = Model(site.Bits);
        write.Forgotten.AddRange(model.Left.Where(e => e.Write.Site == site.Index && !model.Shows(e.Path)));
        return write;
    }

    private static Mutation<MergedValue> Mutate(Site site, Write write, Func<MergedValue, MutationContext, MergedValue> change) =>
        site.State.Mutate(new GrainLife(Names[site.Index], "i1", 1), change, new HlcTimestamp(write.Time, 0));

    private void Import(Site site, Random random)
    {
        if (_history.Former is not { } seed) return;
        var (write, release) = (Begin(site, random), site.Release);
        var former = release.Shape.Complete(new RandomEdits(new Random(seed)).Fresh(_releases[0].Shape));
        // The second site has no old data, or shares the first one's database.
        var isShared = seed % 2 == 0;
        Trace.Add($"{site} imports {former} from {(isShared ? "a and b" : "a")} (write {write.Index}, time {write.Time})");
        var first = Mutate(site, write, (now, m) => release.Import(now, Names[0], former, m));
        site.State = first.State;
        var second = Mutate(site, write, (now, m) => release.Import(now, Names[1], isShared ? former : null, m));
        new Difference(write, Open, _mistake).Import(release.Shape, former);
        Record(first.Findings);
        Record(second.Findings);
        Commit(site, write, new(second.State, first.Delta.Merge(second.Delta)), former);
    }

    private void WriteInFirstFormat(Site site, Random random)
    {
        var (write, release, edits) = (Begin(site, random), site.Release, new RandomEdits(random));
        for (var count = random.Next(1, 6); count > 0; count--)
            site.State = Mutate(site, write, (now, m) => release.ChangeInFirstFormat(now, n => edits.Edit(release.Shape, n), m)).State;
        if (!MergedClass.IsThere(site.State.Value))
        {
            site.State = Causal<MergedValue>.Empty;
            return;
        }

        var left = release.Read(site.State.Value);
        Trace.Add($"{site} has written {left} in format 1 (write {write.Index})");
        new Difference(write, Open, _mistake).Inherit(release.Shape, left);
        Commit(site, write, new(site.State, site.State), left);
        foreach (var other in _sites) Deliver(other, site);
    }

    private void Change(Site site, Random random)
    {
        var (write, shape, seed) = (Begin(site, random), site.Release.Shape, random.Next());
        var (before, after) = (new Node(), new Node());
        var mutation = Mutate(site, write, (now, m) => site.Release.Change(now, read =>
        {
            var chance = new Random(seed);
            var edits = new RandomEdits(chance, _history.Habit);
            (before, after) = (read, read.Copy(sameObjects: true));
            for (var count = chance.Next(4) == 0 ? 3 : 1; count > 0; count--) after = edits.Edit(shape, after);
            Trace.Add($"{site} writes {Show(after, before)} (write {write.Index}, time {write.Time})");
            return after;
        }, m));
        if (before.ToString() == after.ToString())
        {
            Require(mutation.Delta.IsEmpty, "needless write", "nothing changed, but there is a delta");
            return;
        }

        Compare(site, before);
        new Difference(write, Open, _mistake).Change(shape, before, after);
        Commit(site, write, mutation, after);
    }

    // A star marks a new object in the place of an old one: in lists and arrays that makes a difference.
    private static string Show(Node after, Node? before) => after.Parts is null ? after.Value
        : $"{(after.Source is null && before?.Parts is not null ? "*" : "")}({string.Join(' ', after.Parts.Select((part, i) =>
            (part.Name.Length > 0 ? $"{part.Name}:" : "") + Show(part, before?.Parts?.ElementAtOrDefault(i))))})";

    private void Spoil(Site site, Random random)
    {
        var isSpoiled = false;
        try
        {
            Mutate(site, Begin(site, random), (now, m) => site.Release.Change(now, read =>
            {
                isSpoiled = new RandomEdits(random).Spoil(site.Release.Shape, read);
                if (isSpoiled) Trace.Add($"{site} tries to write {read}");
                return read;
            }, m));
        }
        catch (StateNotKeptException) when (isSpoiled)
        {
            return;
        }

        Require(!isSpoiled, "not refused", "a key that is null or already there was accepted");
    }

    private void Commit(Site site, Write write, Mutation<MergedValue> mutation, Node written)
    {
        if (Record(mutation.Findings) is { Length: > 0 } found) Trace[^1] += found;
        _log.Add(write);
        _deltas.Add(mutation.Delta);
        (site.State, site.Bits) = (mutation.State, site.Bits | write.Bit);
        Open.Examine(_log, Model((write.Bit << 1) - 1));
        var read = site.Release.Read(site.State.Value);
        if (_mistake == Mistake.OrderIsNotStored && site.Release.Shape.Members is [{ Shape.Form: Form.Dictionary }, ..])
            read.Parts![0].Parts?.Sort((x, y) => string.CompareOrdinal(x.Name, y.Name));
        Require(read.ToString() == written.ToString(), "own write", $"{site} reads {read} after it wrote {written}");
        Check(site, write);
    }

    private void Deliver(Site site, Site from) => Deliver(site, from.State, from.Bits, $"the state of {from}");

    private void Deliver(Site site, Causal<MergedValue> what, ulong bits, string name)
    {
        var (before, had, arrived, findings) = (site.State, site.Bits, Causal<MergedValue>.Decode(what.Encode()), new MergeFindings());
        (site.State, site.Bits) = (before.Merge(arrived), had | bits);
        site.State.Compare(before, arrived, findings);
        var found = Record(findings);
        if (site.Bits != had || found.Length > 0)
        {
            Trace.Add($"{site} gets {name}{found}, reads {site.Release.Read(site.State.Value)}");
            _ledger.Delivered(site.Index, Model(had), Model(site.Bits));
        }

        Check(site);
    }

    private string Record(MergeFindings? findings)
    {
        var lossy = findings?.Conflicts.Where(c => !c.LosesNothing).Select(c => c.Keys).ToList() ?? [];
        if (_mistake != Mistake.LedgerIsEmpty) _ledger.Found.AddRange(lossy);
        return string.Concat(lossy.Select(keys => $", finds '/{string.Join('/', keys)}'"));
    }

    private void Compare(Site site, Node read)
    {
        if (new Content(Model(site.Bits), Open).Differs(site.Release.Shape, read) is { } difference)
            throw new DisagreementException("content", $"in {site}, {difference}");
    }

    private void Check(Site site, Write? write = null)
    {
        var (read, bytes) = (site.Release.Read(site.State.Value), site.State.Encode());
        Compare(site, read);
        var isThere = MergedClass.IsThere(site.State.Value);
        Require(Open.Covers("") || isThere == Model(site.Bits).Has("", Act.Make), "existence", $"in {site}, IsThere is {isThere}");
        _order.Observe(Model(site.Bits), "", site.Release.Shape, read, write);
        _bytes.TryAdd(site.Bits, bytes);
        Require(bytes.SequenceEqual(_bytes[site.Bits]), "bytes", $"{site} has other bytes than a site with the same writes had");
    }

    private void Finish()
    {
        // Each site hears each other's state as it was at the end of the cut.
        foreach (var (state, bits, name) in _sites.Select(s => (s.State, s.Bits, $"the state of {s}")).ToList())
            foreach (var site in _sites)
                Deliver(site, state, bits, name);
        foreach (var release in _releases.Where(r => r != _sites[0].Release).ToList())
        {
            _sites[0].Release = release;
            Trace.Add($"{_sites[0]} reads as release {_releases.ToList().IndexOf(release)}");
            Check(_sites[0]);
        }

        _ledger.Check(_log);
        Causal<MergedValue>[] shuffled = [.. _deltas, .. _deltas.Where((_, i) => i % 3 == 0)];
        new Random(_log.Count).Shuffle(shuffled);
        var merged = Causal<MergedValue>.Empty;
        foreach (var delta in shuffled) merged = merged.Merge(delta);
        Require(merged.Encode().SequenceEqual(_sites[0].State.Encode()), "shuffled", "deltas in another order give other bytes");
    }

    private sealed class Site(int index, Release release)
    {
        public int Index => index;

        public Release Release { get; set; } = release;

        public Causal<MergedValue> State { get; set; } = Causal<MergedValue>.Empty;

        /// <summary>The writes it has.</summary>
        public ulong Bits { get; set; }

        public override string ToString() => $"{Names[index]}";
    }
}

internal sealed class DisagreementException(string kind, string message) : Exception(message)
{
    public string Kind => kind;
}
