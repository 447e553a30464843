using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using static ActiveActive.Tests.Ownership.OwnershipBench;

namespace ActiveActive.Tests.Ownership;

/// <summary>O4, F14: a busy group's log is not trimmed from under a backup or an install, and still stays short.</summary>
public sealed class TrimLagTests : IDisposable
{
    private static readonly StrongStateOptions Options = new();
    private readonly Dictionary<SiteId, GroupLog> _logs = new() { [A] = new("a0"), [B] = new("b0") };
    private readonly HeldGroup _held;
    private MonotonicTime _now = new(TimeSpan.FromHours(1));

    public TrimLagTests()
    {
        _held = new(new(Group, new Epoch(2), "n", A, [A, B], [new(A, "a0"), new(B, "b0")], Options.Timings, _now), "a0", 1 << 10);
        AnswerAllButInstalls();
    }

    public void Dispose() => _held.Dispose();

    [Fact]
    public void Log_OfABusyGroup_KeepsWhatAReaderWhoLooksEverySecondHasNotSeen()
    {
        for (var second = 0; second < 10; second++)
        {
            var seen = _logs[B].Committed;
            Write(seconds: 1, perTick: 50, bytes: 100);
            Assert.InRange(_logs[B].Base, seen - 1_500, seen);
        }

        Write(seconds: 4, perTick: 0, bytes: 0);
        Assert.Empty(_logs[A].Entries.Concat(_logs[B].Entries));
    }

    [Fact]
    public void Cells_DuringAnInstall_StandStillUntilTheLogIsLarge()
    {
        _held.Holder.OnSet([new(A, "a0")], [], _now);

        Write(seconds: 10, perTick: 10, bytes: 100);
        Assert.Equal((true, 0), (_held.Holder.IsCopying, _logs[A].Base));
        Write(seconds: 6, perTick: 1, bytes: 1 << 20);

        Assert.InRange(_logs[A].Entries.Sum(entry => entry.Body.Length), 30 << 20, 40 << 20);
    }

    private void Write(int seconds, int perTick, int bytes)
    {
        var body = new CommitBody("cell", [], [], new byte[bytes]).Encode();
        for (var end = _now + TimeSpan.FromSeconds(seconds); _now < end; _now += Options.TickEvery)
        {
            for (var i = 0; i < perTick; i++) _held.Holder.Submit(default, body, _now);
            AnswerAllButInstalls();
            _held.Holder.Tick(_now);
            _held.Trim(_now, Options);
            AnswerAllButInstalls();
        }
    }

    private void AnswerAllButInstalls()
    {
        while (_held.Holder.TakeOutput() is [_, ..] outputs)
            foreach (var output in outputs)
            {
                if (output is HolderCommitted committed) _held.OnCommitted(committed.Entries);
                if (output is not SendToStore { Request.Kind: not StoreRequestKind.Install } send) continue;
                var reply = send.Request.ApplyTo(_logs[send.Site]);
                if (send.Request.Kind == StoreRequestKind.Trim) _held.OnTrimmed(send.Site, A, reply.Confirmed);
                _held.Holder.OnReply(send.Site, send.Request, reply, _now);
            }
    }
}
