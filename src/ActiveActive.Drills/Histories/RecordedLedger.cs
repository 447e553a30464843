namespace ActiveActive.Drills.Histories;

/// <summary>Accounts between which nothing but transfers moved money, and all that clients were told of them.</summary>
/// <param name="Name">What kind of accounts they are; for people.</param>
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

/// <summary>One transfer; all attempts under its id are one.</summary>
/// <param name="Id">Its id.</param>
/// <param name="From">The account that gives.</param>
/// <param name="To">The account that gets; another one.</param>
/// <param name="Amount">How much.</param>
/// <param name="InvokedAt">When the first attempt was made, on one monotonic clock for the whole history.</param>
/// <param name="Told">What its client was told in the end.</param>
internal sealed record RecordedTransfer(string Id, string From, string To, long Amount, long InvokedAt, TransferAnswer Told)
{
    /// <summary>What was found under its id when everything was at rest; null when nobody asked.</summary>
    public TransferAnswer? Found { get; init; }

    /// <summary>The first word on its outcome, with the balances of a later one where the first named none.</summary>
    public TransferAnswer Settled() => Found is null ? Told
        : Told.Outcome == RecordedOutcome.Unknown ? Found
        : Told with { From = Told.From ?? Found.From, To = Told.To ?? Found.To };

    /// <inheritdoc/>
    public override string ToString() => $"transfer {Id} of {Amount} from {From} to {To}";
}

/// <summary>What was said of a transfer.</summary>
/// <param name="Outcome">Whether it happened.</param>
/// <param name="At">When it was said.</param>
/// <param name="From">The account that gave, right after it; null when the answer does not say.</param>
/// <param name="To">The account that got, likewise.</param>
internal sealed record TransferAnswer(RecordedOutcome Outcome, long At, Balance? From = null, Balance? To = null);

/// <summary>Some or all accounts, as they were at one instant of a call.</summary>
/// <param name="Client">Who read.</param>
/// <param name="Balances">What was read.</param>
/// <param name="InvokedAt">When the call was made.</param>
/// <param name="ReturnedAt">When the answer came.</param>
internal sealed record RecordedAudit(string Client, IReadOnlyDictionary<string, Balance> Balances, long InvokedAt, long ReturnedAt);
