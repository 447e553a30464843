using System.Collections.Concurrent;
using ActiveActive.Testing;
using OpenTelemetry.Trace;

namespace ActiveActive.Tests.Operations;

/// <summary>Traces show the application's work, and nothing of what silos do by themselves.</summary>
/// <remarks>All hosts share a process, so each exports every span. Aspire sets <c>always_on</c>, which ignores a span's parent.</remarks>
public sealed class IdleTraceTests
{
    private static readonly ConcurrentDictionary<string, int> Calls = new();
    private static readonly System.Diagnostics.ActivitySource Marks = new("ActiveActive.Tests");

    [Fact]
    public Task Silos_Idle_SendNoSpans_AndACallAcrossSitesIsOneTrace() => OwnProcess.RunAsync(SilosAsync, "always_on");

    private static async Task SilosAsync(string sampler)
    {
        using var sink = new OtlpSink();
        await using var sites = await StartAsync(sink, sampler);
        var pages = sites.A.Services.GetRequiredService<Microsoft.AspNetCore.Hosting.Server.IServer>()
            .Features.Get<Microsoft.AspNetCore.Hosting.Server.Features.IServerAddressesFeature>()!.Addresses.Single();

        await GetAsync(pages, "/healthz", "/readyz", "/metrics", "/dashboard/", "/dashboard/DashboardCounters");
        await IdleAsync(sites, "IMembershipService", "IGrainTimerInvoker");
        Assert.Equal("", Names(await FlushAsync(sites, sink)));

        // Site a owns the seats. A call that nothing else traces starts a trace.
        await sites.B.Grains.GetGrain<ISeats>("hall").Take(1, OperationId.Parse("1"));
        await sites.B.Grains.GetGrain<IVotes>("tea").Cast(OperationId.Parse("2"));
        await sites.SettledAsync();
        await IdleAsync(sites, "IMembershipService", "IGrainTimerInvoker");
        var spans = await FlushAsync(sites, sink);
        Assert.True(spans.DistinctBy(span => span.Trace).Count() == 2, Names(spans));
        Assert.Equal(["strong change", "ISeats/Take", "ISeats/Take"], Ancestry(spans, "strong change"));
        Assert.Equal(["replicated change", "IVotes/Cast", "IVotes/Cast"], Ancestry(spans, "replicated change"));

        // What those calls started in the background does not go on in their traces.
        await IdleAsync(sites, "IMembershipService", "IGrainTimerInvoker");
        Assert.Equal(Names(spans), Names(await FlushAsync(sites, sink)));

        // A tick has no span, but the application's call from it has.
        await sites.A.Grains.GetGrain<ITracedTimerGrain>("x").Start();
        await Until.AnswerAsync(
            "the call from the timer", () => FlushAsync(sites, sink), all => all.Count(one => one.Name == "ITracedTimerGrain/Tick") == 2);
        spans = await FlushAsync(sites, sink);
        Assert.Single(spans, span => span is { Name: "ITracedTimerGrain/Tick", Parent: "" });
        Assert.DoesNotContain(spans, span => span.Name.StartsWith("IGrainTimerInvoker", StringComparison.Ordinal));
    }

    internal static Task<TwoSites> StartAsync(OtlpSink sink, string sampler, int silos = 2)
    {
        var options = new TwoSitesOptions { Silos = silos, Settings = { ["OTEL_TRACES_SAMPLER"] = sampler } };
        foreach (var (key, value) in sink.Settings) options.Settings[key] = value;
        return TwoSites.StartAsync(
            silo => silo.OnlyWarn()
                .AddActivityPropagation() // as Orleans' manual tells applications to
                .AddIncomingFault(Count).AddOutgoingFault(Count)
                // Frequent probes, and nobody is voted out for missing them.
                .Configure<Orleans.Configuration.ClusterMembershipOptions>(
                    members => (members.ProbeTimeout, members.NumMissedProbesLimit) = (TimeSpan.FromMilliseconds(100), 10_000)),
            options);

        static Task Count(IGrainCallContext call)
        {
            Calls.AddOrUpdate(call.InterfaceName.Split('.')[^1], 1, (_, count) => count + 1);
            return call.Invoke();
        }
    }

    internal static async Task GetAsync(string host, params string[] paths)
    {
        using var http = new HttpClient { Timeout = LastResort.Limit };
        foreach (var path in paths) (await http.GetAsync(host + path)).Dispose();
    }

    /// <summary>Waits until silos have seen six more calls of each of these kinds.</summary>
    internal static async Task IdleAsync(TwoSites sites, params string[] interfaces)
    {
        Calls.Clear();
        await sites.SettledAsync();
        await Until.HoldsAsync("background calls", () => Task.FromResult(
            interfaces.All(name => Calls.GetValueOrDefault(name) >= 6) ? null : string.Join(", ", Calls)));
    }

    /// <summary>A flush can return during a slow export. Exports keep their order, so a last span shows that all have come.</summary>
    internal static async Task<OtlpItem[]> FlushAsync(TwoSites sites, OtlpSink sink)
    {
        var last = Marks.StartActivity(nameof(FlushAsync), System.Diagnostics.ActivityKind.Server)!;
        last.Stop();
        Assert.True(sites.A.Services.GetRequiredService<TracerProvider>().ForceFlush());
        await Until.TrueAsync("the last span is exported", () => sink.Spans.Any(span => span.Id == last.SpanId.ToHexString()));
        return [.. sink.Spans.Where(span => span.Name != nameof(FlushAsync)).DistinctBy(span => span.Id)];
    }

    internal static string Names(OtlpItem[] spans) =>
        string.Join(", ", spans.CountBy(span => span.Name).Select(name => $"{name.Value} {name.Key}").Order(StringComparer.Ordinal));

    internal static List<string> Ancestry(OtlpItem[] spans, string name)
    {
        var span = Assert.Single(spans, span => span.Name == name);
        List<string> names = [name];
        while (span.Parent != "") names.Add((span = Assert.Single(spans, parent => parent.Id == span.Parent)).Name);
        return names;
    }
}

[Alias("tests.ITracedTimerGrain")]
public interface ITracedTimerGrain : IGrainWithStringKey
{
    [Alias("Start")]
    Task Start();

    [Alias("Tick")]
    Task Tick();
}

/// <summary>Calls another grain from a timer, once.</summary>
public sealed class TracedTimerGrain : Grain, ITracedTimerGrain
{
    public Task Start()
    {
        this.RegisterGrainTimer(
            () => GrainFactory.GetGrain<ITracedTimerGrain>("other").Tick(), TimeSpan.Zero, Timeout.InfiniteTimeSpan);
        return Task.CompletedTask;
    }

    public Task Tick() => Task.CompletedTask;
}
