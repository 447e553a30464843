using System.Globalization;
using Orleans.Concurrency;
using Orleans.Transactions;
using Orleans.Transactions.Abstractions;

namespace ActiveActive.Transactions;

/// <summary>The strong states of a grain, as they take part in transactions. Its calls go to the owner like all others.</summary>
[Alias("aa.ITransactionParticipant")]
internal interface ITransactionParticipant : IGrainExtension
{
    /// <summary>Drops a lock and its changes, unless they are prepared. Safe at any time.</summary>
    /// <returns>Whether the lock was held continuously, so reads under it are still valid.</returns>
    [AlwaysInterleave, Alias("Release")]
    Task<bool> ReleaseAsync(Guid attempt, Enlistment enlistment);

    /// <summary>Stores the changes next to the state. From then on, only the coordinator decides which version is valid.</summary>
    /// <returns>False when the lock was lost.</returns>
    [AlwaysInterleave, Alias("Prepare")]
    Task<bool> PrepareAsync(Guid attempt, Enlistment enlistment, int coordinator);

    /// <summary>Applies the decision and unlocks at once. Completes when the stored state no longer depends on the coordinator.</summary>
    [AlwaysInterleave, Alias("Finish")]
    Task FinishAsync(Guid attempt, string state, bool isCommitted);
}

/// <summary>One state of one grain. Stored: do not change names or types.</summary>
/// <param name="Type">The grain's type.</param>
/// <param name="Key">The grain's key.</param>
/// <param name="State">The state's name.</param>
[GenerateSerializer, Immutable, Alias("aa.StateAddress")]
internal sealed record StateAddress([property: Id(0)] string Type, [property: Id(1)] string Key, [property: Id(2)] string State)
{
    public ITransactionParticipant In(IGrainFactory grains) => grains.GetGrain<ITransactionParticipant>(GrainId.Create(Type, Key));

    public override string ToString() => $"state '{State}' of {Type}/{Key}";
}

/// <summary>An attempt's view of its lock on a state. It commits only if the state's owner agrees.</summary>
/// <param name="Address">The state.</param>
/// <param name="Grant">The lock's id. A lock that is lost and regranted gets a new one.</param>
/// <param name="Accesses">How often it was used. A duplicated call makes the owner's count higher.</param>
/// <param name="Writes">Whether the state was changed.</param>
[GenerateSerializer, Immutable, Alias("aa.Enlistment")]
internal sealed record Enlistment(
    [property: Id(0)] StateAddress Address, [property: Id(1)] long Grant, [property: Id(2)] int Accesses, [property: Id(3)] bool Writes)
{
    /// <summary>No real state of Orleans' own transactions has such a name.</summary>
    private const string Prefix = "aa.strong:";

    /// <summary>A lock in the form Orleans carries back to the transaction's initiator.</summary>
    public static ParticipantId ToParticipant(GrainReference grain, string state, long grant) =>
        new(string.Create(CultureInfo.InvariantCulture, $"{Prefix}{state}:{grant}"), grain, ParticipantId.Role.Resource);

    public static bool IsStrong(ParticipantId participant) => participant.Name.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>The locks an attempt has acquired on strong state.</summary>
    public static Enlistment[] Of(TransactionInfo attempt) =>
        [.. attempt.Participants.Where(p => IsStrong(p.Key)).Select(p => Of(p.Key, p.Value))];

    /// <summary>Sends the state's owner a request whose answer is whether the lock was still held.</summary>
    /// <param name="participants">Finds the owner.</param>
    /// <param name="question">Prepares or releases the state.</param>
    /// <param name="patience">How long to wait for the answer.</param>
    /// <param name="time">The clock.</param>
    /// <param name="keepsRefusals">Whether to return the owner's refusal unchanged rather than as an interruption.</param>
    /// <returns>Null for yes; otherwise why the attempt cannot rely on the lock. Never throws.</returns>
    public async Task<TransactionRefusedException?> AskOwnerAsync(
        Func<StateAddress, ITransactionParticipant> participants, Func<ITransactionParticipant, Task<bool>> question, TimeSpan patience,
        TimeProvider time, bool keepsRefusals)
    {
        try
        {
            var answer = question(participants(Address));
            answer.Ignore();
            return await answer.WaitAsync(patience, time) ? null : TransactionFailures.LockLost(Address);
        }
        catch (Exception error)
        {
            return keepsRefusals && error is TransactionRefusedException refusal
                ? refusal : TransactionFailures.Unreachable(Address, error);
        }
    }

    private static Enlistment Of(ParticipantId participant, AccessCounter counter)
    {
        var (name, grain) = (participant.Name, participant.Reference.GrainId);
        var colon = name.LastIndexOf(':');
        return new(
            new StateAddress(grain.Type.ToString()!, grain.Key.ToString()!, name[Prefix.Length..colon]),
            long.Parse(name.AsSpan(colon + 1), CultureInfo.InvariantCulture), counter.Reads, counter.Writes > 0);
    }
}
