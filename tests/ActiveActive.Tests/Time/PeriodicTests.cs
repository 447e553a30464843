using System.Threading.Channels;
using Microsoft.Extensions.Time.Testing;

namespace ActiveActive.Tests.Time;

public sealed class PeriodicTests : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly FakeTimeProvider _clock = new();
    private readonly CancellationTokenSource _stop = new();

    public void Dispose() => _stop.Dispose();

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 1)]
    public async Task Run_StoppedBeforeTheFirstTick_HasRunOnlyIfAskedToAndEndsNormally(bool runsAtOnce, int expected)
    {
        var runs = 0;
        var running = new Periodic(Interval, _clock) { RunsAtOnce = runsAtOnce }.RunAsync(() => runs++, _stop.Token);

        await _stop.CancelAsync();
        await running;

        Assert.Equal(expected, runs);
    }

    [Fact]
    public async Task Run_WorkFailsWithAHandler_ReportsEachFailureAndRunsAgain()
    {
        var errors = Channel.CreateUnbounded<string>();
        var runs = 0;
        var periodic = new Periodic(Interval, _clock) { OnError = error => errors.Writer.TryWrite(error.Message) };
        var running = periodic.RunAsync(() => throw new OperationCanceledException($"run {++runs}"), _stop.Token);

        foreach (var expected in new[] { "run 1", "run 2" })
        {
            _clock.Advance(Interval);
            Assert.Equal(expected, await errors.Reader.ReadAsync(TestContext.Current.CancellationToken));
        }

        await _stop.CancelAsync();
        await running;
    }

    [Fact]
    public async Task Run_WorkFailsWhileItIsStopped_EndsNormallyAndReportsNothing()
    {
        var work = new TaskCompletionSource();
        var errors = new List<Exception>();
        var running = new Periodic(Interval, _clock) { RunsAtOnce = true, OnError = errors.Add }.RunAsync(_ => work.Task, _stop.Token);

        await _stop.CancelAsync();
        work.SetException(new IOException());
        await running;

        Assert.Empty(errors);
    }

    [Fact]
    public async Task Run_WorkFailsWithoutAHandler_EndsWithThatFailure()
    {
        var running = new Periodic(Interval, _clock).RunAsync(() => throw new InvalidOperationException(), _stop.Token);

        _clock.Advance(Interval);

        await Assert.ThrowsAsync<InvalidOperationException>(() => running);
    }
}
