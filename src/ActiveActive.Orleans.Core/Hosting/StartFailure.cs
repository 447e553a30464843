using System.Data.Common;
using System.Net.Sockets;
using ActiveActive.Arbitration;
using ActiveActive.EventHubs;
using ActiveActive.Operations;
using Microsoft.AspNetCore.Connections;
using StackExchange.Redis;

namespace ActiveActive.Silo;

/// <summary>Recognises the ways a silo fails to start for reasons outside this program.</summary>
internal static class StartFailure
{
    private const string Keys = "Silo:OperationsUrl / SiteLink:ListenUrl";

    /// <summary>The error to show the operator; null if it is shown as it is: one of ours, or an unrecognised failure.</summary>
    public static Exception? Explain(Exception error, string operationsUrl)
    {
        if (error is ConfigurationException or HostStartException) return null;
        var causes = Causes(error).ToArray();
        var socket = causes.OfType<SocketException>().FirstOrDefault()?.SocketErrorCode;
        // The server's own message names the address.
        if (causes.Any(c => c is AddressInUseException) || socket == SocketError.AddressAlreadyInUse)
            return new ConfigurationException(Keys, operationsUrl, $"{error.Message} Choose another port.");
        if (socket is SocketError.AddressNotAvailable or SocketError.AccessDenied)
            return new ConfigurationException(
                Keys, operationsUrl, $"{error.Message}: not an address this process may listen on.");
        if (causes.OfType<OrleansConfigurationException>().FirstOrDefault() is { } refused)
            return new ConfigurationException(
            [
                .. InOurWords(refused.Message).Split(Environment.NewLine, StringSplitOptions.RemoveEmptyEntries)
                    .Select(line => new ConfigurationProblem("configuration", null, line) { IsKeyWrong = true }),
            ]);
        if (causes.OfType<StrongStateSetupException>().FirstOrDefault() is { } grain)
            return new ConfigurationException([new ConfigurationProblem("grain", null, grain.Message) { IsKeyWrong = true }]);
        // The store, the database or the arbiter failed during start-up; a restart may succeed.
        var outside = causes.FirstOrDefault(c => c is ActiveActiveException or DbException or RedisException);
        return outside is null ? null : new HostStartException($"the silo cannot start: {outside.Message}", error);
    }

    /// <summary>Libraries name their options, but operators know configuration keys.</summary>
    private static string InOurWords(string message) => message.Replace(
        nameof(EventHubStreamOptions.PartitionCount), "its Partitions under Replication:Hubs", StringComparison.Ordinal);

    private static IEnumerable<Exception> Causes(Exception error)
    {
        yield return error;
        var inner = error is AggregateException many
            ? many.InnerExceptions : error.InnerException is { } one ? [one] : (IEnumerable<Exception>)[];
        foreach (var cause in inner.SelectMany(Causes)) yield return cause;
    }
}

/// <summary>
/// Cleans up after a silo that failed to start. Orleans refuses to stop a silo that never ran, and its grain directory would poll for
/// members in a tight loop until the process exits.
/// </summary>
internal static class UnfinishedStart
{
    /// <summary>The component that keeps running; by name, as it is internal to Orleans.</summary>
    private const string GrainDirectory = "LocalGrainDirectory";

    /// <summary>The longest this may delay a process that is exiting anyway.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>Stops it. Call before the services are disposed.</summary>
    public static async Task EndAsync(IServiceProvider services)
    {
        try
        {
            var directory = services.GetServices<ILifecycleParticipant<ISiloLifecycle>>().First(p => p.GetType().Name == GrainDirectory);
            foreach (var part in SiloParts.Of(directory)) await part.OnStop(default).WaitAsync(Patience, TimeProvider.System);
        }
        catch (Exception)
        {
            // The start's failure is already reported, and must not be hidden by this one.
        }
    }
}
