using ActiveActive.Operations;

namespace ActiveActive.Silo;

/// <summary>
/// A program that is only a silo, to be run by <see cref="HostProgram"/>; an existing web application uses <c>AddActiveActiveSilo</c>
/// instead. Its one listener is <c>Silo:OperationsUrl</c>.
/// </summary>
/// <remarks>Lifecycle: <see cref="Build"/> reads and validates the configuration and touches only the key file; <see cref="StartAsync"/>
/// prepares the membership database, joins the cluster and opens the operations listener; disposal stops what still runs.</remarks>
public sealed class StandaloneSilo : IAsyncDisposable
{
    private readonly SiloSettings _settings;
    private bool _isStarted;

    private StandaloneSilo(WebApplication app, SiloSettings settings)
    {
        App = app;
        _settings = settings;
    }

    /// <summary>The host. Endpoints mapped on it need the operations key unless they opt out.</summary>
    public WebApplication App { get; }

    /// <summary>Builds a silo from <c>appsettings.json</c>, environment and command line.</summary>
    /// <param name="args">The command line.</param>
    /// <param name="configure">Registers the application's services, and adds to Orleans with <c>builder.UseOrleans(…)</c>.</param>
    /// <param name="time">The clock; the machine's by default.</param>
    /// <exception cref="ConfigurationException">The configuration is invalid.</exception>
    public static StandaloneSilo Build(string[] args, Action<WebApplicationBuilder, SiloSettings> configure, TimeProvider? time = null)
    {
        ArgumentNullException.ThrowIfNull(configure);
        var builder = HostProgram.CreateBuilder(args);
        var settings = SiloSettings.Read(builder.Configuration);
        var host = SiloHostBuilder.Of(builder) with { ServesOnlyOperators = true };
        var key = host.AddSilo(settings, time ?? TimeProvider.System);
        StartupTasks.Watch(builder.Services, () => configure(builder, settings));

        var app = builder.Build();
        app.UseRouting();
        app.UseOperationsKey(key);
        return new StandaloneSilo(app, settings);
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
        try
        {
            // Start-up would do this too, but would log a failure with a stack trace.
            await App.Services.GetRequiredService<SiloStart>().PrepareAsync(cancellationToken);
            await App.StartAsync(cancellationToken);
            _isStarted = true;
        }
        catch (Exception error)
            when (!cancellationToken.IsCancellationRequested && StartFailure.Explain(error, _settings.Silo.OperationsUrl) is { } explained)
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
