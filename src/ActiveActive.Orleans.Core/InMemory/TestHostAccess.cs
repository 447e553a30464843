using ActiveActive.Arbitration;
using ActiveActive.Replication;
using ActiveActive.Silo.Import;

namespace ActiveActive.Silo.InMemory;

/// <summary>What a test's host needs from the inside of a silo, so that it knows neither strong state's engine nor replication's.</summary>
internal static class TestHostAccess
{
    /// <summary>Waits in real time, whatever the sites' clocks show, until it is cancelled.</summary>
    public static readonly Polling Polling = new(TimeProvider.System, TimeSpan.FromMilliseconds(10));

    /// <inheritdoc cref="RedirectedCalls.Backoff"/>
    public static Backoff RedirectBackoff => RedirectedCalls.Backoff;

    /// <summary>Sets <see cref="StrongStateOptions.StartGrace"/>.</summary>
    public static void SetStartGrace(IServiceCollection silo, TimeSpan grace) =>
        silo.Configure<StrongStateOptions>(strong => strong.StartGrace = grace);

    /// <summary>Whether an activation only passes calls on to the grain's owner.</summary>
    public static bool IsRelay(IGrainContext activation) => activation.GetComponent<StrongActivation>() is { IsRelay: true };

    /// <summary>Completes once a silo has read the ownership groups from the arbiter.</summary>
    public static Task WhenGroupsAreKnownAsync(IServiceProvider silo, CancellationToken cancellationToken) =>
        silo.GetService<IOwnership>()?.Locator.ListAsync().WaitAsync(cancellationToken) ?? Task.CompletedTask;

    /// <summary>Completes once a silo's store has all that it may be missing from another site.</summary>
    public static async Task WhenCompleteAsync(IServiceProvider silo, SiteId other, CancellationToken cancellationToken)
    {
        var store = silo.GetService<StoreConnection>()?.Store;
        for (var partition = 0; partition < store?.Keys.Count; partition++)
            await Polling.UntilAsync(
                () => store.Inbox.ReadAsync(partition, other, cancellationToken), inbox => !inbox.NeedsState, cancellationToken);
    }

    /// <summary>Completes once a silo knows the other sites' storage providers and imports.</summary>
    public static Task WhenInformedAsync(IServiceProvider silo, CancellationToken cancellationToken) => Polling.UntilAsync(
        () => silo.GetRequiredService<PeerInventories>().AreKnown && silo.GetRequiredService<PeerImports>().AreKnown, cancellationToken);

    /// <summary>Completes once a silo has seen all that run.</summary>
    public static Task WhenAcquaintedAsync(IServiceProvider silo, CancellationToken cancellationToken)
    {
        var engine = silo.GetRequiredService<IOwnership>();
        return Polling.UntilAsync(async () =>
        {
            if (!engine.Format.IsKnown) await engine.Locator.RefreshAsync();
            return engine.Format.IsKnown;
        }, cancellationToken);
    }
}
