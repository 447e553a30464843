using ActiveActive.Protocol.Arbiter;

namespace ActiveActive.Arbitration;

/// <summary>Maps the arbiter's answers to an operator's action to errors that the caller knows.</summary>
internal static class ArbiterAnswers
{
    /// <summary>What was read.</summary>
    /// <exception cref="ArbiterUnreachableException">Read failed.</exception>
    public static IReadOnlyList<ArbiterEntry> RequireEntries(this ArbiterRead read) => read.IsAvailable
        ? read.Entries : throw new ArbiterUnreachableException($"the arbiter does not answer: {read.Reason}");

    /// <summary>Reads one key, which may be absent.</summary>
    /// <exception cref="ArbiterUnreachableException">Read failed.</exception>
    public static async Task<ArbiterEntry> RequireEntryAsync(this IArbiter arbiter, string key, CancellationToken cancellationToken) =>
        (await arbiter.ReadAsync([key], cancellationToken).ConfigureAwait(false)).RequireEntries()[0];

    /// <summary>Whether the change was made; false if another writer won.</summary>
    /// <exception cref="ArbiterUnreachableException">It was not made, because the arbiter does not answer.</exception>
    /// <exception cref="OutcomeUnknownException">Nobody knows whether it was made.</exception>
    public static bool RequireKnown(this ArbiterCommit made) => made.Status switch
    {
        ArbiterCommitStatus.Committed => true,
        ArbiterCommitStatus.Conflict => false,
        ArbiterCommitStatus.Unavailable => throw new ArbiterUnreachableException($"the arbiter does not answer: {made.Reason}"),
        _ => throw new OutcomeUnknownException($"the arbiter did not confirm whether it applied the change: {made.Reason}"),
    };

    /// <summary>Writes a key unless it exists, and returns what it has then.</summary>
    public static async Task<ArbiterEntry> PutOnceAsync(
        this IArbiter arbiter, string key, byte[] value, CancellationToken cancellationToken)
    {
        const int Attempts = 5;
        for (var attempt = 0; attempt <= Attempts; attempt++)
        {
            if (await arbiter.RequireEntryAsync(key, cancellationToken).ConfigureAwait(false) is { Exists: true } kept) return kept;
            await arbiter.CommitAsync(ArbiterTransaction.Empty.Put(key, ArbiterRevision.Absent, value), cancellationToken)
                .ConfigureAwait(false);
        }

        throw new OutcomeUnknownException($"the arbiter did not record {key}. It is safe to retry.");
    }
}
