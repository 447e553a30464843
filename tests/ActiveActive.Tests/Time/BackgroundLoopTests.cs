namespace ActiveActive.Tests.Time;

public sealed class BackgroundLoopTests
{
    [Fact]
    public async Task Loop_FailsWhileItIsStopped_EndsNormally()
    {
        using var loop = new ScriptedLoop();
        await loop.StartAsync(TestContext.Current.CancellationToken);
        await loop.Started.Task;

        var stopping = loop.StopAsync(TestContext.Current.CancellationToken);
        loop.Work.SetException(new IOException());
        await stopping;

        Assert.True(loop.ExecuteTask!.IsCompletedSuccessfully);
    }

    [Fact]
    public async Task Loop_FailsBeforeAStop_EndsWithThatFailure()
    {
        using var loop = new ScriptedLoop();
        await loop.StartAsync(TestContext.Current.CancellationToken);

        loop.Work.SetException(new IOException());

        await Assert.ThrowsAsync<IOException>(() => loop.ExecuteTask!);
    }

    private sealed class ScriptedLoop : BackgroundLoop
    {
        public TaskCompletionSource Started { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Work { get; } = new();

        protected override Task RunAsync(CancellationToken stoppingToken)
        {
            Started.SetResult();
            return Work.Task;
        }
    }
}
