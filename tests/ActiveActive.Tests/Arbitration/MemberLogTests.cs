using System.Text;
using ActiveActive.Arbitration;
using ActiveActive.LocalArbiter;
using ActiveActive.Protocol.Arbiter;
using DotNext.IO;
using DotNext.IO.Log;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;

namespace ActiveActive.Tests.Arbitration;

/// <summary>S3, F11: what a member of the embedded arbiter does with the entries and snapshots that its leader sends.</summary>
public sealed class MemberLogTests
{
    private const int FarAhead = 1_000;
    private const string AtRevisionSeven = """{"revision":7,"entries":[]}""";

    private readonly string _folder = TestFolder.Create();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Entries_FromTheLeader_AreAcknowledgedOnlyOnceARestartWouldFindThem()
    {
        await using var register = await RestoreAsync();
        var machine = new HeldFlusher(register);
        await using var log = Open(machine);
        machine.Hold();
        await log.AppendAsync(Put("first"), Cancellation);
        await machine.IsHeld.WaitAsync(LastResort.Limit, Cancellation);

        var sent = new LogEntryProducer<BinaryLogEntry>([Put("sent")]);
        var acknowledged = ((IPersistentState)log).AppendAsync(sent, 2, skipCommitted: true, Cancellation).AsTask();
        var wasEarly = acknowledged.IsCompleted;
        machine.Release();
        await acknowledged.WaitAsync(LastResort.Limit, Cancellation);

        Assert.False(wasEarly, "the entry was acknowledged while the flusher was held");
        await using var restarted = new MemberLog(CopyAsAKillLeavesIt(), register);
        Assert.Equal(2, restarted.LastEntryIndex);
    }

    [Fact]
    public async Task Snapshot_ArrivesDuringAFlush_IsTakenAndTheLogGoesOn()
    {
        await using (var register = await RestoreAsync())
        {
            var machine = new HeldFlusher(register);
            await using var log = Open(machine);
            machine.Hold();
            await log.AppendAsync(Put("overtaken"), Cancellation);
            await machine.IsHeld.WaitAsync(LastResort.Limit, Cancellation);

            await SendAsync(log, new SentSnapshot(AtRevisionSeven));
            await log.FlushAsync(Cancellation).WaitAsync(LastResort.Limit, Cancellation);
            await CommitAsync(log, "later");

            Assert.Equal((FarAhead + 1, 8), (log.LastAppliedIndex, register.Revision.Value));
        }

        await using var restarted = await RestoreAsync();
        await using var reopened = Open(restarted);
        await CommitAsync(reopened, "restarted");
        Assert.Equal(9, restarted.Revision.Value);
    }

    [Fact]
    public async Task Snapshot_BreaksOff_TheMemberStartsAgainAndTakesTheNext()
    {
        await using (var register = await RestoreAsync())
        {
            await using var log = Open(register);
            await Assert.ThrowsAsync<EndOfStreamException>(() => SendAsync(log, new SentSnapshot(AtRevisionSeven[..9], BreaksOff: true)));
        }

        await using var restarted = await RestoreAsync();
        await using var reopened = Open(restarted);
        await SendAsync(reopened, new SentSnapshot(AtRevisionSeven));

        Assert.Equal((FarAhead, 7), (reopened.LastCommittedEntryIndex, restarted.Revision.Value));
    }

    private static Task SendAsync(IPersistentState log, SentSnapshot snapshot) =>
        log.AppendAsync(snapshot, snapshot.Index, Cancellation).AsTask().WaitAsync(LastResort.Limit, Cancellation);

    private static async Task CommitAsync(WriteAheadLog log, string key)
    {
        var index = await log.AppendAsync(Put(key), Cancellation);
        await log.CommitAsync(index, Cancellation);
        await log.WaitForApplyAsync(index, Cancellation);
    }

    private static BinaryLogEntry Put(string key) => new()
    {
        Content = EmbeddedArbiterProtocol.Encode(EmbeddedArbiterCommand.Of(ArbiterTransaction.Empty.Put(key, default, default))), Term = 1,
    };

    private MemberLog Open(IStateMachine machine) => new(Path.Combine(_folder, "log"), machine);

    private string CopyAsAKillLeavesIt()
    {
        var log = Path.Combine(_folder, "log");
        var copy = Path.Combine(_folder, "copy");
        foreach (var file in Directory.EnumerateFiles(log, "*", SearchOption.AllDirectories))
        {
            var target = Path.Combine(copy, Path.GetRelativePath(log, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            using var from = new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
            using var to = File.Create(target);
            from.CopyTo(to);
        }

        return copy;
    }

    private async Task<RegisterStateMachine> RestoreAsync()
    {
        var register = new RegisterStateMachine(new DirectoryInfo(Path.Combine(_folder, "register")), snapshotEvery: 4096);
        await register.RestoreAsync(Cancellation);
        return register;
    }

    /// <summary>Once held, whoever asks for the snapshot gets the old one, and only when a new one is stored or it is released.</summary>
    private sealed class HeldFlusher(IStateMachine inner) : IStateMachine
    {
        private readonly TaskCompletionSource _held = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly TaskCompletionSource _stored = new();
        private volatile bool _holds;

        public Task IsHeld => _held.Task;

        public ISnapshot? Snapshot
        {
            get
            {
                var seen = inner.Snapshot;
                if (_holds && _held.TrySetResult()) _stored.Task.Wait(LastResort.Limit);
                return seen;
            }
        }

        public void Hold() => _holds = true;

        public void Release() => _stored.TrySetResult();

        public async ValueTask<long> ApplyAsync(LogEntry entry, CancellationToken token)
        {
            var applied = await inner.ApplyAsync(entry, token);
            if (entry.IsSnapshot) _stored.TrySetResult();
            return applied;
        }

        public ValueTask ReclaimGarbageAsync(long watermark, CancellationToken token) => inner.ReclaimGarbageAsync(watermark, token);
    }

    private sealed record SentSnapshot(string Json, bool BreaksOff = false) : ISnapshot
    {
        public long Index => FarAhead;

        public long Term => 1;

        public long? Length => null;

        public bool IsReusable => false;

        public async ValueTask WriteToAsync<TWriter>(TWriter writer, CancellationToken token) where TWriter : IAsyncBinaryWriter
        {
            await writer.Invoke(Encoding.UTF8.GetBytes(Json), token);
            if (BreaksOff) throw new EndOfStreamException();
        }
    }
}
