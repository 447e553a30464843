using System.Buffers;
using System.Text;
using ActiveActive.SiteLink;
using Microsoft.Extensions.Time.Testing;
using static ActiveActive.Tests.SiteLink.LinkHost;

namespace ActiveActive.Tests.SiteLink;

/// <summary>Calls use pooled objects: nothing meant for one call may reach the next user of its object.</summary>
public sealed class PendingCallTests
{
    /// <summary>System timers fire a few milliseconds early. An unanswered call must still time out, and its handler with it.</summary>
    [Fact]
    public async Task Timeout_TimersAreEarly_EndsTheCallAndItsHandler()
    {
        var due = TimeSpan.FromSeconds(1);
        var handler = new ScriptedHandler { Blocks = true };
        await using var pair = await LinkPair.StartAsync();
        var clock = new EarlyClock(pair.Clock.GetUtcNow());
        await using var answering = await LinkHost.StartAsync(
            B, "b-2", pair.Files[B], clock, [(A, ["https://127.0.0.1:1"])], services: s => s.Add(handler));
        await using var caller = await LinkHost.StartAsync(A, "a-2", pair.Files[A], clock, [(B, [answering.Url])]);
        await caller.Link.GetPeer(B).WaitForConnectionAsync().WaitAsync(Limit);
        caller.Faults.Inject(new(B, SiteLinkDirection.Incoming, true, TimeSpan.Zero, TimeSpan.FromMinutes(1)));
        var call = caller.Link.GetPeer(B).CallAsync("test", new byte[1], due).AsTask();
        await handler.Entered.Task.WaitAsync(Limit);

        clock.Advance(due - EarlyClock.Early);
        Assert.False(call.IsCompleted);
        clock.Advance(2 * EarlyClock.Early);

        var failure = await Assert.ThrowsAsync<SiteLinkException>(() => call.WaitAsync(Limit));
        Assert.Equal(SiteLinkError.DeadlineExceeded, failure.Error);
        await handler.Cancelled.Task.WaitAsync(Limit);
    }

    [Fact]
    public async Task Answer_ComesLateAndAnotherCallEndedUnsent_IsNotTakenForTheNextCalls()
    {
        await using var pair = await LinkPair.StartAsync(o => o.MaxCallsInFlight = 2);
        var due = TimeSpan.FromMilliseconds(500);
        pair.Answering.Faults.Inject(new(A, SiteLinkDirection.Outgoing, true, TimeSpan.Zero, TimeSpan.FromMinutes(1)));
        var late = pair.Peer.CallAsync("sitelink.echo", "late"u8.ToArray(), due).AsTask();
        Assert.True(SpinWait.SpinUntil(() => pair.Peer.Status.QueuedBytes == 0, Limit), "the request never left the queue");
        using var slow = new SlowRequest();
        var writing = pair.Peer.CallAsync("sitelink.echo", slow.Memory, Deadline).AsTask();
        await slow.Reading.WaitAsync(Limit);
        pair.Clock.Advance(due);
        await Assert.ThrowsAsync<SiteLinkException>(() => late.WaitAsync(Limit));

        using var cancel = new CancellationTokenSource();
        var unsent = pair.Peer.CallAsync("sitelink.echo", "unsent"u8.ToArray(), Deadline, cancel.Token).AsTask();
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => unsent.WaitAsync(Limit));
        var next = pair.Peer.CallAsync("sitelink.echo", "next"u8.ToArray(), Deadline).AsTask();
        slow.GoOn();
        Assert.True(SpinWait.SpinUntil(() => pair.Peer.Status.QueuedBytes == 0, Limit), "the requests never left the queue");
        pair.Answering.Faults.HealAll();

        Assert.Equal("next", Encoding.ASCII.GetString((await next.WaitAsync(Limit)).Span));
        await writing.WaitAsync(Limit);
    }

    /// <summary>
    /// The timer finds a call overdue just as it completes and its object is reused. Who gets the lock next is up to the scheduler, so the
    /// test runs many rounds under heavy contention.
    /// </summary>
    [Fact]
    public async Task Timeout_CallEndsMeanwhileAndItsObjectIsUsedAgain_LeavesTheNextCallAlone()
    {
        var due = TimeSpan.FromMilliseconds(1);
        await using var pair = await LinkPair.StartAsync(services: s => s.Add(new ScriptedHandler { Blocks = true }));
        var clock = new LookedAtClock(pair.Clock.GetUtcNow());
        await using var caller = await LinkHost.StartAsync(
            A, "a-2", pair.Files[A], clock, [(B, [pair.Answering.Url])], o => o.MaxCallsInFlight = 1);
        var peer = caller.Link.GetPeer(B);
        await peer.WaitForConnectionAsync().WaitAsync(Limit);

        for (var round = 0; round < 200; round++)
        {
            using var cancelOverdue = new CancellationTokenSource();
            using var cancelNext = new CancellationTokenSource();
            var overdue = Begin(due, cancelOverdue.Token);
            Assert.True(SpinWait.SpinUntil(() => peer.Status.QueuedBytes == 0, Limit), "the request never left the queue");
            var call = clock.Call!;
            ValueTask next = default;
            using var trying = new ManualResetEventSlim();
            // Waking this thread delays the timer's thread after each unlock. The other thread spins, and gets there first.
            var sleeper = new Thread(() =>
            {
                Monitor.Enter(call);
                Monitor.Exit(call);
            });
            var successor = new Thread(() =>
            {
                trying.Set();
                while (!Monitor.TryEnter(call)) Thread.SpinWait(1);
                cancelOverdue.Cancel();
                SpinWait.SpinUntil(() => overdue.IsCompleted, Limit);
                Assert.ThrowsAny<Exception>(() => overdue.GetAwaiter().GetResult());
                next = Begin(Deadline, cancelNext.Token);
                Monitor.Exit(call);
            });
            clock.Look = () =>
            {
                sleeper.Start();
                SpinWait.SpinUntil(() => sleeper.ThreadState.HasFlag(ThreadState.WaitSleepJoin), Limit);
                successor.Start();
                trying.Wait(Limit);
            };

            clock.Advance(due);
            successor.Join();
            sleeper.Join();

            Assert.False(next.IsCompleted, $"round {round}: the time-out of one call ended the next one");
            await cancelNext.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => next.AsTask().WaitAsync(Limit));
        }

        ValueTask Begin(TimeSpan deadline, CancellationToken cancel) =>
            peer.CallAsync("test", new byte[1], new ArrayBufferWriter<byte>(), deadline, cancel);
    }

    /// <summary>A request that blocks its connection's only writer until the test releases it.</summary>
    private sealed class SlowRequest : MemoryManager<byte>
    {
        private readonly TaskCompletionSource _reading = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly ManualResetEventSlim _goOn = new();

        public override Memory<byte> Memory => CreateMemory(1);

        public Task Reading => _reading.Task;

        public void GoOn() => _goOn.Set();

        public override Span<byte> GetSpan()
        {
            _reading.TrySetResult();
            _goOn.Wait(Limit);
            return new byte[1];
        }

        public override MemoryHandle Pin(int elementIndex = 0) => throw new NotSupportedException();

        public override void Unpin()
        {
        }

        protected override void Dispose(bool disposing) => _goOn.Dispose();
    }

    /// <summary>Finds the pooled object by its timer, and signals once when a thread holding its lock reads the time.</summary>
    private sealed class LookedAtClock(DateTimeOffset start) : FakeTimeProvider(start)
    {
        private Action? _look;

        public object? Call { get; private set; }

        public Action Look
        {
            set => Volatile.Write(ref _look, value);
        }

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (state is PendingCall) Call = state;
            return base.CreateTimer(callback, state, dueTime, period);
        }

        public override long GetTimestamp()
        {
            if (Call is { } call && Monitor.IsEntered(call)) Interlocked.Exchange(ref _look, null)?.Invoke();
            return base.GetTimestamp();
        }
    }
}
