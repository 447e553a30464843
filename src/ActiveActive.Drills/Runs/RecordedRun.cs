using ActiveActive.Drills.Histories;

namespace ActiveActive.Drills.Runs;

/// <summary>Everything a run under a nemesis left behind: all that its verdicts depend on.</summary>
/// <param name="Header">The circumstances.</param>
/// <param name="Strong">Every operation on the registers, the reads after everything was healed among them.</param>
/// <param name="Replicated">Every attempt on replicated state.</param>
/// <param name="States">What each site held at rest.</param>
/// <param name="Faults">The faults.</param>
public sealed record RecordedRun(
    RunHeader Header, IReadOnlyList<RecordedOperation> Strong, IReadOnlyList<ReplicatedOperation> Replicated,
    IReadOnlyList<SiteState> States,
    IReadOnlyList<RecordedFault> Faults)
{
    /// <summary>
    /// What every gateway and every silo answered at rest, beside what the stores hold; empty in a record of before such were kept.
    /// </summary>
    public IReadOnlyList<SiteAnswer> Answers { get; init; } = [];

    /// <summary>
    /// What was recorded of grains of another application in the same silos, under the same faults; null when there was none.
    /// </summary>
    public RecordedRun? Application { get; init; }

    /// <summary>Every transaction over registers of their own; empty when none were made.</summary>
    internal IReadOnlyList<RecordedTransaction> Transactions { get; init; } = [];

    /// <summary>Accounts with their transfers; empty when there were none.</summary>
    internal IReadOnlyList<RecordedLedger> Ledgers { get; init; } = [];

    /// <summary>Client of the reads after everything was healed, at a site.</summary>
    public static string FinalReader(string site) => $"final-{site}";
}

/// <summary>A fault as it was made.</summary>
public sealed record RecordedFault
{
    /// <summary>Its number in the schedule.</summary>
    public required int Number { get; init; }

    /// <summary>One of <see cref="World.FaultKinds"/>.</summary>
    public required string Kind { get; init; }

    /// <summary>As in <see cref="World.FaultRequest.Target"/>.</summary>
    public required string Target { get; init; }

    /// <summary>The site it hurt; empty for the link and for the arbiter's witness, null in a record of before it was kept.</summary>
    public string? Site { get; init; }

    /// <summary>When it began, on the clock of the history.</summary>
    public required long BeganAt { get; init; }

    /// <summary>When it was to end, on the same clock.</summary>
    public required long EndsAt { get; init; }

    /// <summary>Why it was not made; null when it was.</summary>
    public string? Withheld { get; init; }
}

/// <summary>Under which circumstances a run was made.</summary>
public sealed record RunHeader
{
    /// <summary>Seed of the fault schedule.</summary>
    public required int Seed { get; init; }

    /// <summary>How long faults were made.</summary>
    public required double Seconds { get; init; }

    /// <summary>Profile of the world.</summary>
    public required string Profile { get; init; }

    /// <summary>The sites.</summary>
    public required IReadOnlyList<string> Sites { get; init; }

    /// <summary>When the clients began, on the clock of the history.</summary>
    public required long BeganAt { get; init; }

    /// <summary>When the clients ended, on the same clock: every fault was healed and every process was back.</summary>
    public required long StoppedAt { get; init; }

    /// <summary>Units of that clock in a second.</summary>
    public required long UnitsPerSecond { get; init; }

    /// <summary>
    /// How long it took from the healing of all faults until every process was back and every gateway brought answers of every site.
    /// </summary>
    public required double WholeAfterSeconds { get; init; }

    /// <summary>
    /// How long the sites took from the end of the clients to the same bytes; null when they did not come to have them in the time given.
    /// </summary>
    public double? ConvergedAfterSeconds { get; init; }

    /// <summary>Events that hubs were made to deliver again.</summary>
    public long EventsRepeated { get; init; }

    /// <summary>What was still not shipped to the other site when the time given was over; null when everything was.</summary>
    public string? Unshipped { get; init; }

    /// <summary>
    /// What did not arrive in time at a site while some of its other grains could not be activated; null when everything did.
    /// </summary>
    public string? HeldUp { get; init; }

    /// <summary>Names of all silos; null in a record of before they were asked themselves.</summary>
    public IReadOnlyList<string>? Silos { get; init; }

    /// <summary>
    /// For how long sites trusted the memory of their grains (<c>Replication:MaxMemoryAge</c>), in seconds; null: the default of 5.
    /// </summary>
    public double? MaxMemoryAgeSeconds { get; init; }

    /// <summary>The same in units of the history's clock.</summary>
    internal long TrustedUnits => (long)((MaxMemoryAgeSeconds ?? 5) * UnitsPerSecond);
}
