namespace ActiveActive.Simulation.Outcomes;

/// <summary>One line of a call graph. The root holds one call; a call holds what its grain does. No two calls share a grain.</summary>
/// <param name="Op">What it does.</param>
/// <param name="Role">Of a call: what kind of grain it reaches.</param>
/// <param name="InB">Of a call: whether site b owns that grain's strong state. Of the root: whether the caller is in site b.</param>
public sealed record Act(ActOp Op, Role Role = default, bool InB = false)
{
    /// <summary>Of the root: what breaks.</summary>
    public Fault Fault { get; init; }

    /// <summary>Of the root: whether the call is made by the multi-cluster client, and not inside a silo.</summary>
    public bool ByClient { get; init; }

    /// <summary>Of the root: whether every write has an operation id, and the client is told so.</summary>
    public bool IsIdempotent { get; init; }

    /// <summary>Of the root: whether the graph goes on as the fault begins, and not a little later.</summary>
    public bool Races { get; init; }

    internal bool IsCall => Op is ActOp.Call or ActOp.Try or ActOp.Start;

    internal bool IsWrite => Op is ActOp.Write or ActOp.WriteReplicated;

    internal bool IsTransaction => IsCall && Role is Role.Transactional or Role.RunsTransaction;

    private string Site => InB ? "b" : "a";

    private string Grain => Role switch
    {
        Role.Ordinary or Role.Replicated or Role.ReplicatedPersistent or Role.RunsTransaction => $"{Role} grain:",
        _ => $"{Role} grain, owned by site {Site}:",
    };

    public override string ToString() => Op switch
    {
        ActOp.Graph => $"under {Fault}{(Races ? " as it begins" : "")}, {(ByClient ? "a client" : "a silo")} of site {Site}"
            + $"{(IsIdempotent ? ", with operation ids" : "")}:",
        ActOp.Call => $"await a call: {Grain}",
        ActOp.Try => $"await a call, and ignore its failure: {Grain}",
        ActOp.Start => $"start a call, and await it at the end: {Grain}",
        ActOp.Write => "write",
        ActOp.WriteReplicated => "write the replicated state",
        ActOp.Delay => "await Task.Delay(5)",
        _ => "(the fault begins here)",
    };
}

/// <summary>What a line of a call graph does.</summary>
public enum ActOp
{
    Graph,
    Call,
    Try,
    Start,
    Write,
    WriteReplicated,
    Delay,

    /// <summary>Waits for the fault. A graph without it is called when the fault begins.</summary>
    Break,
}

/// <summary>A kind of grain.</summary>
public enum Role
{
    /// <summary>It has a <c>[PersistentState]</c>.</summary>
    Ordinary,
    Replicated,
    ReplicatedPersistent,
    Strong,
    StrongPersistent,
    StrongAndReplicated,

    /// <summary>It has strong state, and its method has <c>[Transaction(TransactionOption.CreateOrJoin)]</c>.</summary>
    Transactional,

    /// <summary>It has no state, and makes its calls in <see cref="IStrongTransactions.RunAsync"/>.</summary>
    RunsTransaction,
}

/// <summary>What breaks.</summary>
public enum Fault
{
    /// <summary>Every group moves to the other site, as planned. No call may fail.</summary>
    HandOver,
    Cut,
    Loss,
    HandOverWithLoss,
    KillOfSiteA,
    StopOfSiteA,
}
