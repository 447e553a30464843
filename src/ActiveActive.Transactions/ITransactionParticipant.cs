using System.Globalization;
using Orleans.Transactions;
using Orleans.Transactions.Abstractions;

namespace ActiveActive.Transactions;

/// <summary>The strong states of a grain, as they take part in transactions. Its calls go to the owner like all others.</summary>
[Alias("aa.ITransactionParticipant")]
internal interface ITransactionParticipant : IGrainExtension
{
    /// <summary>Drops a lock and its changes, unless they are prepared. Safe at any time.</summary>
    /// <returns>Whether the lock was held without a break, so that what was read under it is still true.</returns>
    [Alias("Release")]
    Task<bool> ReleaseAsync(Guid attempt, Enlistment enlistment);

    /// <summary>Stores the changes beside the state. From then on only the coordinator can say which of the two counts.</summary>
    /// <returns>False when the lock was lost.</returns>
    [Alias("Prepare")]
    Task<bool> PrepareAsync(Guid attempt, Enlistment enlistment, int coordinator);

    /// <summary>Takes the decision over and unlocks at once. Completes when the stored state needs the coordinator no more.</summary>
    [Alias("Finish")]
    Task FinishAsync(Guid attempt, string state, bool isCommitted);
}

/// <summary>One state of one grain. Stored: names and types must stay.</summary>
/// <param name="Type">The grain's type.</param>
/// <param name="Key">The grain's key.</param>
/// <param name="State">The state's name.</param>
[GenerateSerializer, Immutable, Alias("aa.StateAddress")]
internal sealed record StateAddress([property: Id(0)] string Type, [property: Id(1)] string Key, [property: Id(2)] string State)
{
    public ITransactionParticipant In(IGrainFactory grains) => grains.GetGrain<ITransactionParticipant>(GrainId.Create(Type, Key));

    public override string ToString() => $"state '{State}' of {Type}/{Key}";
}

/// <summary>What an attempt believes of its lock on a state. It commits only if the state's owner agrees.</summary>
/// <param name="Address">The state.</param>
/// <param name="Grant">Names the lock. One that was lost and granted again has another.</param>
/// <param name="Accesses">How often it was used. A call that arrived twice makes the owner count more.</param>
/// <param name="Writes">Whether the state was changed.</param>
[GenerateSerializer, Immutable, Alias("aa.Enlistment")]
internal sealed record Enlistment(
    [property: Id(0)] StateAddress Address, [property: Id(1)] long Grant, [property: Id(2)] int Accesses, [property: Id(3)] bool Writes)
{
    /// <summary>No state of Orleans' own transactions is called so in earnest.</summary>
    private const string Prefix = "aa.strong:";

    /// <summary>A lock as Orleans carries it back to whoever began the transaction.</summary>
    public static ParticipantId ToParticipant(GrainReference grain, string state, long grant) =>
        new(string.Create(CultureInfo.InvariantCulture, $"{Prefix}{state}:{grant}"), grain, ParticipantId.Role.Resource);

    public static bool IsStrong(ParticipantId participant) => participant.Name.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>The locks on strong state that an attempt has got.</summary>
    public static Enlistment[] Of(TransactionInfo attempt) =>
        [.. attempt.Participants.Where(p => IsStrong(p.Key)).Select(p => Of(p.Key, p.Value))];

    /// <summary>Asks the state's owner something that it answers with whether the lock was still held.</summary>
    /// <param name="participants">Finds the owner.</param>
    /// <param name="question">Prepares or releases the state.</param>
    /// <param name="patience">How long to wait for the answer.</param>
    /// <param name="time">The clock.</param>
    /// <param name="keepsRefusals">Whether a refusal that the owner throws is returned as it is, instead of as an interruption.</param>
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
