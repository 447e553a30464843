using ActiveActive.Operations;
using Shop.Grains;

namespace ActiveActive.Silo;

/// <summary>One silo with its operations listener.</summary>
/// <remarks>Lifecycle: <see cref="Build"/> reads and validates the configuration and touches only the key file; <see cref="StartAsync"/>
/// prepares the membership database, joins the cluster and opens the operations listener; disposal stops what still runs.</remarks>
public sealed class SiloHost : IAsyncDisposable
{
    private readonly SiloSettings _settings;
    private bool _isStarted;

    private SiloHost(WebApplication app, SiloSettings settings)
    {
        App = app;
        _settings = settings;
    }

    /// <summary>The host.</summary>
    public WebApplication App { get; }

    /// <summary>Builds a silo from <c>appsettings.json</c>, environment and command line.</summary>
    /// <param name="args">The command line.</param>
    /// <param name="time">The clock; the machine's by default.</param>
    /// <exception cref="ConfigurationException">The configuration is invalid.</exception>
    public static SiloHost Build(string[] args, TimeProvider? time = null) => Build(args, static _ => { }, time);

    /// <summary>Builds a silo for grains that need services of their application.</summary>
    /// <param name="args">The command line.</param>
    /// <param name="configure">Registers them, as in any application; it may also add storage, streams and filters to Orleans
    /// (<c>builder.UseOrleans(…)</c>). Called last.</param>
    /// <param name="time">The clock; the machine's by default.</param>
    /// <exception cref="ConfigurationException">The configuration is invalid.</exception>
    /// <remarks>Endpoints mapped on <see cref="App"/> are served on the operations listener, and need its key unless they opt out. An
    /// application with its own addresses uses <c>builder.AddActiveActiveSilo()</c> instead.</remarks>
    public static SiloHost Build(string[] args, Action<WebApplicationBuilder> configure, TimeProvider? time = null)
    {
        ArgumentNullException.ThrowIfNull(configure);
        var builder = HostProgram.CreateBuilder(args);
        var settings = SiloSettings.Read(builder.Configuration);
        var key = builder.AddSilo(settings, time ?? TimeProvider.System);
        builder.Services.AddSingleton(new ShopStreams(settings.StreamProviders));
        builder.UseOrleans(silo => silo.AddShopGrains());
        configure(builder);

        var app = builder.Build();
        app.UseRouting();
        app.UseOperationsKey(key);
        return new SiloHost(app, settings);
    }

    /// <summary>Starts, and runs until the process is told to stop.</summary>
    /// <exception cref="OperationCanceledException">It was stopped before it had started.</exception>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        await StartAsync(cancellationToken);
        await App.WaitForShutdownAsync(cancellationToken);
    }

    /// <summary>Starts.</summary>
    /// <exception cref="ConfigurationException">An address cannot be listened on, or the database is newer than this silo.</exception>
    /// <exception cref="HostStartException">The membership database or the store does not answer.</exception>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        // Start-up would do this too, but would log a failure with a stack trace.
        await App.Services.GetRequiredService<SiloStart>().PrepareAsync(cancellationToken);
        try
        {
            await App.StartAsync(cancellationToken);
            _isStarted = true;
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested && StartFailure.Explain(error, _settings) is { } explained)
        {
            throw explained;
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        try
        {
            // Leaves the cluster; otherwise the others would have to detect it.
            await App.StopAsync();
        }
        catch (Exception) when (!_isStarted)
        {
            // A silo that failed to start cannot be fully stopped; the cause is already reported, and this must not hide it.
            await UnfinishedStart.EndAsync(App.Services);
        }
        finally
        {
            await App.DisposeAsync();
        }
    }
}
