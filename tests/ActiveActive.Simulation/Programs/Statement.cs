namespace ActiveActive.Simulation.Programs;

/// <summary>One line of a grain program. The root holds hooks and phases; phases hold calls; hooks, calls and timers hold steps.</summary>
/// <param name="Op">What it does.</param>
/// <param name="Grain">Which of the program's grains it is about.</param>
/// <param name="Edit">How it changes the state.</param>
public sealed record Statement(Op Op, int Grain = 0, Edit Edit = default)
{
    /// <summary>How many grains a program has.</summary>
    internal const int Grains = 3;

    /// <summary>Of the root: how all grains declare their state.</summary>
    public StateKind Kind { get; init; }

    /// <summary>Of a call from outside: its name in the request context.</summary>
    public string Caller { get; init; } = "";

    /// <summary>Of a call from outside: whether it is made in site b.</summary>
    public bool InB { get; init; }

    /// <summary>Of a change: whether it has an operation id, which no other has.</summary>
    public bool HasId { get; init; }

    public override string ToString() => Op switch
    {
        Op.Program => $"grains with {Kind.Declaration()}",
        Op.OnActivate or Op.OnDeactivate => $"g{Grain}.{Op}Async:",
        Op.Together => "at the same time:",
        Op.HandOver => $"hand g{Grain} over to the other site; meanwhile:",
        Op.StopSite => "stop site a gracefully and start it again; meanwhile:",
        Op.Deactivate => $"deactivate g{Grain}",
        Op.Meet => $"two calls of g{Grain} wait for each other",
        Op.Send => $"{Caller} in site {(InB ? "b" : "a")} calls g{Grain}:",
        Op.Call => $"await a call of g{Grain}:",
        Op.Fork => "await Task.WhenAll:",
        Op.Timer => "RegisterGrainTimer, due once:",
        Op.Yield => "await Task.Yield()",
        Op.Delay => "await Task.Delay(1)",
        Op.Throw => "throw",
        Op.Leave => "DeactivateOnIdle()",
        Op.ShowCaller => "show RequestContext",
        Op.Show => "show the state",
        Op.RecordExists or Op.Etag => $"show state.{Op}",
        Op.EtagIsNull => "show state.Etag is null",
        Op.Mutate => $"state.State.{Edit}()",
        Op.Assign => $"state.State = state.State.Copy().{Edit}()",
        Op.Keep => "kept = state.State",
        Op.MutateKept => $"kept?.{Edit}()",
        Op.Write or Op.Clear or Op.Read => $"await state.{Op}StateAsync()",
        Op.Save => $"state.State.{Edit}(); await state.WriteStateAsync()",
        Op.Publish => "await stream.OnNextAsync(…)",
        Op.PublishBatch => "await stream.OnNextBatchAsync(…)",
        >= Op.Raise and <= Op.CloseDiary => $"show await diary.{Op}({Edit})",
        Op.ChangeInPlace => Change("ChangeAsync", $"now.{Edit}() /* returns now */"),
        Op.ChangeCopy => Change("ChangeAsync", $"now.Copy().{Edit}()"),
        Op.ChangeShallowCopy => Change("ChangeAsync", $"(now with {{ }}).{Edit}()"),
        Op.ChangeAndThrow => Change("ChangeAsync", $"{{ now.{Edit}(); throw; }}"),
        Op.Update => Change("UpdateAsync", $"{{ now.{Edit}(); }}"),
        _ => Change("UpdateAsync", $"{{ now.{Edit}(); throw; }}"),
    };

    private string Change(string method, string body) => $"show await state.{method}(now => {body}{(HasId ? ", id" : "")})";
}

/// <summary>What a statement does. <see cref="Statement.ToString"/> gives each as code.</summary>
public enum Op
{
    Program,
    OnActivate,
    OnDeactivate,

    // Phases, which run one after the other.
    Together,
    HandOver,
    StopSite,
    Deactivate,
    Meet,
    Send,

    // Steps of any grain.
    Call,
    Fork,
    Timer,
    Yield,
    Delay,
    Throw,
    Leave,
    ShowCaller,
    Show,

    // Steps on IPersistentState.
    RecordExists,
    Etag,
    EtagIsNull,
    Mutate,
    Assign,
    Keep,
    MutateKept,
    Write,
    Clear,
    Read,
    Save,

    // Steps on the grain's own stream, and on its journaled grain.
    Publish,
    PublishBatch,
    Raise,
    RaiseSeveral,
    RaiseConditional,
    ClearLog,
    CloseDiary,

    // Steps on IStrongState and IReplicatedState. The latter's Update is ChangeAsync with an action.
    ChangeInPlace,
    ChangeCopy,
    ChangeShallowCopy,
    ChangeAndThrow,
    Update,
    UpdateAndThrow,
}

/// <summary>How a grain declares its state.</summary>
public enum StateKind
{
    StrongPersistent,
    ReplicatedPersistent,
    ReentrantStrongPersistent,
    ReentrantReplicatedPersistent,
    Strong,
    ReentrantReplicated,

    /// <summary>As in plain Orleans, under <c>Sharing:Default=Strong</c>.</summary>
    Unchanged,
    ReentrantUnchanged,
}

internal static class StateKinds
{
    public static bool IsStrong(this StateKind kind) =>
        kind is StateKind.StrongPersistent or StateKind.ReentrantStrongPersistent or StateKind.Strong || kind.IsUnchanged();

    public static bool IsUnchanged(this StateKind kind) => kind is StateKind.Unchanged or StateKind.ReentrantUnchanged;

    public static bool TakesTurns(this StateKind kind) =>
        kind is StateKind.StrongPersistent or StateKind.ReplicatedPersistent or StateKind.Unchanged;

    public static bool IsPersistent(this StateKind kind) => kind is not (StateKind.Strong or StateKind.ReentrantReplicated);

    public static string Declaration(this StateKind kind) =>
        (kind.TakesTurns() || kind == StateKind.Strong ? "" : "[Reentrant] ")
        + (kind.IsUnchanged() ? "[PersistentState] " : kind.IsStrong() ? "[StrongState] " : "[ReplicatedState] ")
        + (kind.IsPersistent() ? "IPersistentState" : kind.IsStrong() ? "IStrongState" : "IReplicatedState");
}
