using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Tests.Ownership;

/// <summary>
/// Drives one silo's ownership by hand: the test advances time and releases the arbiter's replies. The stores are real logs.
/// </summary>
internal sealed class OwnershipBench
{
    public static readonly SiteId A = SiteId.Parse("a");
    public static readonly SiteId B = SiteId.Parse("b");
    public static readonly SiteId C = SiteId.Parse("c");
    public static readonly GroupId Group = new(0);
    public static readonly SiloIncarnation Self = new(A, "a-1", "n1");

    private readonly List<OwnershipOutput> _waiting = [];
    private readonly Dictionary<OwnershipOutput, MonotonicTime> _askedAt = new(ReferenceEqualityComparer.Instance);
    private readonly List<GroupHolder> _holders = [];
    private int _operations;

    public OwnershipBench(SiloIncarnation self, ArbiterRegister arbiter, LeaseTimings? timings = null, SiteId[]? sites = null)
    {
        (Arbiter, Timings) = (arbiter, timings ?? new LeaseTimings());
        Ownership = new SiloOwnership(self, sites ?? [A, B], Timings);
    }

    public ArbiterRegister Arbiter { get; }

    public LeaseTimings Timings { get; }

    public SiloOwnership Ownership { get; init; }

    public Dictionary<SiteId, GroupLog> Logs { get; init; } = new() { [A] = new("a0"), [B] = new("b0"), [C] = new("c0") };

    public MonotonicTime Now { get; private set; } = new(TimeSpan.FromHours(1));

    /// <summary>How often the arbiter was asked for everything.</summary>
    public int Listings { get; private set; }

    public List<long> Committed { get; } = [];

    public List<CloseReason> Closed { get; } = [];

    /// <summary>Why the silo is to end its process; null if it is not.</summary>
    public string? Refusal { get; private set; }

    public GroupRecord Record => OwnershipRecords.DecodeGroup(Arbiter.Read(OwnershipKeys.Group(Group)).Value.Span);

    public GroupHolder Holder => Ownership.Holders[Group];

    public bool Serves => Ownership.Serves(Group, Now);

    /// <summary>The incarnation that the local store reports.</summary>
    public string OwnStore { get; set; } = "a0";

    /// <summary>Whether the own store does not answer.</summary>
    public bool IsOwnStoreSilent { get; set; }

    /// <summary>Whether the other site's store answers.</summary>
    public bool IsPeerSilent { get; set; }

    /// <summary>Whether requests to the arbiter end without an answer, and without effect.</summary>
    public bool IsArbiterSilent { get; set; }

    public static ArbiterRegister NewArbiter()
    {
        var register = new ArbiterRegister();
        register.Apply(OwnershipOperations.Create([Group], [new(A, "a0"), new(B, "b0")], _ => A));
        return register;
    }

    /// <summary>An arbiter whose groups have only site a's store in their in-sync set.</summary>
    public static ArbiterRegister NewArbiterWithOwnStoreOnly(int groups)
    {
        var register = new ArbiterRegister();
        register.Apply(OwnershipOperations.Create([.. Enumerable.Range(0, groups).Select(g => new GroupId(g))], [new(A, "a0")], _ => A));
        return register;
    }

    /// <summary>Creates or overwrites a silo's session record.</summary>
    public static void PutSession(ArbiterRegister arbiter, SiteId site, string silo, SessionRecord session)
    {
        var key = OwnershipKeys.Session(site, silo);
        var commit = arbiter.Apply(ArbiterTransaction.Empty.Put(key, arbiter.Read(key).Revision, OwnershipRecords.Encode(session)));
        Assert.Equal(ArbiterCommitStatus.Committed, commit.Status);
    }

    /// <summary>Runs <see cref="Self"/> until it serves the group.</summary>
    public static OwnershipBench Serving(ArbiterRegister? arbiter = null)
    {
        var bench = new OwnershipBench(Self, arbiter ?? NewArbiter());
        bench.Run(TimeSpan.FromSeconds(1));
        Assert.True(bench.Serves, bench.Record.ToString());
        return bench;
    }

    /// <summary>Submits a write. Returns its position in the log, or null if the holder refuses it.</summary>
    public long? Submit()
    {
        var place = Holder.Submit(OperationId.Parse($"op-{++_operations}"), new byte[] { 1 }, Now);
        Collect();
        return place;
    }

    /// <summary>The holder of a later epoch fences site b's store, and this one hears of it from a trim.</summary>
    public void Fence()
    {
        Logs[B].Fence("b0", Holder.Epoch.Next, "n9");
        Holder.OnCheckpointed(B, 0);
        Collect();
    }

    /// <summary>Lets time pass in steps, everything answered at once.</summary>
    public void Run(TimeSpan duration)
    {
        for (var end = Now + duration; Now < end;)
        {
            Step(TimeSpan.FromMilliseconds(100));
            AnswerAll();
        }
    }

    /// <summary>Lets time pass once; requests to the arbiter pile up until they are answered.</summary>
    public void Step(TimeSpan duration)
    {
        Now += duration;
        if (!IsOwnStoreSilent) Ownership.OnStoreWritten(OwnStore, Now);
        Ownership.Tick(Now);
        Collect();
    }

    /// <summary>Lets time pass without the machine noticing, as for a paused process.</summary>
    public void Sleep(TimeSpan duration) => Now += duration;

    public void AnswerAll() => AnswerAfter(TimeSpan.Zero);

    /// <summary>Answers requests that have waited this long, from the arbiter's current state.</summary>
    public void AnswerAfter(TimeSpan wait)
    {
        while (_waiting.Where(o => Now - _askedAt[o] >= wait).ToArray() is { Length: > 0 } due)
        {
            _waiting.RemoveAll(due.Contains);
            foreach (var output in due)
            {
                if (output is ReadOwnership read)
                    Ownership.OnRead(read.Request, IsArbiterSilent ? ArbiterRead.Unavailable("") : Arbiter.List(OwnershipKeys.Root), Now);
                if (output is CommitOwnership commit)
                    Ownership.OnCommit(
                        commit.Request, IsArbiterSilent ? ArbiterCommit.Unknown("") : Arbiter.Apply(commit.Transaction), Now);
            }

            Collect();
        }
    }

    /// <summary>Takes the one transaction that waits for its answer.</summary>
    public CommitOwnership TakeCommit() => Take<CommitOwnership>();

    /// <summary>Takes the one listing that waits for its answer.</summary>
    public ReadOwnership TakeRead() => Take<ReadOwnership>();

    public void Answer(ReadOwnership read, ArbiterRead listing)
    {
        Ownership.OnRead(read.Request, listing, Now);
        Collect();
    }

    /// <summary>Fails every pending listing.</summary>
    public void RefuseRead(string reason)
    {
        foreach (var read in _waiting.OfType<ReadOwnership>().ToArray())
        {
            _waiting.Remove(read);
            Answer(read, ArbiterRead.Unavailable(reason));
        }

        AnswerAll();
    }

    public void Answer(CommitOwnership commit, ArbiterCommit outcome)
    {
        Ownership.OnCommit(commit.Request, outcome, Now);
        Collect();
    }

    public void Collect()
    {
        foreach (var output in Ownership.TakeOutput())
        {
            if (output is HoldGroup hold) _holders.Add(hold.Holder);
            else if (output is RefuseSilo refusal) Refusal = refusal.Reason;
            else if (output is LookAtLog look) Ownership.OnLogSeen(look.Group, look.Request.ApplyTo(Logs[Ownership.Self.Site]), Now);
            else if (output is not ProbeStore) Await(output);
        }

        while (_holders.SelectMany(h => h.TakeOutput().Select(o => (Holder: h, Output: o))).ToArray() is { Length: > 0 } outputs)
            foreach (var (holder, output) in outputs) CarryOut(holder, output);
    }

    private void Await(OwnershipOutput output)
    {
        if (output is ReadOwnership) Listings++;
        _askedAt[output] = Now;
        _waiting.Add(output);
    }

    private T Take<T>() where T : OwnershipOutput
    {
        var output = Assert.Single(_waiting.OfType<T>());
        _waiting.Remove(output);
        return output;
    }

    private void CarryOut(GroupHolder holder, HolderOutput output)
    {
        if (output is HolderCommitted committed) Committed.AddRange(committed.Entries.Select(e => e.Sequence));
        if (output is HolderClosed closed) Closed.Add(closed.Reason);
        if (output is not SendToStore send || (IsPeerSilent && send.Site == B)) return;
        var request = send.Request;
        if (request.Kind == StoreRequestKind.Install) request = request with { Copy = Logs[A].Copy() };
        holder.OnReply(send.Site, request, request.ApplyTo(Logs[send.Site]), Now);
    }
}
