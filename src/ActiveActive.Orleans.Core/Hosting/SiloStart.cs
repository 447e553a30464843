using System.Net;
using System.Net.Sockets;
using ActiveActive.Operations;
using ActiveActive.Silo.Import;

namespace ActiveActive.Silo;

/// <summary>Prepares a silo before it joins its cluster, and reports when it has joined and how it has stopped.</summary>
internal sealed partial class SiloStart(SiloSettings settings, IServiceProvider services, ILogger<SiloStart> logger)
    : IHostedLifecycleService
{
    private readonly HostRun? _run = HostRun.Current;
    private Task? _prepared;
    private bool _isReported;

    /// <summary>
    /// Adds it as the first hosted service, which is not made unless the <see cref="StartCheck"/> passes. Orleans makes the silo before it
    /// runs its validators, and by then a provider may have sent its password in plain text.
    /// </summary>
    public static void AddTo(IServiceCollection services)
    {
        services.AddSingleton(provider => ActivatorUtilities.CreateInstance<StartCheck>(provider, services));
        services.AddSingleton(provider =>
        {
            provider.GetRequiredService<StartCheck>().Require();
            return ActivatorUtilities.CreateInstance<SiloStart>(provider);
        });
        services.Insert(0, ServiceDescriptor.Singleton<IHostedService, SiloStart>(provider => provider.GetRequiredService<SiloStart>()));
    }

    /// <summary>Checks that the ports are free, and creates the membership tables. Runs once.</summary>
    /// <exception cref="Operations.ConfigurationException">
    /// An address cannot be listened on, or the database is newer than this silo.
    /// </exception>
    /// <exception cref="Operations.HostStartException">The database does not answer.</exception>
    public Task PrepareAsync(CancellationToken cancellationToken) => _prepared ??= ApplyAsync(cancellationToken);

    /// <inheritdoc/>
    public Task StartingAsync(CancellationToken cancellationToken) => PrepareAsync(cancellationToken);

    /// <inheritdoc/>
    public Task StartedAsync(CancellationToken cancellationToken)
    {
        var silo = settings.Silo;
        LogStarted(logger, silo.Name, silo.Site, silo.ClusterId, silo.ServiceId, $"{silo.Address}:{silo.SiloPort}",
            $"{silo.Address}:{silo.GatewayPort}");
        if (settings.Faults.Enabled) LogFaultsEnabled(logger);
        services.GetRequiredService<SharingReport>().Log();
        ActivatorUtilities.CreateInstance<MissingStorages>(services).Tell();
        ActivatorUtilities.CreateInstance<MissingServices>(services).Tell();
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StoppedAsync(CancellationToken cancellationToken)
    {
        if (services.GetService<UnfinishedWork>() is not { IsEmpty: false } work || Interlocked.Exchange(ref _isReported, true))
            return Task.CompletedTask;

        LogUnfinished(logger, settings.Silo.Name, work);

        // Several sites in memory share their process with a test.
        if (_run is not null) _run.ExitCode = HostProgram.WorkUnfinished;
        else if (settings.Memory is not { Others.Count: > 0 }) Environment.ExitCode = HostProgram.WorkUnfinished;
        return Task.CompletedTask;
    }

    private async Task ApplyAsync(CancellationToken cancellationToken)
    {
        ListenPort.RequireFree("Silo:SiloPort", settings.ListenAddress, settings.Silo.SiloPort!.Value);
        ListenPort.RequireFree("Silo:GatewayPort", settings.ListenAddress, settings.Silo.GatewayPort!.Value);
        ListenPort.RequireFree("Silo:OperationsUrl", settings.OperationsAddress, settings.OperationsUrl.Port);
        if (services.GetService<MembershipSchema>() is { } schema)
            await schema.ApplyAsync(settings.Membership.StartTimeout, cancellationToken);
    }

    [LoggerMessage(1, LogLevel.Information,
        "Silo {Silo} of site {Site} is active in cluster {Cluster} of service {Service}: silos at {SiloEndpoint}, "
        + "clients at {GatewayEndpoint}")]
    private static partial void LogStarted(
        ILogger logger, string silo, string site, string cluster, string service, string siloEndpoint, string gatewayEndpoint);

    [LoggerMessage(2, LogLevel.Warning, "Faults:Enabled is true: whoever has the key can cut this silo off. Not for production")]
    private static partial void LogFaultsEnabled(ILogger logger);

    [LoggerMessage(3, LogLevel.Error,
        "Silo {Silo} has stopped with work unfinished ({Work}). If time ran out, raise Silo:ShutdownTimeout or Strong:DeactivationTimeout")]
    private static partial void LogUnfinished(ILogger logger, string silo, UnfinishedWork work);
}

/// <summary>Checks whether a port is free.</summary>
/// <remarks>
/// On Linux, Orleans' listeners let several processes share a port: a second silo on the same port would start, and the kernel would split
/// connections between the two. A listener without that option is refused while the port is in use.
/// </remarks>
internal static class ListenPort
{
    /// <exception cref="ConfigurationException">The port is in use, or this machine or process cannot bind it.</exception>
    public static void RequireFree(string key, IPAddress address, int port)
    {
        try
        {
            using var listener = new TcpListener(address, port) { ExclusiveAddressUse = true };
            var socket = listener.Server; // cannot be asked for once it listens
            listener.Start();
            // Also releases the copy of the socket held by a child process that is just starting.
            if (OperatingSystem.IsLinux()) socket.Shutdown(SocketShutdown.Both);
        }
        catch (SocketException error)
        {
            throw error.SocketErrorCode switch
            {
                SocketError.AddressNotAvailable =>
                    new ConfigurationException("Silo:Address", address.ToString(),
                        "is not an address of this machine. Behind published ports, set Silo:ListenAddress=0.0.0.0."),
                SocketError.AddressAlreadyInUse =>
                    new ConfigurationException(key, $"{port}", $"another process listens on {address}:{port}; choose another port."),
                SocketError.AccessDenied =>
                    new ConfigurationException(key, $"{port}", "this process may not listen there; ports below 1024 are usually reserved."),
                _ => new ConfigurationException(key, $"{port}", $"cannot listen on {address}:{port}: {error.Message}"),
            };
        }
    }
}
