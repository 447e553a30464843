using ActiveActive.Crdts;
using ActiveActive.Replication;
using Microsoft.Extensions.Options;
using Shop.Contracts;
using TextSet = ActiveActive.Crdts.AddWinsSet<string, ActiveActive.Crdts.TextCodec>;

[assembly: RegisterProvider("ActiveActive.Drills.Silo", "Package", "ActiveActive", typeof(ActiveActive.Silo.Trials.TrialHosting))]

namespace ActiveActive.Silo.Trials;

/// <summary>
/// Exposes the replicated test state as this silo sees it and as the site's store holds it. A gateway may ask any silo, so one silo's
/// divergent view (from a stale directory entry or a stray activation) shows only if each is asked.
/// </summary>
internal sealed class TrialHosting : ISiloPackage
{
    /// <summary>Adds <c>/test/*</c>, which requires the operations key, if faults are enabled.</summary>
    public void AddTo(ISiloBuilder silo, SiloSettings settings)
    {
        if (settings.Faults.Enabled) silo.Services.AddSingleton<StoredTestState>().AddSingleton(new OperatorsPage(Map));
    }

    private static void Map(IEndpointRouteBuilder app)
    {
        var stored = app.ServiceProvider.GetRequiredService<StoredTestState>();
        var answered = app.MapGroup("/test/replicated");
        answered.MapGet("/set/{key}", (string key, IGrainFactory grains, CancellationToken aborted) =>
            AnswerAsync(() => grains.GetGrain<IReplicatedSetGrain>(key).Get(aborted)));
        answered.MapGet("/counter/{key}", (string key, IGrainFactory grains, CancellationToken aborted) =>
            AnswerAsync(() => grains.GetGrain<IReplicatedCounterGrain>(key).Get(aborted)));
        var held = app.MapGroup("/test/stored");
        held.MapGet("/set/{key}", (string key, IGrainFactory grains, CancellationToken aborted) => AnswerAsync(async () =>
        {
            var set = await stored.ReadAsync<TextSet>(grains.GetGrain<IReplicatedSetGrain>(key).GetGrainId(), "set", aborted);
            return new ReplicatedSet([.. set.Value.Items], (long)set.Context.Count);
        }));
        held.MapGet("/counter/{key}", (string key, IGrainFactory grains, CancellationToken aborted) => AnswerAsync(async () =>
        {
            var counter = await stored.ReadAsync<TwoWayCounter>(
                grains.GetGrain<IReplicatedCounterGrain>(key).GetGrainId(), "counter", aborted);
            return new ReplicatedCounter((long)counter.Value.Count, (long)counter.Context.Count);
        }));
    }

    /// <summary>A silo that is starting, stopping or evicted cannot answer; that is not a failure and is not logged.</summary>
    private static async Task<IResult> AnswerAsync<T>(Func<Task<T>> ask)
    {
        try
        {
            return Results.Ok(await ask());
        }
        catch (Exception error)
            when (error is ActiveActiveException or OrleansException or TimeoutException or OperationCanceledException
                or InvalidOperationException or ObjectDisposedException)
        {
            return Results.Problem(
                error.Message, title: "The silo does not answer now", statusCode: StatusCodes.Status503ServiceUnavailable);
        }
    }
}

/// <summary>Reads the site's store directly, bypassing grains, over its own lazily opened connection.</summary>
/// <remarks>Safe for concurrent use.</remarks>
internal sealed class StoredTestState(IServiceProvider services) : IAsyncDisposable
{
    private readonly SemaphoreSlim _connecting = new(1, 1);
    private ReplicatedStore? _store;

    /// <summary>Reads a grain's state; empty for an unknown grain.</summary>
    /// <param name="grain">The grain.</param>
    /// <param name="state">Name of its state.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    /// <exception cref="ActiveActiveException">The store did not answer.</exception>
    public async Task<Causal<T>> ReadAsync<T>(
        GrainId grain, string state, CancellationToken cancellationToken) where T : class, IDotStore<T>
    {
        var store = await ConnectAsync(cancellationToken);
        var record = await store.ReadStateAsync(store.Keys.Grain(grain.ToString(), state).ToString(), cancellationToken);
        return record.Version == 0 ? Causal<T>.Empty : Causal<T>.Decode(record.State);
    }

    public async ValueTask DisposeAsync()
    {
        if (_store is { } store) await store.DisposeAsync();
        _connecting.Dispose();
    }

    private async Task<ReplicatedStore> ConnectAsync(CancellationToken cancellationToken)
    {
        if (_store is { } connected) return connected;
        await _connecting.WaitAsync(cancellationToken);
        try
        {
            return _store ??= await ReplicatedStore.ConnectAsync(
                services.GetRequiredService<IOptions<ReplicationOptions>>().Value.Store, () => Guid.NewGuid().ToString("n"),
                services.GetRequiredService<TimeProvider>(),
                services.GetRequiredService<ILogger<ReplicatedStore>>(), cancellationToken);
        }
        finally
        {
            _connecting.Release();
        }
    }
}
