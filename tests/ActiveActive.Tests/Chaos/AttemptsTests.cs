using System.Net;
using ActiveActive.Drills.Histories;

namespace ActiveActive.Tests.Chaos;

/// <summary>What is recorded of a call that was sent several times is no more than its client knows.</summary>
public sealed class AttemptsTests
{
    private static readonly GatewayCall Call = GatewayCall.Write(HttpMethod.Post, TransactionClient.Path, [], "id");

    [Theory]
    [InlineData(RecordedOutcome.Applied, "200")]
    [InlineData(RecordedOutcome.NotApplied, "503 not-applied")]
    [InlineData(RecordedOutcome.Applied, "504 unknown", "503 not-applied", "200")]
    [InlineData(RecordedOutcome.Unknown, "504 unknown", "503 not-applied", "503 not-applied")]
    [InlineData(RecordedOutcome.Unknown, "504 unknown", "409 not-applied")]
    [InlineData(RecordedOutcome.Unknown, "broken", "504 unknown", "503 not-applied")]
    public async Task WhileInDoubtAsync_SomeAnswers_ComeToWhatIsKnown(RecordedOutcome outcome, params string[] answers)
    {
        using var gateway = new ScriptedGateway(answers);
        using var http = new HttpClient(gateway);

        var told = await Over(http).WhileInDoubtAsync(Call, 3, CancellationToken.None, TestContext.Current.CancellationToken);

        Assert.Equal((outcome, answers.Length), (told.Outcome, gateway.Calls));
    }

    [Theory]
    [InlineData(404, "404 not-applied", "404 not-applied", "404 not-applied")]
    [InlineData(200, "503 not-applied", "broken", "504 unknown", "200")]
    public async Task WhereServedAsync_Refusals_EndItOnlyWhenTheyWillNotPass(int status, params string[] answers)
    {
        using var gateway = new ScriptedGateway(answers);
        using var http = new HttpClient(gateway);

        var last = await Over(http).WhereServedAsync(Call, TimeSpan.FromHours(1), TestContext.Current.CancellationToken);

        Assert.Equal((status, answers.Length), (last.Status, gateway.Calls));
    }

    private static Attempts Over(HttpClient http)
    {
        var time = new HastyTime();
        return new(new TestCaller(http, ["http://own"], "a", time), new Pace(new Random(1), time, TimeSpan.MaxValue), time);
    }

    /// <summary>Every pause is over at once.</summary>
    private sealed class HastyTime : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, TimeSpan.Zero, period);
    }

    private sealed class ScriptedGateway(string[] answers) : HttpMessageHandler
    {
        public int Calls { get; private set; }

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            answers[Calls++].Split(' ') is [not "broken" and var status, .. var outcome]
                ? Task.FromResult(new HttpResponseMessage(Enum.Parse<HttpStatusCode>(status))
                {
                    Content = new StringContent($$"""{"outcome":"{{string.Concat(outcome)}}"}"""),
                })
                : throw new HttpRequestException(HttpRequestError.ResponseEnded);
    }
}
