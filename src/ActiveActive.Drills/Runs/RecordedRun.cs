using ActiveActive.Drills.Histories;

namespace ActiveActive.Drills.Runs;

/// <summary>The record of a run under a nemesis: everything its verdicts depend on.</summary>
/// <param name="Header">The circumstances.</param>
/// <param name="Strong">Every operation on the registers, including the reads after healing.</param>
/// <param name="Replicated">Every attempt on replicated state.</param>
/// <param name="States">What each site held at rest.</param>
/// <param name="Faults">The faults.</param>
public sealed record RecordedRun(
    RunHeader Header, IReadOnlyList<RecordedOperation> Strong, IReadOnlyList<ReplicatedOperation> Replicated,
    IReadOnlyList<SiteState> States,
    IReadOnlyList<RecordedFault> Faults)
{
    /// <summary>What every gateway and silo answered at rest, plus what the stores hold; empty in older records.</summary>
    public IReadOnlyList<SiteAnswer> Answers { get; init; } = [];

    /// <summary>The record of another application's grains in the same silos, under the same faults; null if there was none.</summary>
    public RecordedRun? Application { get; init; }

    /// <summary>Every transaction (they use separate registers); empty if there were none.</summary>
    internal IReadOnlyList<RecordedTransaction> Transactions { get; init; } = [];

    /// <summary>Accounts with their transfers; empty when there were none.</summary>
    internal IReadOnlyList<RecordedLedger> Ledgers { get; init; } = [];

    /// <summary>Publishers with their events; empty when none was acknowledged.</summary>
    internal IReadOnlyList<RecordedPublisher> Publishers { get; init; } = [];

    /// <summary>The client name for a site's reads after healing.</summary>
    public static string FinalReader(string site) => $"final-{site}";
}

/// <summary>A fault as it was injected.</summary>
public sealed record RecordedFault
{
    /// <summary>Its number in the schedule.</summary>
    public required int Number { get; init; }

    /// <summary>One of <see cref="World.FaultKinds"/>.</summary>
    public required string Kind { get; init; }

    /// <summary>As in <see cref="World.FaultRequest.Target"/>.</summary>
    public required string Target { get; init; }

    /// <summary>The affected site; empty for the link and for the arbiter's witness, null in older records.</summary>
    public string? Site { get; init; }

    /// <summary>When it began, on the clock of the history.</summary>
    public required long BeganAt { get; init; }

    /// <summary>When it was to end, on the same clock.</summary>
    public required long EndsAt { get; init; }

    /// <summary>Why it was withheld; null if injected.</summary>
    public string? Withheld { get; init; }
}

/// <summary>The circumstances of a run.</summary>
public sealed record RunHeader
{
    /// <summary>Seed of the fault schedule.</summary>
    public required int Seed { get; init; }

    /// <summary>How long faults were injected.</summary>
    public required double Seconds { get; init; }

    /// <summary>Profile of the world.</summary>
    public required string Profile { get; init; }

    /// <summary>The sites.</summary>
    public required IReadOnlyList<string> Sites { get; init; }

    /// <summary>When the clients began, on the clock of the history.</summary>
    public required long BeganAt { get; init; }

    /// <summary>When the clients ended, on the same clock: every fault was healed and every process was back.</summary>
    public required long StoppedAt { get; init; }

    /// <summary>Units of that clock per second.</summary>
    public required long UnitsPerSecond { get; init; }

    /// <summary>Time from healing all faults until every process was back and every gateway got responses from every site.</summary>
    public required double WholeAfterSeconds { get; init; }

    /// <summary>Time from stopping the clients until the sites held the same bytes; null if they did not converge in time.</summary>
    public double? ConvergedAfterSeconds { get; init; }

    /// <summary>Events that hubs were made to redeliver.</summary>
    public long EventsRepeated { get; init; }

    /// <summary>What was still not shipped to the other site at the deadline; null if everything was.</summary>
    public string? Unshipped { get; init; }

    /// <summary>
    /// What did not arrive in time at a site while some of its other grains could not be activated; null when everything did.
    /// </summary>
    public string? HeldUp { get; init; }

    /// <summary>Names of all silos; null in records from before silos were queried directly.</summary>
    public IReadOnlyList<string>? Silos { get; init; }

    /// <summary>
    /// How long sites trusted their grains' memory (<c>Replication:MaxMemoryAge</c>), in seconds; null for the default of 5.
    /// </summary>
    public double? MaxMemoryAgeSeconds { get; init; }

    /// <summary>The same in units of the history's clock.</summary>
    internal long TrustedUnits => (long)((MaxMemoryAgeSeconds ?? 5) * UnitsPerSecond);
}
