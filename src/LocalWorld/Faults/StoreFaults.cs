using System.Net;
using System.Net.Sockets;
using System.Text;
using ActiveActive.Drills.Nemesis;
using ActiveActive.LocalWorld.Supervision;

namespace ActiveActive.LocalWorld.Faults;

/// <summary>Makes redis-servers replicas, or full, according to the fault table, and reverts that. Not thread-safe.</summary>
internal sealed class StoreFaults(Supervisor supervisor)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);
    private HashSet<(string Store, string Kind)> _made = [];

    /// <summary>Applies the difference between desired and applied state.</summary>
    /// <returns>Each change's error; null if it succeeded.</returns>
    public async Task<IReadOnlyList<string?>> ReconcileAsync(
        IReadOnlySet<(string Store, string Kind)> wanted, CancellationToken cancellationToken)
    {
        var changes = wanted.Except(_made).Select(fault => (Fault: fault, Begins: true))
            .Concat(_made.Except(wanted).Select(fault => (Fault: fault, Begins: false))).ToArray();
        var failures = await Task.WhenAll(changes.Select(
            change => ChangeAsync(supervisor.Find(change.Fault.Store)!, change.Fault.Kind, change.Begins, cancellationToken)));
        // Faults that could not be ended are retried.
        _made = [.. wanted, .. changes.Where((change, i) => !change.Begins && failures[i] is not null).Select(change => change.Fault)];
        return failures;
    }

    /// <summary>Null on success, or if the process to revert is gone: its successor starts without the fault.</summary>
    private static async Task<string?> ChangeAsync(SupervisedProcess store, string kind, bool begins, CancellationToken cancellationToken)
    {
        try
        {
            var address = IPEndPoint.Parse(store.Spec.Endpoint);
            await OrderAsync(address, Command(kind, begins, address), cancellationToken);
            return null;
        }
        catch (IOException error)
        {
            return begins || store.State.Identity is not null ? $"{store.Spec.Name}: {error.Message}" : null;
        }
    }

    /// <summary>
    /// A demoted server replicates from itself: it rejects writes, never replaces its data with a master's, and still has all of it when
    /// promoted. A full server gets a memory limit below what an empty one uses.
    /// </summary>
    private static string Command(string kind, bool begins, IPEndPoint address) => (kind, begins) switch
    {
        (DrillFaultKinds.Demote, true) => $"REPLICAOF {address.Address} {address.Port}",
        (DrillFaultKinds.Demote, false) => "REPLICAOF NO ONE",
        (_, true) => "CONFIG SET maxmemory 1",
        (_, false) => "CONFIG SET maxmemory 0",
    };

    /// <exception cref="IOException">It does not answer, or refuses.</exception>
    private static async Task OrderAsync(IPEndPoint address, string command, CancellationToken cancellationToken)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(Timeout);
        try
        {
            using var client = new TcpClient();
            await client.ConnectAsync(address, deadline.Token);
            await using var stream = client.GetStream();
            await stream.WriteAsync(Encoding.ASCII.GetBytes($"{command}\r\n"), deadline.Token);
            using var reader = new StreamReader(stream, Encoding.ASCII);
            if (await reader.ReadLineAsync(deadline.Token) is var answer && answer?.StartsWith("+OK", StringComparison.Ordinal) != true)
                throw new IOException($"the store answers '{answer}'");
        }
        catch (SocketException error)
        {
            throw new IOException(error.Message, error);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new IOException($"the store does not answer within {Timeout.TotalSeconds:0} s");
        }
    }
}
