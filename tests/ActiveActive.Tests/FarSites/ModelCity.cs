using System.Text;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Tests.FarSites;

/// <summary>A city as a follower sees it, which remembers what every cut that it has named contains. Thread-safe.</summary>
internal sealed class ModelCity(int groups, Random random) : ICityFeed
{
    private readonly Lock _gate = new();
    private readonly Group[] _groups = [.. Enumerable.Range(0, groups).Select(group => new Group(new(group), 1, []))];
    private int _writes;

    /// <summary>The states of each cut, by its <see cref="NameOf"/>.</summary>
    public Dictionary<string, string> Cuts { get; } = [];

    /// <summary>How often a request fails, 0 to 1.</summary>
    public double Failures { get; set; }

    /// <summary>Whether it goes on writing while it is asked.</summary>
    public bool IsBusy { get; set; } = true;

    public string States => Describe(_groups.Select(group => group.Log.Select(entry => CommitBody.Decode(entry.Body))
        .Select(body => (body.Cell, body.State))));

    public static string NameOf(IEnumerable<(long Place, string Term)> ends) => string.Join(' ', ends);

    /// <param name="groups">Each group's changes in order; an empty state deletes.</param>
    public static string Describe(IEnumerable<IEnumerable<(string Cell, ReadOnlyMemory<byte> State)>> groups) => string.Join(
        " | ", groups.Select(changes => string.Join(' ', changes.GroupBy(change => change.Cell).Select(same => same.Last())
            .Where(last => !last.State.IsEmpty).Select(last => $"{last.Cell}={Encoding.UTF8.GetString(last.State.Span)}").Order())));

    /// <summary>Writes, deletes, trims, forgets deletions, and now and then loses the end of a log to a forced takeover.</summary>
    public void Work(int steps)
    {
        for (; steps > 0; steps--)
        {
            var group = _groups[random.Next(groups)];
            switch (random.Next(100))
            {
                case < 60:
                    group.Write($"cell{random.Next(40)}", $"{++_writes}");
                    break;
                case < 85:
                    group.Write($"cell{random.Next(40)}", "");
                    break;
                case < 95:
                    group.Trim(forgetsGraves: random.Next(3) == 0);
                    break;
                case < 96:
                    _groups[group.Id.Value] = new(group.Id, group.Epoch.Value + 1, [.. group.Log.SkipLast(random.Next(5))]);
                    break;
            }
        }
    }

    public Task<FeedAnswer> AskAsync(FeedRequest request)
    {
        lock (_gate)
        {
            if (IsBusy) Work(random.Next(3));
            if (random.NextDouble() < Failures) throw new OwnerUnreachableException("injected");
            // Through the codec, as on the link.
            return Task.FromResult(
                StoreCodec.DecodeFed(StoreCodec.EncodeFed(Answer(StoreCodec.DecodeFeed(StoreCodec.EncodeFeed(request))))));
        }
    }

    private FeedAnswer Answer(FeedRequest request)
    {
        if (request.Kind == FeedKind.Changes) return new([], _groups[request.Wants[0].Group.Value].Read(request.Wants[0].After));
        var wants = request.Wants;
        if (request.Kind == FeedKind.Cut)
        {
            Cuts[NameOf(_groups.Select(group => ((long)group.Log.Count, group.TermAt(group.Log.Count))))] = States;
            wants = [.. wants.Zip(_groups, (want, group) => want with { UpTo = group.Log.Count, Epoch = group.Epoch })];
        }

        return new([.. from want in wants
                       let held = _groups[want.Group.Value]
                       where held.Epoch == want.Epoch
                       let hasGap = want.After < held.Base || want.After > held.Log.Count || held.TermAt(want.After) != want.Term
                       select new GroupSlice(want.Group, want.Epoch, want.UpTo)
                       {
                           HasGap = hasGap,
                           Entries = hasGap ? [] : [.. held.Log.Take((int)want.UpTo).Skip((int)want.After).Take(random.Next(1, 8))],
                       }]);
    }

    private sealed class Group
    {
        private readonly StoredGroup _store = new("city");

        public Group(GroupId id, long epoch, List<LogEntry> log)
        {
            (Id, Epoch, Log) = (id, new(epoch), [.. log.Select(entry => entry with { Epoch = new(epoch) })]);
            _store.Execute(Holder, TidyCells.Nothing);
            _store.Execute(Request(StoreRequestKind.Append) with { Entries = [.. Log] });
        }

        public GroupId Id { get; }

        public Epoch Epoch { get; }

        public List<LogEntry> Log { get; }

        public long Base => _store.Log.Base;

        private StoreHolder Holder => new("city", Epoch, "holder");

        public string TermAt(long place) => place == 0 ? "" : CommitBody.Decode(Log[(int)place - 1].Body).Term!;

        public void Write(string cell, string state)
        {
            var body = new CommitBody(cell, [], [], Encoding.UTF8.GetBytes(state)) { Term = CommitBody.TermOf(Epoch, "holder") };
            Log.Add(new(Epoch, Log.Count + 1, default, body.Encode()));
            _store.Execute(Request(StoreRequestKind.Append) with { After = Log.Count - 1, Entries = [Log[^1]] });
        }

        public void Trim(bool forgetsGraves)
        {
            _store.Execute(Request(StoreRequestKind.Trim));
            if (forgetsGraves) _store.Execute(Holder, new TidyCells(-1, Base, 0));
        }

        public ChangePage? Read(long after) => after < 0 ? new(_store.Standing, 0, [], []) : _store.ReadChanges(after, most: 8);

        private StoreRequest Request(StoreRequestKind kind) =>
            new(1, kind, Epoch, "holder") { StoreIncarnation = "city", Committed = Log.Count, Trim = Log.Count };
    }
}
