using ActiveActive.Operations;
using ActiveActive.Silo;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace ActiveActive.Tests.Silo;

/// <summary>Orleans dashboard data is collected only while somebody is watching.</summary>
public sealed class DashboardCollectorTests
{
    [Fact]
    public async Task Collector_RunsFromTheFirstLookUntilTheLastIsLongAgo_AndAgain()
    {
        var (audience, time, runs) = (new DashboardAudience(), new FakeTimeProvider(), new Runs());
        using var collector = new DashboardCollector(audience, () => new Collecting(runs), time, NullLogger<DashboardCollector>.Instance);
        await collector.StartAsync(TestContext.Current.CancellationToken);
        Assert.False(runs.Begun.Task.IsCompleted);

        for (var visit = 0; visit < 2; visit++)
        {
            await audience.ExecuteCommand(1, null);
            await runs.Begun.Task.WaitAsync(LastResort.Limit, TestContext.Current.CancellationToken);
            // Each pass may come before the collector has begun to wait.
            while (!runs.Ended.Task.IsCompleted)
            {
                time.Advance(DashboardVisits.Patience);
                await Task.Yield();
            }

            runs.Renew();
        }

        await collector.StopAsync(TestContext.Current.CancellationToken);
    }

    private sealed class Runs
    {
        public TaskCompletionSource Begun { get; private set; } = New();

        public TaskCompletionSource Ended { get; private set; } = New();

        public void Renew() => (Begun, Ended) = (New(), New());

        private static TaskCompletionSource New() => new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private sealed class Collecting(Runs runs) : ILifecycleParticipant<ISiloLifecycle>, IAsyncDisposable
    {
        public void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe<Collecting>(ServiceLifecycleStage.Active, _ =>
        {
            runs.Begun.SetResult();
            return Task.CompletedTask;
        });

        public ValueTask DisposeAsync()
        {
            runs.Ended.SetResult();
            return ValueTask.CompletedTask;
        }
    }
}
