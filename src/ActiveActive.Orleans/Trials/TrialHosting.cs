using ActiveActive.Crdts;
using ActiveActive.Replication;
using Microsoft.Extensions.Options;
using Shop.Contracts;
using TextSet = ActiveActive.Crdts.AddWinsSet<string, ActiveActive.Crdts.TextCodec>;

namespace ActiveActive.Silo.Trials;

/// <summary>
/// The replicated test state as this very silo answers it, and as the site's store holds it. A gateway asks whichever silo it likes; what
/// only one of them believes, from an old entry of its grain directory or in an activation that should not be there, shows only to who asks
/// each.
/// </summary>
internal static class TrialHosting
{
    /// <summary>Adds <c>/test/*</c> for who has the operations key; nothing without faults enabled.</summary>
    public static IServiceCollection AddTrials(this IServiceCollection services, FaultOptions options) =>
        options.Enabled ? services.AddSingleton<StoredTestState>().AddSingleton(new OperatorsPage(Map)) : services;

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

    /// <summary>A silo that starts, stops or was evicted cannot answer: that is no failure of it, and no news for its log.</summary>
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

/// <summary>Reads what the site's store holds, past every grain: over a connection of its own, made when it is first asked.</summary>
/// <remarks>Safe for concurrent use.</remarks>
internal sealed class StoredTestState(IServiceProvider services) : IAsyncDisposable
{
    private readonly SemaphoreSlim _connecting = new(1, 1);
    private ReplicatedStore? _store;

    /// <summary>Reads the state of a grain; that of an unknown one is empty.</summary>
    /// <param name="grain">The grain.</param>
    /// <param name="state">Name of its state.</param>
    /// <param name="cancellationToken">Gives up.</param>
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
