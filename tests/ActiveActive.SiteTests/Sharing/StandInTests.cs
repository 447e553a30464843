using System.Collections.Concurrent;
using System.Diagnostics;
using ActiveActive.Arbitration;
using ActiveActive.Tests.Habits;
using Orleans.Storage;

namespace ActiveActive.Tests.Sharing;

/// <summary>S14: the storage of an unchanged grain looks and fails like its provider.</summary>
public sealed class StandInTests(SharedSites shared) : IClassFixture<SharedSites>
{
    private readonly string _key = ScriptedSites.NewKey();
    private readonly ActivityTraceId _trace = ActivityTraceId.CreateRandom();

    [Fact]
    public Task Span_OfAWrite_NamesTheProvider() => RequireMemoryInSpanAsync<Declared>(shared.Sites);

    [Fact]
    public async Task Span_OfAWriteToTheDefaultProvider_NamesThat()
    {
        await using var sites = await ScriptedSites.StartSharedAsync(silo => silo.AddMemoryGrainStorageAsDefault());

        await RequireMemoryInSpanAsync<Unnamed>(sites);
    }

    /// <summary>S5: what the method did before its write may have been a payment.</summary>
    [Fact]
    public async Task Method_WhoseFirstWriteIsRefused_IsNotRepeatedByAFrontEnd()
    {
        await using var app = await FrontEnds.StartAsync(shared.Sites);
        var runs = 0;

        var failure = await Assert.ThrowsAsync<OrleansException>(
            () => app.Services.GetRequiredService<IGrainFactory>().Script<Declared>(_key).DoAsync(g =>
            {
                Interlocked.Increment(ref runs);
                g.GrainContext.GetComponent<StrongActivation>()!.DistrustMemory();
                return g.Page.WriteStateAsync();
            }));

        Assert.IsType<OwnerUnreachableException>(failure.InnerException);
        Assert.Equal(1, runs);
    }

    private async Task RequireMemoryInSpanAsync<TGrain>(ScriptedSites sites) where TGrain : Paged
    {
        var providers = new ConcurrentQueue<object?>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "Microsoft.Orleans.Storage",
            Sample = (ref options) => options.Parent.TraceId == _trace ? ActivitySamplingResult.AllData : ActivitySamplingResult.None,
            ActivityStopped = span =>
            {
                if (span.TraceId == _trace) providers.Enqueue(span.GetTagItem("orleans.storage.provider"));
            },
        };
        ActivitySource.AddActivityListener(listener);

        await sites.A.Grains.Script<TGrain>(_key).DoAsync(async g =>
        {
            using var parent = new Activity("test").SetParentId(_trace, ActivitySpanId.CreateRandom()).Start();
            await g.IncrementAsync();
        });

        Assert.Equal([nameof(MemoryGrainStorage)], providers);
    }
}
