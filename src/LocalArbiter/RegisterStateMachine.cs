using System.Buffers;
using System.Threading.Channels;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Arbiter;
using DotNext.IO;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;

namespace ActiveActive.LocalArbiter;

/// <summary>
/// The register built from the Raft log: every entry is a command of <see cref="EmbeddedArbiterProtocol"/>. Reads go through the log too:
/// they change nothing, but their log position makes them linearizable without trusting a leader's clock.
/// </summary>
internal sealed class RegisterStateMachine(DirectoryInfo location, int snapshotEvery) : SimpleStateMachine(location)
{
    private readonly Lock _gate = new();
    private readonly ArbiterRegister _register = new();
    private readonly List<(string Prefix, ChannelWriter<ArbiterRevision> Hints)> _observers = [];

    public ArbiterRevision Revision
    {
        get
        {
            lock (_gate) return _register.Revision;
        }
    }

    public int ObserverCount
    {
        get
        {
            lock (_gate) return _observers.Count;
        }
    }

    public void Observe(string prefix, ChannelWriter<ArbiterRevision> hints)
    {
        lock (_gate)
        {
            _observers.Add((prefix, hints));
            hints.TryWrite(_register.Revision);
        }
    }

    public void Forget(ChannelWriter<ArbiterRevision> hints)
    {
        lock (_gate) _observers.RemoveAll(o => o.Hints == hints);
    }

    protected override ValueTask<bool> ApplyAsync(LogEntry entry, CancellationToken token)
    {
        // A new leader's own entry and membership entries carry no command.
        if (!entry.IsConfiguration && entry.TryGetPayload(out var payload) && payload.Length > 0)
        {
            var command = EmbeddedArbiterProtocol.DecodeCommand(payload.ToArray());
            var answer = Apply(command);
            (entry.Context as LoggedCommand)?.Settle(command, answer);
        }

        return ValueTask.FromResult(entry.Index % snapshotEvery == 0);
    }

    protected override async ValueTask PersistAsync(IAsyncBinaryWriter writer, CancellationToken token)
    {
        byte[] snapshot;
        lock (_gate)
        {
            snapshot = System.Text.Json.JsonSerializer.SerializeToUtf8Bytes(
                new EmbeddedArbiterSnapshot(_register.Revision.Value, [.. _register.Entries.Select(EmbeddedArbiterEntry.Of)]),
                EmbeddedArbiterJson.Default.EmbeddedArbiterSnapshot);
        }

        await writer.Invoke(snapshot, token);
    }

    protected override async ValueTask RestoreAsync(FileInfo snapshotFile, CancellationToken token)
    {
        await using var file = snapshotFile.OpenRead();
        var snapshot = await System.Text.Json.JsonSerializer.DeserializeAsync(
            file, EmbeddedArbiterJson.Default.EmbeddedArbiterSnapshot, token)
            ?? throw new InvalidDataException($"{snapshotFile.FullName} holds no snapshot; restore the folder from another member.");
        lock (_gate) _register.Restore(new(snapshot.Revision), snapshot.Entries.Select(e => e.ToEntry()));
    }

    private EmbeddedArbiterAnswer Apply(EmbeddedArbiterCommand command)
    {
        lock (_gate)
        {
            if (command.Keys is { } keys) return Answer(_register.Read(keys));
            if (command.Prefix is { } prefix) return Answer(_register.List(prefix));
            var transaction = command.ToTransaction();
            var outcome = _register.Apply(transaction);
            if (outcome.Status != ArbiterCommitStatus.Committed)
                return new(false, _register.Revision.Value, [.. outcome.Current.Select(EmbeddedArbiterEntry.Of)]);
            Notify(transaction, outcome.Revision);
            return new(true, outcome.Revision.Value, []);
        }
    }

    private void Notify(ArbiterTransaction transaction, ArbiterRevision revision)
    {
        foreach (var (prefix, hints) in _observers)
            if (transaction.Writes.Any(w => w.Kind != ArbiterWriteKind.Compare && w.Key.StartsWith(prefix, StringComparison.Ordinal)))
                hints.TryWrite(revision);
    }

    private static EmbeddedArbiterAnswer Answer(ArbiterRead read) =>
        new(true, read.Revision.Value, [.. read.Entries.Select(EmbeddedArbiterEntry.Of)]);
}

/// <summary>
/// A command in the Raft log, with a unique name and its waiter. The log library completes the waiter of an index with whatever is applied
/// there, which may be another leader's entry. Without the name, a commit that never happened would be acknowledged.
/// </summary>
internal sealed class LoggedCommand : TaskCompletionSource<EmbeddedArbiterAnswer>
{
    private readonly string _name = Guid.NewGuid().ToString("n");

    /// <summary>Names a command.</summary>
    public LoggedCommand(EmbeddedArbiterCommand command) : base(TaskCreationOptions.RunContinuationsAsynchronously) =>
        Entry = EmbeddedArbiterProtocol.Encode(command with { Name = _name });

    /// <summary>What the log is given.</summary>
    public byte[] Entry { get; }

    /// <summary>Completes the waiter when any command is applied at this command's index.</summary>
    public void Settle(EmbeddedArbiterCommand applied, EmbeddedArbiterAnswer answer)
    {
        if (applied.Name == _name) TrySetResult(answer);
        else TrySetException(new IOException("another leader's entry has replaced this command in the log"));
    }
}
