using System.Text.Json;
using ActiveActive.Arbitration;
using ActiveActive.Replication;
using ActiveActive.Store;

namespace ActiveActive.Silo;

/// <summary>Keeps a silo from starting on another's store or arbiter, before it has written anything, and labels its own (O7).</summary>
/// <remarks>What does not answer at the start is compared when it is admitted, through the <see cref="StoreClaim"/>.</remarks>
internal sealed partial class InstallationGuard(
    SiloSettings settings, SiteConnections connections, IServiceProvider services, TimeProvider time, ILogger<InstallationGuard> logger)
    : BackgroundLoop, ILifecycleParticipant<ISiloLifecycle>
{
    private const int FirstLooks = 120;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(5);

    private readonly GuardedStore[] _stores =
    [
        .. ShardHosting.StoresOf(settings.Store)
            .Select(store => new GuardedStore(settings, connections, store.Number, store.Key, store.Options)),
    ];

    /// <summary>The incarnation under which each store was seen with its label. The next may have lost it.</summary>
    private readonly Dictionary<int, string> _labelled = [];
    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private IArbiter? Arbiter => settings.Arbiter.Kind.Length == 0 ? null : services.GetRequiredService<IArbiter>();

    public static void AddTo(IServiceCollection services, SiloSettings settings)
    {
        settings.Store.Claim = new(settings.Silo.ServiceId, settings.Site, number: 0);
        services.AddSingleton<InstallationGuard>();
        if (settings.Arbiter.Kind.Length > 0) services.AddSingleton<IInstallation, SiloInstallation>();
        // Without either, the store is only Orleans' own storage.
        if (!settings.Replication.Enabled && settings.Arbiter.Kind.Length == 0) return;
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(provider => provider.GetRequiredService<InstallationGuard>())
            .AddHostedService(provider => provider.GetRequiredService<InstallationGuard>());
    }

    public StoreClaim ClaimOf(int number) => _stores.Single(store => store.Number == number).Claim;

    public void Participate(ISiloLifecycle lifecycle)
    {
        lifecycle.Subscribe(nameof(InstallationGuard), ServiceLifecycleStage.RuntimeStorageServices - 4, CheckAsync);
        // Only once the stores are admitted: a silo that is refused must not leave its name in them.
        lifecycle.Subscribe(nameof(StoreLabel), ServiceLifecycleStage.RuntimeStorageServices + 2, async stop =>
        {
            await LabelAsync(stop);
            _started.SetResult();
        });
    }

    protected override async Task RunAsync(CancellationToken stoppingToken)
    {
        await _started.Task.WaitAsync(stoppingToken);
        // A new installation's first events wait for its id.
        for (var looks = 0; ; looks++)
        {
            var isNew = Arbiter is not null && looks < FirstLooks && _stores[0].Claim.Label.Installation is null;
            await Task.Delay(isNew ? Period / 10 : Period, time, stoppingToken);
            await LabelAsync(stoppingToken);
        }
    }

    private static void Refuse(string? reason)
    {
        if (reason is not null) throw new StoreException(CallOutcome.NotApplied, reason);
    }

    private async Task CheckAsync(CancellationToken cancellationToken)
    {
        // The stores first: they are labelled after their arbiter.
        var looks = await Task.WhenAll(_stores.Select(store => UnlessAwayAsync(store.LookAsync(cancellationToken))));
        if (services.GetService<ArbiterPair>() is { } pair) Refuse(await UnlessAwayAsync(pair.RefuseAsync(cancellationToken)));
        var view = Arbiter is { } arbiter ? await UnlessAwayAsync(arbiter.ViewAsync(cancellationToken)) : null;
        Refuse(view?.RefuseService(settings.Silo.ServiceId));
        foreach (var (store, look) in _stores.Zip(looks))
        {
            store.Claim.Label = store.Claim.Label with { Installation = view?.Installation?.Id ?? look?.Label.Installation };
            if (look is null) continue;
            Refuse(view?.RefuseStore(store.Name, look.Label, look.Mark) ?? store.Claim.Label.Refuse(look.Label));
            if (look.Restoring.Length > 0) Refuse($"the store {store.Name} is refused: {Incarnations.WhyClosed(look.Restoring)}");
            Refuse(view?.RefuseUnproven(store.Name, look.Label, look.Mark));
        }

        if (view is { Groups: > 0 and var groups } && groups != settings.Strong.Groups)
            Refuse($"the arbiter has {groups} groups, for the life of the data: correct Strong:Groups, which is {settings.Strong.Groups}.");
    }

    private async Task LabelAsync(CancellationToken cancellationToken)
    {
        foreach (var store in _stores)
            if (IncarnationOf(store) is { } life && _labelled.GetValueOrDefault(store.Number) != life
                && await UnlessAwayAsync(TryLabelAsync(store, life, cancellationToken)))
                _labelled[store.Number] = life;
    }

    /// <returns>False while it is not safe to tell.</returns>
    private async Task<bool> TryLabelAsync(GuardedStore store, string life, CancellationToken cancellationToken)
    {
        if (Arbiter is { } arbiter)
        {
            var view = await arbiter.ViewAsync(cancellationToken);
            if (view.MarkOf(store.Name) != life || (view.Installation is null && !view.IsInSync(life))) return false;
            var installation = await arbiter.LabelAsync(settings.Silo.ServiceId, store.Claim.Label.Installation, cancellationToken);
            store.Claim.Label = store.Claim.Label with { Installation = installation.Id };
        }

        await store.LabelAsync(cancellationToken);
        return true;
    }

    /// <summary>Null until the store is admitted.</summary>
    private string? IncarnationOf(GuardedStore store)
    {
        if (Arbiter is null) return services.GetRequiredService<StoreConnection>().Store.Incarnation.Value;
        var strong = services.GetRequiredService<IStrongStore>();
        return ((strong as ShardedStrongStore)?[store.Number] ?? DurableStrongStore.Behind(strong))?.Admission.CurrentIfAny;
    }

    private async Task<T?> UnlessAwayAsync<T>(Task<T> asking)
    {
        try
        {
            return await asking;
        }
        catch (Exception error) when (error is ActiveActiveException or JsonException)
        {
            LogPutOff(logger, error.Message);
            return default;
        }
    }

    [LoggerMessage(1, LogLevel.Debug, "the labels of the stores and the arbiter are looked at later: {Reason}")]
    private static partial void LogPutOff(ILogger logger, string reason);
}
