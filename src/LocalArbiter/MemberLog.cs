using DotNext.IO;
using DotNext.IO.Log;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;

namespace ActiveActive.LocalArbiter;

/// <summary>The library's log, with safe ways to take a leader's entries and snapshots.</summary>
/// <remarks>
/// In version 6.12.2 the flusher reads the snapshot's index before it takes its lock, and the log's end after. If a snapshot moves the end
/// in between, it looks for entries that this member never had, and the log fails for good. So here the snapshot is stored first, and the
/// end moves once the flusher has seen it. A crash between the two does no harm: a log opens no earlier than its snapshot.
/// </remarks>
internal sealed class MemberLog : WriteAheadLog, IAuditTrail<IRaftLogEntry>
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(2);

    private readonly TwoStepMachine _machine;

    public MemberLog(string folder, IStateMachine machine) : this(new Options { Location = folder }, new TwoStepMachine(machine))
    {
    }

    private MemberLog(Options options, TwoStepMachine machine) : base(options, machine) => _machine = machine;

    ValueTask IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(TEntry entry, long startIndex, CancellationToken token) =>
        entry.IsSnapshot ? InstallAsync(entry, startIndex, token) : AppendAsync(entry, startIndex, token);

    /// <remarks>
    /// The library would acknowledge the entries before it records where the log ends. A member that is killed in between forgets them,
    /// although the leader has counted it for their commit.
    /// </remarks>
    async ValueTask IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(
        ILogEntryProducer<TEntry> entries, long startIndex, bool skipCommitted, CancellationToken token)
    {
        await AppendAsync(entries, startIndex, skipCommitted, token);
        await FlushAsync(token);
    }

    /// <remarks>The cluster holds its transition lock, so no other leader's message reaches the log meanwhile.</remarks>
    private async ValueTask InstallAsync<TEntry>(TEntry sent, long index, CancellationToken token) where TEntry : IRaftLogEntry
    {
        // The library would keep a snapshot whose transfer broke off, and the member could never start again.
        var snapshot = new ReceivedSnapshot(index, sent.Term, await sent.ToByteArrayAsync(token: token));
        await WaitForApplyAsync(LastCommittedEntryIndex, token);
        try
        {
            await AppendAsync(snapshot, index, CancellationToken.None);
        }
        catch (SnapshotStoredException)
        {
            await WhenFlusherHasSeenAsync(index);
            await AppendAsync(snapshot, index, CancellationToken.None);
        }
    }

    /// <summary>It shows that by starting a clean-up. It skips that while the last one runs, so it is woken until it does.</summary>
    private async Task WhenFlusherHasSeenAsync(long index)
    {
        while (_machine.CleanedUpTo < index)
        {
            await WaitForApplyAsync(0); // throws if the log has failed or is closed
            await FlushAsync();
            await Task.Delay(Pause, TimeProvider.System);
        }
    }

    /// <summary>Interrupts the first append of a snapshot when that is stored, and before the log's end moves.</summary>
    private sealed class TwoStepMachine(IStateMachine inner) : IStateMachine
    {
        private long _cleanedUpTo;

        public long CleanedUpTo => Volatile.Read(ref _cleanedUpTo);

        public ISnapshot? Snapshot => inner.Snapshot;

        public async ValueTask<long> ApplyAsync(LogEntry entry, CancellationToken token)
        {
            var applied = await inner.ApplyAsync(entry, token);
            return entry.IsSnapshot && CleanedUpTo < entry.Index ? throw new SnapshotStoredException() : applied;
        }

        public ValueTask ReclaimGarbageAsync(long watermark, CancellationToken token)
        {
            Volatile.Write(ref _cleanedUpTo, watermark);
            return inner.ReclaimGarbageAsync(watermark, token);
        }
    }

    private sealed class SnapshotStoredException : Exception;

    private sealed record ReceivedSnapshot(long Index, long Term, byte[] Content) : ISnapshot
    {
        public long? Length => Content.Length;

        public bool IsReusable => true;

        public ValueTask WriteToAsync<TWriter>(TWriter writer, CancellationToken token) where TWriter : IAsyncBinaryWriter =>
            writer.Invoke(Content, token);
    }
}
