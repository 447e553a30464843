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

    /// <summary>What to tell the operator; null for a failure that is not understood, which keeps its stack.</summary>
    public static Exception? Explain(Exception error, SiloSettings settings)
    {
        var causes = Causes(error).ToArray();
        var socket = causes.OfType<SocketException>().FirstOrDefault()?.SocketErrorCode;
        // The server's own message names the address.
        if (causes.Any(c => c is AddressInUseException) || socket == SocketError.AddressAlreadyInUse)
            return new ConfigurationException(Keys, settings.Silo.OperationsUrl, $"{error.Message} Choose another port.");
        if (socket is SocketError.AddressNotAvailable or SocketError.AccessDenied)
            return new ConfigurationException(
                Keys, settings.Silo.OperationsUrl, $"{error.Message}: not an address this process may listen on.");
        if (causes.OfType<OrleansConfigurationException>().FirstOrDefault() is { } refused)
            return new ConfigurationException(
                [new ConfigurationProblem("configuration", null, InOurWords(refused.Message)) { IsKeyWrong = true }]);
        if (causes.OfType<StrongStateSetupException>().FirstOrDefault() is { } grain)
            return new ConfigurationException([new ConfigurationProblem("grain", null, grain.Message) { IsKeyWrong = true }]);
        // The store, the database or the arbiter did not do what the start needs of them: another start may find them well.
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
/// Ends what goes on in a silo that did not come up. Orleans refuses to stop one that never ran; its grain directory would then look for
/// members as fast as it can, for as long as the process lives.
/// </summary>
internal static class UnfinishedStart
{
    /// <summary>The part that would go on, by its name: it is internal to Orleans.</summary>
    private const string GrainDirectory = "LocalGrainDirectory";

    /// <summary>A process that ends anyway is not held up for longer.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>Ends it. To be called before the services are disposed.</summary>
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
