namespace ActiveActive.Drills.Histories;

/// <summary>Accounts changed only by transfers between them, and everything clients observed about them.</summary>
/// <param name="Name">The kind of accounts, for display.</param>
/// <param name="Opening">What each held before the first transfer.</param>
/// <param name="Transfers">The transfers.</param>
/// <param name="Audits">The reads that were answered.</param>
internal sealed record RecordedLedger(
    string Name, IReadOnlyDictionary<string, Balance> Opening, IReadOnlyList<RecordedTransfer> Transfers,
    IReadOnlyList<RecordedAudit> Audits)
{
    /// <summary>Whether an account may go below zero.</summary>
    public bool MayOverdraw { get; init; }
}

/// <summary>What an account holds.</summary>
/// <param name="Amount">How much.</param>
/// <param name="Version">Grows by one with each change; null where accounts have none.</param>
internal sealed record Balance(long Amount, long? Version = null)
{
    /// <inheritdoc/>
    public override string ToString() => Version is { } version ? $"{Amount} (version {version})" : $"{Amount}";
}

/// <summary>One transfer, covering all attempts under its id.</summary>
/// <param name="Id">Its id.</param>
/// <param name="From">The debited account.</param>
/// <param name="To">The credited account; a different one.</param>
/// <param name="Amount">How much.</param>
/// <param name="InvokedAt">When the first attempt was made, on one monotonic clock for the whole history.</param>
/// <param name="Told">The final response its client got.</param>
internal sealed record RecordedTransfer(string Id, string From, string To, long Amount, long InvokedAt, TransferAnswer Told)
{
    /// <summary>What a lookup of its id found at rest; null if there was no lookup.</summary>
    public TransferAnswer? Found { get; init; }

    /// <summary>The first report of its outcome, with the balances of a later one if the first had none.</summary>
    public TransferAnswer Settled() => Found is null ? Told
        : Told.Outcome == RecordedOutcome.Unknown ? Found
        : Told with { From = Told.From ?? Found.From, To = Told.To ?? Found.To };

    /// <inheritdoc/>
    public override string ToString() => $"transfer {Id} of {Amount} from {From} to {To}";
}

/// <summary>A response about a transfer.</summary>
/// <param name="Outcome">Whether it happened.</param>
/// <param name="At">When it was reported.</param>
/// <param name="From">The debited account right after it; null if the response omits it.</param>
/// <param name="To">The credited account, likewise.</param>
internal sealed record TransferAnswer(RecordedOutcome Outcome, long At, Balance? From = null, Balance? To = null);

/// <summary>A snapshot of some or all accounts, taken at one instant during a call.</summary>
/// <param name="Client">Who read.</param>
/// <param name="Balances">What was read.</param>
/// <param name="InvokedAt">When the call was made.</param>
/// <param name="ReturnedAt">When the answer came.</param>
internal sealed record RecordedAudit(string Client, IReadOnlyDictionary<string, Balance> Balances, long InvokedAt, long ReturnedAt);
