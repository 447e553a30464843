namespace ActiveActive.EventHubs;

/// <summary>Offsets that a reader wanted and the hub no longer has.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Wanted">The offset that should have been read next.</param>
/// <param name="LogStart">The first offset the hub has; reading resumes there.</param>
/// <param name="LogEnd">The next offset the hub will assign. Below <paramref name="Wanted"/> if the log was truncated below the read
/// position.</param>
public readonly record struct HubGap(HubPartition Partition, long Wanted, long LogStart, long LogEnd);
