using System.Net;
using System.Net.Sockets;

namespace ActiveActive.Silo;

/// <summary>
/// Votes against a silo that has no connection left and takes no new one, without waiting for Orleans' probes (F1). A silo that is only
/// slow keeps its connections, and its host accepts new ones for it.
/// </summary>
internal sealed partial class CrashDetector(IServiceProvider services, TimeProvider time, ILogger<CrashDetector> logger)
    : ILifecycleParticipant<ISiloLifecycle>, IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan DialTimeout = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stopping = new();
    private Task _watching = Task.CompletedTask;

    /// <summary>Whether a process listens there, however slow. A proxy in front of a dead one accepts, and hangs up.</summary>
    public static async Task<bool> IsListeningAsync(IPEndPoint endpoint, TimeProvider time, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(DialTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        using var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        var isAccepted = false;
        try
        {
            await socket.ConnectAsync(endpoint, either.Token);
            isAccepted = true;
            return await socket.ReceiveAsync(new byte[1], either.Token) > 0;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return isAccepted;
        }
        catch (SocketException error)
        {
            // Other errors, such as a lack of local ports, say nothing about the peer.
            return error.SocketErrorCode is not (SocketError.ConnectionRefused or SocketError.ConnectionReset
                or SocketError.HostUnreachable);
        }
    }

    public void Participate(ISiloLifecycle lifecycle) =>
        lifecycle.Subscribe(nameof(CrashDetector), ServiceLifecycleStage.BecomeActive + 1, StartAsync, StopAsync);

    public void Dispose() => _stopping.Dispose();

    private Task StartAsync(CancellationToken cancellationToken)
    {
        if (!OptionalHooks.Of(services).Has(typeof(CrashInternals))) return Task.CompletedTask;
        var silenceOf = CrashInternals.SilenceOfPeers(services);
        var vote = CrashInternals.VotesOf(services);
        var stop = _stopping.Token;
        _watching = Task.Run(() => WatchAsync(silenceOf, vote, stop), CancellationToken.None);
        return Task.CompletedTask;
    }

    private async Task StopAsync(CancellationToken cancellationToken)
    {
        await _stopping.CancelAsync();
        await _watching.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private Task WatchAsync(Func<SiloAddress, TimeSpan?> silenceOf, CrashInternals.VoteAgainst vote, CancellationToken stop)
    {
        var silos = services.GetRequiredService<ISiloStatusOracle>();
        SiloAddress[] suspects = [];
        return new Periodic(Interval, time) { OnError = error => LogFailed(logger, error) }.RunAsync(async _ =>
        {
            var unconnected = silos.GetActiveSilos().Where(silo => !silo.Equals(silos.SiloAddress) && silenceOf(silo) is null).ToList();
            var listening = await Task.WhenAll(unconnected.Select(silo => IsListeningAsync(silo.Endpoint, time, stop)));
            SiloAddress[] refusing = [.. unconnected.Where((_, i) => !listening[i])];

            // Twice in a row, since a stall of this silo can time one dial out.
            foreach (var silo in refusing.Intersect(suspects))
            {
                LogVote(logger, silo);
                await vote(silo, witness: null, stop);
            }

            suspects = [.. refusing.Except(suspects)];
        }, stop);
    }

    [LoggerMessage(1, LogLevel.Warning, "Voting against silo {Silo}: it has no connection to this one, and takes none")]
    private static partial void LogVote(ILogger logger, SiloAddress silo);

    [LoggerMessage(2, LogLevel.Warning, "The check for crashed silos has failed, and is repeated")]
    private static partial void LogFailed(ILogger logger, Exception error);
}
