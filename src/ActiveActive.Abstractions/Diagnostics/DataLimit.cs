using Orleans.Runtime;

namespace ActiveActive;

/// <summary>A limit that data can grow into. Code reports each use of one; from 80 % on, the doctor and an alert warn.</summary>
/// <param name="Setting">The setting that changes it.</param>
/// <param name="Unit">What it counts, in the plural.</param>
/// <param name="Remedy">What to do about it.</param>
internal sealed record DataLimit(string Setting, string Unit, string Remedy)
{
    /// <summary>The <see cref="Concern.Kind"/> of the warning.</summary>
    public const string Kind = "NearLimit";

    private const string Split = "split the state over several grains, or raise the limit";

    public static DataLimit StrongState { get; } = new("Strong:MaxStateBytes", "bytes", Split);

    public static DataLimit ReplicatedState { get; } = new("Replication:MaxStateBytes", "bytes", Split);

    public static DataLimit SiteLocalState { get; } = new("Store:MaxStateBytes", "bytes", Split);

    public static DataLimit Result { get; } = new("Strong:MaxResultBytes", "bytes", "return less, and read the rest in a call of its own");

    public static DataLimit Results { get; } = new(
        "Strong:MaxResultsPerState", "results", "shorten Strong:ResultRetention, or raise or remove the limit");

    public static DataLimit Reminders { get; } = new(
        "Strong:MaxRemindersPerGroup", "reminders", "unregister the reminders that are no longer needed, or raise the limit");

    public static DataLimit TransactionStates { get; } = new(
        "Strong:MaxTransactionStates", "states", "split the transaction, or raise the limit");

    public static DataLimit AuditDisk { get; } = new(
        "Gateway:DataFolder", "bytes", "archive the audit log's older files, or enlarge its disk");

    /// <summary>All of them.</summary>
    public static IReadOnlyList<DataLimit> All { get; } =
        [StrongState, ReplicatedState, SiteLocalState, Result, Results, Reminders, TransactionStates, AuditDisk];

    /// <summary>Whether a use is worth a warning.</summary>
    public static bool IsNear(long used, long most) => used > 0 && used >= NearFrom(most);

    /// <summary>The least use that is.</summary>
    public static long NearFrom(long most) => most - (most / 5);

    /// <summary>Reports a use, allowed or refused. Below 80 % that is one comparison.</summary>
    /// <param name="log">The process's log; null if it keeps none.</param>
    /// <param name="used">How much is used, or was asked for.</param>
    /// <param name="most">How much is allowed.</param>
    /// <param name="user">Who uses it: a grain, or a state's name.</param>
    public void Report<T>(ILimitLog? log, long used, long most, T user)
    {
        if (IsNear(used, most)) log?.Add(this, used, most, $"{user}");
    }

    /// <summary>Reports a grain's use to the log of its silo.</summary>
    public void Report(IGrainContext grain, long used, long most)
    {
        if (!IsNear(used, most)) return;
        try
        {
            Report(grain.ActivationServices.GetService(typeof(ILimitLog)) as ILimitLog, used, most, grain.GrainId);
        }
        catch (ObjectDisposedException)
        {
            // Leftover code of an activation that has ended.
        }
    }
}

/// <summary>Hears of uses that are near a limit, or past it.</summary>
internal interface ILimitLog
{
    /// <summary>Counts one. Thread-safe, and calls nothing back: a lock may be held.</summary>
    void Add(DataLimit limit, long used, long most, string user);
}
