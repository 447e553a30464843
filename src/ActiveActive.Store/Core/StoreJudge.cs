namespace ActiveActive.Store;

/// <summary>
/// Says whether a store takes writes, from what became of those it was sent. Counts looks, which are evenly spaced, and has no clock: time in
/// which this process did not run is not held against the store. Pure; not for concurrent use.
/// </summary>
/// <remarks>
/// <para>Silent is a store that has answered nothing at all for <see cref="SilentLooks"/> looks although it was asked. A command that is slow
/// by itself is no silence: others are answered beside it, and where there are none a trial is sent.</para>
/// <para>A store that refuses says so in its answer. Whether it refuses everybody a trial tells, the plainest write there is: a call may be
/// refused for a reason of its own.</para>
/// <para>It is well again after some trials in a row, and after twice as many each time that it fails again soon after. Until then it counts
/// as one that returns, which is better than one that fails.</para>
/// </remarks>
internal sealed class StoreJudge
{
    /// <summary>Looks without any answer after which a store counts as silent.</summary>
    public const int SilentLooks = 7;

    /// <summary>Trials refused in a row after which a store counts as one that refuses.</summary>
    public const int RefusedTrials = 2;

    /// <summary>Trials taken in a row after which it is well again.</summary>
    public const int TakenTrials = 4;

    /// <summary>The same, at most, for one that fails again and again.</summary>
    public const int MostTakenTrials = 128;

    /// <summary>Looks after which earlier trouble is forgotten.</summary>
    public const int ForgivingLooks = 240;

    /// <summary>Looks without an answered write after which a store that nobody writes to gets a trial.</summary>
    public const int IdleLooks = 8;

    private int _silent;
    private int _refused;
    private int _taken;
    private int _idle;
    private int _well = ForgivingLooks;
    private int _needed = TakenTrials;

    /// <summary>The verdict.</summary>
    public StoreFault Fault { get; private set; }

    /// <summary>Whether a trial should be sent now, unless one is under way.</summary>
    public bool WantsTrial { get; private set; } = true;

    /// <summary>Takes in what happened since the last look.</summary>
    /// <returns>Whether the verdict is another one now.</returns>
    public bool Look(in StoreLook seen)
    {
        _silent = seen.Answered > 0 ? 0 : seen.Unanswered > 0 ? _silent + 1 : _silent;
        _idle = seen.Answered > 0 ? 0 : _idle + 1;
        if (seen.Trial == StoreTrial.Refused) (_refused, _taken) = (_refused + 1, 0);
        else if (seen.Trial == StoreTrial.Taken) (_refused, _taken) = (0, _taken + 1);
        if (_silent > 0) _taken = 0;

        var before = Fault;
        Fault = _refused >= RefusedTrials ? StoreFault.Refuses
            : _silent >= SilentLooks ? StoreFault.Silent
            : _taken >= _needed ? StoreFault.None
            : Fault != StoreFault.None && _taken >= TakenTrials ? StoreFault.Returns
            : Fault;
        if (before == StoreFault.None && Fault != StoreFault.None)
        {
            _needed = _well < ForgivingLooks ? Math.Min(2 * _needed, MostTakenTrials) : TakenTrials;
            _taken = 0;
        }

        _well = Fault == StoreFault.None ? Math.Min(_well + 1, ForgivingLooks) : 0;
        WantsTrial = Fault != StoreFault.None || _silent > 0 || _refused > 0 || seen.Refused > 0 || _idle >= IdleLooks;
        return Fault != before;
    }
}

/// <summary>What became of the writes of a store between two looks.</summary>
/// <param name="Answered">Answered, whatever the answer.</param>
/// <param name="Refused">Known not to have been carried out: refused, or never handed to the store.</param>
/// <param name="Unanswered">Still under way, or given up.</param>
/// <param name="Trial">What became of a trial.</param>
internal readonly record struct StoreLook(long Answered, long Refused, long Unanswered, StoreTrial Trial);

/// <summary>What became of a trial since the last look.</summary>
internal enum StoreTrial
{
    /// <summary>Nothing: none was sent, or it is under way, or was given up.</summary>
    None = 0,

    /// <summary>The store took it.</summary>
    Taken = 1,

    /// <summary>The store refused it, or there is no store to hand it to.</summary>
    Refused = 2,
}

/// <summary>What is wrong with a store.</summary>
internal enum StoreFault
{
    /// <summary>Nothing: it takes writes.</summary>
    None = 0,

    /// <summary>It answers nothing.</summary>
    Silent = 1,

    /// <summary>It takes no writes, and says so, or is away.</summary>
    Refuses = 2,

    /// <summary>It takes writes again, and has failed too often for callers to rely on it yet.</summary>
    Returns = 3,
}

/// <summary>Says in words what is wrong with a store, and what to do. Pure.</summary>
/// <param name="What">The end of a sentence that begins with the store.</param>
/// <param name="Remedy">What to do.</param>
internal sealed record StoreTrouble(string What, string Remedy)
{
    private static readonly (string Word, StoreTrouble Trouble)[] Known =
    [
        ("OOM ", new("is full", "raise its maxmemory, or take out what nobody needs")),
        ("MISCONF ", new("cannot write to its disk", "see why in its log, and free the disk or mend it")),
        ("NOREPLICAS ", new("has too few replicas to take writes", "bring them back, or lower its min-replicas-to-write")),
        ("READONLY ", new("is a replica", "connect to its master, or promote it")),
        ("MASTERDOWN ", new("is a replica", "connect to its master, or promote it")),
        ("LOADING ", new("is still reading its data", "wait")),
        ("BUSY ", new("is busy with somebody's script", "end that one: SCRIPT KILL")),
        ("NOAUTH ", new("does not let the silos in", "see to the password in Store:ConnectionString or Store:PasswordFile")),
        ("WRONGPASS ", new("does not let the silos in", "see to the password in Store:ConnectionString or Store:PasswordFile")),
        ("NOPERM ", new("does not let the silos write", "see to the rights of their user: ACL SETUSER")),
        ("CLUSTERDOWN ", new("is a cluster that does not serve", "see what is missing: CLUSTER INFO")),
    ];

    /// <summary>Of a store that answers nothing.</summary>
    public static StoreTrouble Silence { get; } =
        new("answers nothing", "see why it hangs: look at its process, at its disk, and at the network on the way");

    /// <summary>For a store without a connection.</summary>
    public static StoreTrouble Absence { get; } = new("cannot be reached", "see that it runs, and look at the network on the way");

    /// <summary>For a store that takes writes again after failing more than once.</summary>
    public static StoreTrouble Return { get; } =
        new("has failed again and again, and has only just come back", "wait up to half a minute, and see in its log why it fails");

    /// <summary>For a store that refuses writes.</summary>
    /// <param name="answer">What it says, from its first word on.</param>
    public static StoreTrouble Refusal(string answer)
    {
        foreach (var (word, trouble) in Known)
            if (answer.StartsWith(word, StringComparison.Ordinal)) return trouble;
        return new("takes no writes", "see why in the log of the silos, and in its own");
    }
}
