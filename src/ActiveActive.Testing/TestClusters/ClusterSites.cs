using System.Diagnostics.CodeAnalysis;
using ActiveActive.Arbitration;
using ActiveActive.Silo;
using ActiveActive.Silo.InMemory;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Metadata;
using Orleans.TestingHost;

namespace ActiveActive.Testing;

/// <summary>The two sites of one test cluster. Its own silos are site a, and site b runs while any of them does. Thread-safe.</summary>
/// <remarks>Site b has as many silos as site a has had at once. Stores and arbiter outlive all silos, as a database would.</remarks>
[SuppressMessage("Design", "CA1001", Justification = "A test cluster does not tell of its end. With no silo running, only memory is left.")]
internal sealed class ClusterSites(TwoSiteClusterOptions options)
{
    /// <summary>A round of handovers takes time for each group, and has to be short to meet a test's calls.</summary>
    private const string GroupsThatMove = "8";

    private static readonly SiteId A = SiteId.Parse("a");
    private static readonly SiteId B = SiteId.Parse("b");
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(2);

    private readonly InMemoryWorld _world = new([A, B], TimeProvider.System) { SpreadsGroups = true };
    private readonly List<IServiceProvider> _siteA = [];
    private readonly Lock _gate = new();
    private Task? _groups;
    private SiteBRun? _siteB;
    private Task _stopped = Task.CompletedTask;

    /// <summary>The services of the silos of site a that have begun to start, and have not stopped.</summary>
    public IServiceProvider[] SiteA
    {
        get
        {
            lock (_gate) return [.. _siteA];
        }
    }

    /// <summary>The services of the silos of site b that run.</summary>
    public IServiceProvider[] SiteB => _siteB?.Running ?? [];

    /// <param name="host">Of one of the cluster's silos.</param>
    /// <param name="silo">What the cluster has chosen for it.</param>
    /// <param name="buildSiteB">Builds the other site's silo of a name, which calls <see cref="AddSiteB"/>.</param>
    public void AddSiteA(SiloHostBuilder host, ClusterSilo silo, Func<string, IHost> buildSiteB)
    {
        // The first service starts first and stops last.
        host.Services.Insert(0, ServiceDescriptor.Singleton<IHostedService>(services => new Member(this, services, buildSiteB)));
        Add(host, A, silo);
    }

    /// <inheritdoc cref="AddSiteA"/>
    public void AddSiteB(SiloHostBuilder host, ClusterSilo silo)
    {
        Add(host, B, silo);
        host.AtBuild(() =>
        {
            // A configurator may name a cluster, or bring its own membership. Both sites would then be one cluster.
            host.Services.PostConfigure<ClusterOptions>(cluster => cluster.ClusterId += "-b");
            host.Services.AddSingleton<IMembershipTable>(_world.Sites[B].Members);
            host.Services.Replace(ServiceDescriptor.Singleton<IFatalErrorHandler>(services => new FatalErrors(
                () => _ = services.GetRequiredService<IHost>().StopAsync(new CancellationToken(canceled: true)),
                services.GetRequiredService<ILogger<FatalErrors>>())));
            host.Services.AddHostedService<FailedStart>();
        });
    }

    /// <summary>Leases and the link between the sites run on the silo's clock, and would never get anywhere.</summary>
    private static void RequireRunningClock(IServiceProvider silo)
    {
        var clock = silo.GetRequiredService<TimeProvider>().GetType();
        if (clock.GetMethod(nameof(TimeProvider.CreateTimer))!.DeclaringType != typeof(TimeProvider))
            throw new OrleansConfigurationException(
                $"UseTwoSites needs a clock that runs, and the silo's TimeProvider is a {clock.Name}. Register that under the key "
                + "TimeProviderNames.Grains, or control time with ActiveActive.Testing.TwoSites.");
    }

    private void Add(SiloHostBuilder host, SiteId site, ClusterSilo silo)
    {
        var own = new Dictionary<string, string?>
        {
            ["Sharing:Default"] = "Strong",
            ["Strong:Groups"] = options.MoveOwnershipEvery is null ? null : GroupsThatMove,
            ["Silo:ServiceId"] = silo.ServiceId,
            ["Silo:ClusterId"] = silo.ClusterId,
            // Those of a test cluster.
            ["Silo:ResponseTimeout"] = "00:00:30",
            ["Silo:ShutdownTimeout"] = "00:00:30",
        };
        var given = new ConfigurationBuilder().AddInMemoryCollection(own.Where(one => one.Value is not null))
            .AddInMemoryCollection(options.Settings).Build();
        var configuration = new ConfigurationBuilder()
            .AddInMemoryCollection(InMemorySilo.DefaultsFor(given, silo.Name, isLikeProduction: false)).AddConfiguration(given).Build();
        var settings = SiloSettings.Read(configuration, _world.Sites[site]) with { HasOwnTransport = site == A };
        InMemorySilo.AddTo(host with { Configuration = configuration }, settings, TimeProvider.System, StartTimeout);
        host.UseOrleans(orleans => orleans.OnlyWarn());
        host.Services.AddSingleton<IConfigureGrainContextProvider>(_ => new RelayEnds(this, isInSiteA: site == A));
        StartupTasks.ExpectCalls(host.Services);
    }

    private Task JoinAsync(IServiceProvider silo, Func<string, IHost> buildSiteB, CancellationToken cancellationToken)
    {
        RequireRunningClock(silo);
        lock (_gate)
        {
            _siteA.Add(silo);
            _groups ??= _world.CreateGroupsAsync(silo.GetRequiredService<SiloSettings>(), cancellationToken);
            var before = Task.WhenAll(_groups, _stopped);
            _siteB ??= new(before);
            _siteB.GrowTo(_siteA.Count, buildSiteB);
            return before;
        }
    }

    /// <summary>Completes when both sites serve, so that the first test meets no start.</summary>
    private async Task WhenReadyAsync(IServiceProvider silo, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(StartTimeout);
        var siteB = _siteB!;
        await siteB.WhenStartedAsync().WaitAsync(limit.Token).ConfigureAwait(false);
        var others = siteB.Running;
        foreach (var (services, peer) in others.Select(other => (other, A)).Prepend((silo, B)))
        {
            await TestHostAccess.WhenCompleteAsync(services, peer, limit.Token).ConfigureAwait(false);
            await TestHostAccess.WhenInformedAsync(services, limit.Token).ConfigureAwait(false);
            await TestHostAccess.WhenAcquaintedAsync(services, limit.Token).ConfigureAwait(false);
        }

        if (options.MoveOwnershipEvery is not { } pause) return;
        siteB.BeginMoves(stop => OwnershipMoves.RunAsync(others[0], this, pause, stop));
    }

    private Task LeaveAsync(IServiceProvider silo, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            if (!_siteA.Remove(silo) || _siteA.Count > 0) return Task.CompletedTask;
            _stopped = _siteB!.StopAsync(cancellationToken);
            _siteB = null;
            _world.Ports.Dispose();
            return _stopped;
        }
    }

    /// <summary>Ties site b to one of the cluster's silos.</summary>
    private sealed class Member(ClusterSites sites, IServiceProvider silo, Func<string, IHost> buildSiteB)
        : IHostedLifecycleService, IDisposable
    {
        public Task StartingAsync(CancellationToken cancellationToken) => sites.JoinAsync(silo, buildSiteB, cancellationToken);

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StartedAsync(CancellationToken cancellationToken) => sites.WhenReadyAsync(silo, cancellationToken);

        public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StoppedAsync(CancellationToken cancellationToken) => sites.LeaveAsync(silo, cancellationToken);

        /// <summary>A host that has failed to start is not stopped.</summary>
        public void Dispose() => _ = sites.LeaveAsync(silo, new CancellationToken(canceled: true));
    }
}

/// <summary>What a test cluster has chosen for one of its silos.</summary>
internal sealed record ClusterSilo(string ServiceId, string ClusterId, string Name);
