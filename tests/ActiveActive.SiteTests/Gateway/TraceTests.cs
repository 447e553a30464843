using System.Collections.Concurrent;
using System.Diagnostics;

namespace ActiveActive.Tests.Gateway;

/// <summary>
/// With a collector named, the request and the grain calls that it makes are parts of one trace; without one there is none.
/// </summary>
[Collection<OnShopGateway>]
public sealed class TraceTests(ShopGateway shop)
{
    [Fact]
    public async Task Request_WithACollector_AndItsGrainCalls_AreOneTrace()
    {
        // Nobody listens there: what is not delivered is dropped.
        await using var gateway = await RunningGateway.StartAsync(shop.Sites, null, "OTEL_EXPORTER_OTLP_ENDPOINT=http://127.0.0.1:1");
        await gateway.WaitForSitesAsync();
        var (trace, spans) = (ActivityTraceId.CreateRandom(), new ConcurrentQueue<string>());
        var answered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var listener = new ActivityListener
        {
            ShouldListenTo = _ => true,
            Sample = (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllData,
            ActivityStopped = span =>
            {
                if (span.TraceId != trace) return;
                spans.Enqueue(span.Source.Name);
                if (span.Source.Name == "Microsoft.AspNetCore") answered.TrySetResult();
            },
        };
        ActivitySource.AddActivityListener(listener);

        using var request = new HttpRequestMessage(HttpMethod.Get, "/shop/carts/traced");
        request.Headers.Add("traceparent", $"00-{trace}-{ActivitySpanId.CreateRandom()}-01");
        (await gateway.Public.SendAsync(request, TestContext.Current.CancellationToken)).EnsureSuccessStatusCode();

        // The request's own span ends after its answer has gone.
        await answered.Task.WaitAsync(LastResort.Limit, TestContext.Current.CancellationToken);
        Assert.Contains(spans, source => source.StartsWith("Microsoft.Orleans", StringComparison.Ordinal));
    }
}
