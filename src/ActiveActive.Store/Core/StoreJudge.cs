using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;

namespace ActiveActive.Store;

/// <summary>
/// Decides whether a store accepts writes, from the outcomes of those sent. It counts evenly spaced looks and has no clock, so time in
/// which this process did not run does not count against the store. Pure; not thread-safe.
/// </summary>
/// <remarks>
/// <para>A store is silent if it has answered no request at all for <see cref="SilentLooks"/> looks. One slow command is not silence:
/// others are answered meanwhile, and if there are none, a trial is sent.</para>
/// <para>A refusal is explicit in the reply. A trial, the simplest possible write, shows whether the store refuses all writes: one call may
/// be refused for its own reasons.</para>
/// <para>It is healthy again after several successful trials in a row; the number doubles each time it soon fails again. Until then it
/// counts as returning, which ranks above failing.</para>
/// </remarks>
internal sealed class StoreJudge
{
    /// <summary>Looks without any answer after which a store counts as silent.</summary>
    public const int SilentLooks = 7;

    /// <summary>Consecutive refused trials after which a store counts as refusing.</summary>
    public const int RefusedTrials = 2;

    /// <summary>Consecutive successful trials after which it is healthy.</summary>
    public const int TakenTrials = 4;

    /// <summary>The cap on that number for a flapping store.</summary>
    public const int MostTakenTrials = 128;

    /// <summary>Looks after which earlier trouble is forgotten.</summary>
    public const int ForgivingLooks = 240;

    /// <summary>Looks without an answered write after which an idle store gets a trial.</summary>
    public const int IdleLooks = 8;

    private int _silent;
    private int _refused;
    private int _taken;
    private int _idle;
    private int _well = ForgivingLooks;
    private int _needed = TakenTrials;

    /// <summary>The verdict.</summary>
    public StoreFault Fault { get; private set; }

    /// <summary>Whether a trial should be sent now, unless one is in flight.</summary>
    public bool WantsTrial { get; private set; } = true;

    /// <summary>Records what happened since the last look.</summary>
    /// <returns>Whether the verdict changed.</returns>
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

/// <summary>Outcomes of a store's writes between two looks.</summary>
/// <param name="Answered">Answered, whatever the answer.</param>
/// <param name="Refused">Known not to have run: refused, or never sent to the store.</param>
/// <param name="Unanswered">Still in flight, or abandoned.</param>
/// <param name="Trial">Outcome of a trial.</param>
internal readonly record struct StoreLook(long Answered, long Refused, long Unanswered, StoreTrial Trial);

/// <summary>Outcome of a trial since the last look.</summary>
internal enum StoreTrial
{
    /// <summary>None was sent, or it is in flight or was abandoned.</summary>
    None = 0,

    /// <summary>The store accepted it.</summary>
    Taken = 1,

    /// <summary>The store refused it, or there is no store to send it to.</summary>
    Refused = 2,
}

/// <summary>What is wrong with a store.</summary>
internal enum StoreFault
{
    /// <summary>Nothing: it accepts writes.</summary>
    None = 0,

    /// <summary>It does not respond.</summary>
    Silent = 1,

    /// <summary>It refuses writes, or is unreachable.</summary>
    Refuses = 2,

    /// <summary>It accepts writes again, but has failed too often to be relied on yet.</summary>
    Returns = 3,
}

/// <summary>Describes what is wrong with a store, and the remedy. Pure.</summary>
/// <param name="What">The end of a sentence that begins with the store.</param>
/// <param name="Remedy">What to do.</param>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StoreTrouble(string What, string Remedy)
{
    private static readonly (string Word, StoreTrouble Trouble)[] Known =
    [
        ("OOM ", new("is full", "raise its maxmemory, or delete unneeded data")),
        ("MISCONF ", new("cannot write to its disk", "check its log, and free or repair the disk")),
        ("NOREPLICAS ", new("has too few replicas to take writes", "bring them back, or lower its min-replicas-to-write")),
        ("READONLY ", new("is a replica", "connect to its master, or promote it")),
        ("MASTERDOWN ", new("is a replica", "connect to its master, or promote it")),
        ("LOADING ", new("is still loading its data", "wait")),
        ("BUSY ", new("is busy with another client's script", "stop that script: SCRIPT KILL")),
        ("NOAUTH ", new("rejects the silos' credentials", "check the password in Store:ConnectionString or Store:PasswordFile")),
        ("WRONGPASS ", new("rejects the silos' credentials", "check the password in Store:ConnectionString or Store:PasswordFile")),
        ("NOPERM ", new("does not let the silos write", "check their user's permissions: ACL SETUSER")),
        ("CLUSTERDOWN ", new("is a cluster that is down", "see what is missing: CLUSTER INFO")),
    ];

    /// <summary>For an unresponsive store.</summary>
    public static StoreTrouble Silence { get; } =
        new("answers nothing", "find out why it hangs: check its process, its disk and the network");

    /// <summary>For a store without a connection.</summary>
    public static StoreTrouble Absence { get; } = new("cannot be reached", "check that it is running, and check the network");

    /// <summary>For a store that takes writes again after failing more than once.</summary>
    public static StoreTrouble Return { get; } =
        new("has failed repeatedly, and has only just come back", "wait up to half a minute, and check its log for the cause");

    /// <summary>For a store that refuses writes.</summary>
    /// <param name="answer">Its error reply, from the first word.</param>
    internal static StoreTrouble Refusal(string answer)
    {
        foreach (var (word, trouble) in Known)
            if (answer.StartsWith(word, StringComparison.Ordinal)) return trouble;
        return new("takes no writes", "check the silos' logs and its own");
    }
}
