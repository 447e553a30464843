using System.Net;
using ActiveActive.Drills.Plans;

namespace ActiveActive.Tests.Drills;

/// <summary>The runner of every plan lets no wait pass unmet, no client fail unnoticed, and no load outlive its plan.</summary>
public sealed class PlanRunnerTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task StopLoad_WithACallInFlight_WaitsForItAndDoesNotAbortIt()
    {
        await using var runner = NewRunner(LastResort.Limit);
        var call = new TaskCompletionSource();
        var stopped = new TaskCompletionSource();
        runner.StartLoad((stop, abort) =>
        {
            stop.Register(stopped.SetResult);
            return [call.Task.WaitAsync(abort)];
        });

        var stopping = runner.StopLoadAsync(Cancellation);
        await stopped.Task.WaitAsync(LastResort.Limit, Cancellation);

        Assert.False(stopping.IsCompleted);
        call.SetResult();
        await stopping;
    }

    [Fact]
    public async Task StopLoad_AfterAClientFailed_ThrowsItsError()
    {
        await using var runner = NewRunner(LastResort.Limit);
        runner.StartLoad((_, _) => [Task.CompletedTask, Task.FromException(new InvalidOperationException())]);

        await Assert.ThrowsAsync<InvalidOperationException>(() => runner.StopLoadAsync(Cancellation));
    }

    [Fact]
    public async Task Dispose_WhileTheLoadRuns_StopsAndAbortsItWithoutAnError()
    {
        Task[] clients = [];

        await using (var runner = NewRunner(LastResort.Limit))
            runner.StartLoad((stop, abort) =>
                clients = [new TaskCompletionSource().Task.WaitAsync(stop), new TaskCompletionSource().Task.WaitAsync(abort)]);

        Assert.Equal([true, true], clients.Select(client => client.IsCanceled));
    }

    [Fact]
    public async Task Until_StatesThatChange_ReportsEachOnceAndEndsWhenNothingIsMissing()
    {
        await using var runner = NewRunner(LastResort.Limit);
        var states = new Queue<string?>(["down", "down", "starting", null]);
        var changes = new List<string>();

        await runner.UntilAsync(
            "a silo", () => Task.FromResult(states.Dequeue()), Cancellation,
            onChange: (previous, state) => changes.Add($"{previous}>{state}"));

        Assert.Equal([">down", "down>starting"], changes);
        Assert.Empty(states);
    }

    [Theory]
    [InlineData("it is down")]
    [InlineData("")]
    public async Task Until_StillMissingAtItsOwnTimeout_FailsWithWhatWasSeen(string state)
    {
        await using var runner = NewRunner(LastResort.Limit);

        var failure = await Assert.ThrowsAsync<StepFailedException>(
            () => runner.UntilAsync("a silo", () => Task.FromResult<string?>(state), Cancellation, within: TimeSpan.Zero));

        Assert.Equal($"waited 0 s for a silo: {state}", failure.Message);
    }

    [Fact]
    public async Task Until_Cancelled_IsNoFailedStep()
    {
        await using var runner = NewRunner(LastResort.Limit);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => runner.UntilAsync("a silo", () => Task.FromResult<string?>("it is down"), new CancellationToken(canceled: true)));
    }

    [Fact]
    public async Task Ask_RefusedAtFirst_ReturnsTheSuccess()
    {
        await using var runner = NewRunner(LastResort.Limit);

        Assert.Equal(200, (await AskAsync(runner, HttpStatusCode.ServiceUnavailable, HttpStatusCode.OK)).Status);
    }

    [Fact]
    public async Task Ask_RefusedAtTheTimeout_Fails()
    {
        await using var runner = NewRunner(TimeSpan.Zero);

        var failure = await Assert.ThrowsAsync<StepFailedException>(() => AskAsync(runner, HttpStatusCode.ServiceUnavailable));

        Assert.StartsWith("waited 0 s for site a to answer GET /test/plain/x: 503", failure.Message, StringComparison.Ordinal);
    }

    private static PlanRunner NewRunner(TimeSpan timeout) => new(TimeProvider.System, timeout, interval: TimeSpan.Zero);

    private static async Task<GatewayReply> AskAsync(PlanRunner runner, params HttpStatusCode[] answers)
    {
        using var gateway = new ScriptedGateway(new(answers));
        using var http = new HttpClient(gateway);
        var caller = new TestCaller(http, ["http://localhost"], "a", TimeProvider.System);
        return await runner.AskAsync(caller, GatewayCall.Get("/test/plain/x"), Cancellation);
    }

    private sealed class ScriptedGateway(Queue<HttpStatusCode> answers) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(new HttpResponseMessage(answers.Dequeue()) { Content = new StringContent("{}") });
    }
}
