using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using ActiveActive.Transactions;

namespace ActiveActive.Arbitration;

/// <summary>One coordinator's decisions. Immutable. Stored: do not change names or types.</summary>
/// <remarks>
/// An attempt has committed if it is in <see cref="Unfinished"/>, and is presumed aborted otherwise. A fence makes that true before anyone
/// is told. A commit is kept as long as any state may ask about it, with no time limit.
/// </remarks>
[StateSchema(1)]
[Immutable]
internal sealed record TransactionLedger
{
    /// <summary>Older fences merge into one for all. That aborts only attempts that saw this many fences of their coordinator.</summary>
    private const int MostFences = 16;

    /// <summary>Space reserved for fences: one that cannot be stored would leave a state locked.</summary>
    private const int FenceBytes = 2 << 10;

    /// <summary>Number of fences so far.</summary>
    public long Round { get; init; }

    /// <summary>For the last rounds, oldest first: a digest of the attempt or the id that was fenced in it.</summary>
    public ImmutableArray<ulong> Fences { get; init; } = [];

    /// <summary>Commits that some state may not have stored yet.</summary>
    public ImmutableArray<UnfinishedCommit> Unfinished { get; init; } = [];

    public bool HasCommitted(Guid attempt) => Unfinished.Any(commit => commit.Attempt == attempt);

    /// <summary>Prevents attempts started so far from committing.</summary>
    /// <param name="name">An attempt as text, or an id for all its attempts.</param>
    public TransactionLedger Fence(string name) =>
        this with { Round = Round + 1, Fences = [.. Fences.TakeLast(MostFences - 1), DigestOf(name)] };

    /// <summary>Forgets commits that all their states have stored.</summary>
    public TransactionLedger Without(IReadOnlySet<Guid> finished) =>
        this with { Unfinished = Unfinished.RemoveAll(commit => finished.Contains(commit.Attempt)) };

    /// <summary>Decides for an attempt whose states are all prepared.</summary>
    /// <param name="request">The attempt.</param>
    /// <param name="mostBytes">Size that the ledger may have.</param>
    /// <exception cref="TransactionRefusedException">It was fenced, or does not fit.</exception>
    public TransactionLedger Commit(CommitRequest request, int mostBytes)
    {
        var (attempt, since) = (request.Record.Attempt, Round - request.Round);
        var fences = since >= 0 && since <= Fences.Length ? Fences.TakeLast((int)since).ToArray() : null;
        // An attempt is never repeated, so its fence applies even if it predates the round.
        if (Fences.Contains(DigestOf(attempt.ToString())))
            throw new TransactionRefusedException(
                TransactionRefusal.Contention, "the transaction was aborted while it was being prepared. Retry it.");
        if (fences is null || fences.Contains(DigestOf(request.Id.Value)))
            throw new TransactionRefusedException(
                TransactionRefusal.Interrupted,
                $"transaction '{request.Id}' was aborted by a query for its outcome, or by many queries for other transactions. Retry "
                + "it.");

        var commit = new UnfinishedCommit(attempt, [.. request.States.Where(state => state.Writes).Select(state => state.Address)]);
        if (commit.States.IsEmpty) return this;
        var (bytes, room) = (BytesOf(commit), mostBytes - FenceBytes);
        if (bytes > room)
            throw new TransactionRefusedException(
                TransactionRefusal.TooLarge,
                $"the names of the transaction's {commit.States.Length} states need {bytes + FenceBytes} bytes, and {mostBytes} are "
                + "allowed (Strong:MaxStateBytes). Split the transaction.");
        if (bytes + Unfinished.Sum(BytesOf) > room)
            throw new TransactionRefusedException(
                TransactionRefusal.Interrupted,
                $"{Unfinished.Length} earlier transactions of the same coordinator are waiting for their states' owners. Retry later.");
        return this with { Unfinished = Unfinished.Add(commit) };
    }

    private static ulong DigestOf(string name) => BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(name)));

    /// <summary>At most, as JSON.</summary>
    private static int BytesOf(UnfinishedCommit commit) =>
        72 + commit.States.Sum(state => 36 + BytesOf(state.Type) + BytesOf(state.Key) + BytesOf(state.State));

    private static int BytesOf(string text) => text.Sum(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '.' or '_' ? 1 : 6);
}

/// <summary>A commit, and the states that it changes.</summary>
internal sealed record UnfinishedCommit(Guid Attempt, ImmutableArray<StateAddress> States);
