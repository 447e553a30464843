using System.Text;
using ActiveActive.Replication;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.Conformance;

/// <summary>Tests of the store of replicated state.</summary>
public abstract class ReplicatedStoreTests : StoreServerTests
{
    private int _minted;

    private protected ReplicatedStoreTests(TestStore server) : base(server)
    {
    }

    /// <summary>Incarnation names generated so far: one per server check.</summary>
    private protected int Minted => Volatile.Read(ref _minted);

    private protected ReplicatedKeys Keys { get; } = new("test");

    /// <summary>Connects as one more silo would.</summary>
    private protected Task<ReplicatedStore> ConnectAsync(Action<ReplicatedStoreOptions>? configure = null)
    {
        // Only the server's death may end a call, not a busy machine.
        var options = new ReplicatedStoreOptions { ServiceId = "test", Connection = Server.Options };
        configure?.Invoke(options);
        return ReplicatedStore.ConnectAsync(
            options, () => $"incarnation-{Interlocked.Increment(ref _minted)}", TimeProvider.System, NullLogger.Instance);
    }

    private protected (string Key, int Partition) Grain(string name) =>
        (Keys.Grain(name, "state").ToString(), ReplicatedKeys.PartitionOf(name));

    private protected static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private protected static string Text(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);
}
