using System.Globalization;
using Orleans.Concurrency;

namespace ActiveActive.Transactions;

/// <summary>
/// Decides the transactions whose ids hash to it, and records commits. Not a grain interface itself: Orleans would treat every
/// implementation as a grain class, whose name applications could then not use.
/// </summary>
[Alias("aa.ITransactionCoordinator")]
internal interface ITransactionCoordinator
{
    /// <summary>Returns whether the transaction already committed, or else the round in which it may.</summary>
    [ReadOnly, Alias("Begin")]
    Task<TransactionStart> BeginAsync(OperationId id);

    /// <summary>Prepares the states of an attempt, and decides.</summary>
    /// <returns>The commit of this attempt, or that of another one under the same id.</returns>
    /// <exception cref="TransactionRefusedException">The attempt is aborted for good.</exception>
    [Alias("Commit")]
    Task<CommitRecord> CommitAsync(CommitRequest request);

    /// <summary>Returns whether a transaction has committed. If not, no attempt already started will.</summary>
    /// <param name="id">The transaction.</param>
    /// <param name="attempt">The only attempt to abort; null for all.</param>
    [Alias("Settle")]
    Task<CommitRecord?> SettleAsync(OperationId id, Guid? attempt);

    /// <summary>Tells a prepared state what became of its attempt. If it has not committed, it never will.</summary>
    [Alias("HasCommitted")]
    Task<bool> HasCommittedAsync(Guid attempt);
}

/// <summary>A coordinator with strong state, so that its decisions survive a site.</summary>
[Alias("aa.ICoordinatorGrain")]
internal interface ICoordinatorGrain : ITransactionCoordinator, IGrain;

/// <summary>Which coordinator decides a transaction. The same in every process, for the life of the data.</summary>
internal static class Coordinators
{
    public const string GrainType = "aa.transactions";

    /// <summary>Only coordinators in use are in memory; the commits that they remember are in the store.</summary>
    public const int Count = 1024;

    public static int NumberOf(OperationId id) => StrongGroups.Of(GrainId.Create(GrainType, id.Value), Count).Value;

    public static ITransactionCoordinator Coordinator(this IGrainFactory grains, int number) =>
        grains.GetGrain<ICoordinatorGrain>(GrainId.Create(GrainType, number.ToString(CultureInfo.InvariantCulture)));
}

/// <summary>What a transaction finds when it begins.</summary>
/// <param name="Round">The coordinator's round. A fence of a later round keeps the transaction from committing.</param>
/// <param name="Committed">Its commit, if this is a retry.</param>
[GenerateSerializer, Immutable, Alias("aa.TransactionStart")]
internal sealed record TransactionStart([property: Id(0)] long Round, [property: Id(1)] CommitRecord? Committed);

/// <summary>An attempt that has done its work and wants to commit.</summary>
/// <param name="Id">The transaction: the caller's name for it, or else the attempt as text.</param>
/// <param name="Round">See <see cref="TransactionStart.Round"/>.</param>
/// <param name="Record">What to remember.</param>
/// <param name="Age">How long ago the attempt began.</param>
/// <param name="States">The states that it has locked.</param>
[GenerateSerializer, Immutable, Alias("aa.CommitRequest")]
internal sealed record CommitRequest(
    [property: Id(0)] OperationId Id,
    [property: Id(1)] long Round,
    [property: Id(2)] CommitRecord Record,
    [property: Id(3)] TimeSpan Age,
    [property: Id(4)] Enlistment[] States);

/// <summary>The record of a committed transaction. Stored: do not change names or types.</summary>
/// <param name="Attempt">The attempt that committed; Orleans' transaction id.</param>
/// <param name="Digest">See <see cref="Operation.Digest"/>.</param>
/// <param name="Result">The encoded result; empty for a transaction without a name.</param>
[GenerateSerializer, Immutable, Alias("aa.CommitRecord")]
internal sealed record CommitRecord([property: Id(0)] Guid Attempt, [property: Id(1)] ulong Digest, [property: Id(2)] byte[] Result);
