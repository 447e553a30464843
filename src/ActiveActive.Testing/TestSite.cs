using ActiveActive.Arbitration;
using ActiveActive.Silo;
using ActiveActive.Silo.InMemory;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Hosting;
using Orleans.Runtime;

namespace ActiveActive.Testing;

/// <summary>One of the sites in a test.</summary>
public sealed class TestSite
{
    private const int MostSilos = 16;

    private readonly InMemorySite _memory;
    private readonly TwoSitesOptions _options;
    private readonly Action<ISiloBuilder>? _configure;
    private readonly WebApplication?[] _silos = new WebApplication?[MostSilos];
    private readonly string[] _names;
    private int _count;

    internal TestSite(InMemorySite memory, TwoSitesOptions options, Action<ISiloBuilder>? configure)
    {
        (_memory, _options, _configure) = (memory, options, configure);
        memory.Server = options.Stores.TryGetValue(memory.Id.Value, out var server) ? server : null;
        _count = options.Silos;
        _names = [.. Enumerable.Range(1, MostSilos).Select(number => $"{memory.Id}-{number}")];
    }

    /// <summary>Its id, such as <c>a</c>.</summary>
    public SiteId Id => _memory.Id;

    /// <summary>The clock of its silos.</summary>
    public TestClock Clock { get; } = new();

    /// <summary>Whether any of its silos runs.</summary>
    public bool IsRunning => Array.Exists(_silos, silo => silo is not null);

    /// <summary>Calls grains of this site.</summary>
    /// <exception cref="InvalidOperationException">No silo is running.</exception>
    public IGrainFactory Grains => Services.GetRequiredService<IGrainFactory>();

    /// <summary>The services of its first running silo.</summary>
    /// <exception cref="InvalidOperationException">No silo is running.</exception>
    public IServiceProvider Services =>
        Array.Find(_silos, silo => silo is not null)?.Services ?? throw new InvalidOperationException(
            $"no silo of site {Id} is running: start the site.");

    /// <summary>Starts any silos that are not running.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task StartAsync(CancellationToken cancellationToken = default)
    {
        for (var i = 0; i < _count; i++) await StartSiloAsync(i, cancellationToken).ConfigureAwait(false);
        // Before its first look at the arbiter a silo knows no group, and whatever a test asks of all groups would hold.
        await TestHostAccess.WhenGroupsAreKnownAsync(Services, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Starts a further silo.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Its index. The site's first silo has 0.</returns>
    /// <exception cref="InvalidOperationException">The site has 16 silos.</exception>
    public async Task<int> AddSiloAsync(CancellationToken cancellationToken = default)
    {
        int silo;
        lock (_silos)
            silo = _count < MostSilos
                ? _count++
                : throw new InvalidOperationException($"site {Id} has {MostSilos} silos: StartAsync starts those that have stopped.");
        await StartSiloAsync(silo, cancellationToken).ConfigureAwait(false);
        return silo;
    }

    /// <summary>Stops one silo gracefully, if it runs. <see cref="StartAsync(CancellationToken)"/> starts it again.</summary>
    /// <param name="silo">Its index, from 0.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task StopSiloAsync(int silo, CancellationToken cancellationToken = default) =>
        EndSiloAsync(Require(silo), isInOrder: true, cancellationToken);

    /// <summary>Kills one silo, if it runs.</summary>
    /// <param name="silo">Its index, from 0.</param>
    public Task KillSiloAsync(int silo) => EndSiloAsync(Require(silo), isInOrder: false);

    /// <summary>Settings for silos started from now on, in addition to the shared ones.</summary>
    internal Dictionary<string, string?> Settings { get; } = [];

    /// <summary>Completes once its store has all it may be missing from the other site; until then it serves no grain alone.</summary>
    internal async Task WhenCompleteAsync(SiteId other, CancellationToken cancellationToken)
    {
        await TestHostAccess.WhenCompleteAsync(Services, other, cancellationToken).ConfigureAwait(false);
        foreach (var silo in RunningSilos) await TestHostAccess.WhenInformedAsync(silo, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Completes once its silos have seen all that run. Features such as the outbox wait for that.</summary>
    internal async Task WhenAcquaintedAsync(CancellationToken cancellationToken)
    {
        foreach (var silo in RunningSilos) await TestHostAccess.WhenAcquaintedAsync(silo, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>See <see cref="TestHostAccess.SetStartGrace"/>. Without it, a site that starts slowly would lose its groups.</summary>
    internal TimeSpan StartGrace { private get; set; }

    /// <summary>Runs before each silo starts, with the settings as the application has settled them; null for nothing.</summary>
    internal Func<SiloSettings, Task>? Prepare { private get; set; }

    /// <summary>Its parts outside the silos.</summary>
    internal InMemorySite Memory => _memory;

    /// <summary>Stops one silo gracefully and starts another under a new name, as a deployment does with its pods.</summary>
    internal async Task ReplaceSiloAsync(int silo, string name, CancellationToken cancellationToken = default)
    {
        await EndSiloAsync(silo, isInOrder: true, cancellationToken).ConfigureAwait(false);
        _names[silo] = name;
        await StartSiloAsync(silo, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>The services of one silo.</summary>
    internal IServiceProvider ServicesOf(int silo) => _silos[silo]!.Services;

    internal IEnumerable<IServiceProvider> RunningSilos => _silos.Select(silo => silo?.Services).OfType<IServiceProvider>();

    /// <summary>Starts one silo, unless it runs.</summary>
    internal async Task StartSiloAsync(int silo, CancellationToken cancellationToken = default) =>
        _silos[silo] ??= await StartAsync(silo, cancellationToken).ConfigureAwait(false);

    /// <summary>Ends one silo, if it runs.</summary>
    internal async Task EndSiloAsync(int silo, bool isInOrder, CancellationToken cancellationToken = default)
    {
        if (_silos[silo] is not { } app) return;
        _silos[silo] = null;
        await app.StopAsync(isInOrder ? cancellationToken : new CancellationToken(canceled: true))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await app.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Stops its silos gracefully: they finish their work and hand over what they own.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task StopAsync(CancellationToken cancellationToken = default) => EndAsync(isInOrder: true, cancellationToken);

    /// <summary>Kills its silos, as in a power failure. Writes that its store acknowledged survive the restart.</summary>
    public Task KillAsync() => EndAsync(isInOrder: false, CancellationToken.None);

    /// <summary>Wipes its store, which continues as a new incarnation for the other site to refill.</summary>
    /// <exception cref="InvalidOperationException">It is a real server.</exception>
    public void LoseStore()
    {
        if (_memory.Server is not null)
            throw new InvalidOperationException($"the store of site {Id} is a server from TwoSitesOptions.Stores: empty it yourself.");
        _memory.Store.Lose();
    }

    private async Task EndAsync(bool isInOrder, CancellationToken cancellationToken)
    {
        for (var i = 0; i < _count; i++) await EndSiloAsync(i, isInOrder, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>The settings of one silo.</summary>
    internal SiloSettings ReadSettings(int silo) => SiloSettings.Read(Configure(new ConfigurationBuilder(), silo).Build(), _memory);

    private IConfigurationBuilder Configure(IConfigurationBuilder configuration, int silo)
    {
        var given = new ConfigurationBuilder().AddInMemoryCollection(_options.Settings).AddInMemoryCollection(Settings).Build();
        return configuration.AddInMemoryCollection(InMemorySilo.DefaultsFor(given, _names[silo], _options.LikeProduction))
            .AddInMemoryCollection(_options.Settings).AddInMemoryCollection(Settings);
    }

    private int Require(int silo) => silo >= 0 && silo < _count
        ? silo
        : throw new ArgumentOutOfRangeException(nameof(silo), silo, $"site {Id} has the silos 0 to {_count - 1}.");

    private async Task<WebApplication> StartAsync(int silo, CancellationToken cancellationToken)
    {
        var builder = WebApplication.CreateSlimBuilder();
        // Use only the test's settings, not the machine's.
        builder.Configuration.Sources.Clear();
        Configure(builder.Configuration, silo);
        builder.Logging.ClearProviders();
        if (_options.Log is { } log) builder.Logging.AddProvider(log);
        var host = SiloHostBuilder.Of(builder);
        InMemorySilo.AddTo(host, SiloSettings.Read(builder.Configuration, _memory), Clock, StartGrace);
        // Orleans takes a silo's start from the real clock, but judges its age by this one: a new silo would seem long dead.
        builder.Services.Configure<ClusterMembershipOptions>(membership =>
        {
            membership.SiloGenerationRetirementAge = null;
            membership.EvictWhenMaxJoinAttemptTimeExceeded = false;
        });
        WebApplication? app = null;
        builder.Services.Replace(ServiceDescriptor.Singleton<IFatalErrorHandler>(provider => new FatalErrors(
            // A stopping silo also sees itself as dead, and may have been replaced by now.
            () => _ = ReferenceEquals(_silos[silo], app)
                ? EndSiloAsync(silo, isInOrder: false, CancellationToken.None)
                : Task.CompletedTask,
            provider.GetRequiredService<ILogger<FatalErrors>>())));
        host.Extend(_configure);
        builder.Services.AddHostedService<FailedStart>();
        app = builder.Build();
        try
        {
            if (Prepare is not null) await Prepare(app.Services.GetRequiredService<SiloSettings>()).ConfigureAwait(false);
            await app.StartAsync(cancellationToken).ConfigureAwait(false);
            return app;
        }
        catch
        {
            await app.StopAsync(new CancellationToken(canceled: true)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await app.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }
}

/// <summary>A silo declared dead by its cluster exits its process, which here is the test's. So stop only the silo.</summary>
internal sealed partial class FatalErrors(Action end, ILogger<FatalErrors> logger) : IFatalErrorHandler
{
    /// <inheritdoc/>
    public bool IsUnexpected(Exception exception) => true;

    /// <inheritdoc/>
    public void OnFatalException(object? sender, string? context, Exception? exception)
    {
        LogEnded(logger, exception, context);
        end();
    }

    [LoggerMessage(1, LogLevel.Error, "Stopping the silo, since its process would exit: {Context}")]
    private static partial void LogEnded(ILogger logger, Exception? error, string? context);
}
