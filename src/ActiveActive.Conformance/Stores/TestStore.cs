using ActiveActive.Arbitration;
using ActiveActive.Store;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.Conformance;

/// <summary>A store's server that a test may end, and start again on the same data.</summary>
public abstract class TestStore : IAsyncDisposable
{
    /// <summary>For tests of what the reply is, not how fast it comes: one flush can take seconds on a busy machine.</summary>
    internal static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    /// <summary>How clients reach it.</summary>
    public abstract string ConnectionString { get; }

    /// <summary>Why it cannot run here; null when it can.</summary>
    public abstract string? Missing { get; }

    /// <summary>Whether it outlives a test.</summary>
    public bool IsShared { get; set; }

    public virtual IStoreProvider? Provider => StoreKinds.ProviderOf(ConnectionString);

    internal bool IsRedis => Provider is null;

    internal ScriptedStoreOptions Options => new() { ConnectionString = ConnectionString, CallTimeout = Patience, Provider = Provider };

    internal static ScriptedStoreOptions OptionsOf(string connection, StoreDurability needed = StoreDurability.PowerLoss) =>
        new() { ConnectionString = connection, CallTimeout = Patience, Needed = needed, Provider = StoreKinds.ProviderOf(connection) };

    internal static DurableStrongStore OpenStrong(ScriptedStoreOptions options, string service, StrongStoreAdmission admission) =>
        new(IStrongStoreProvider.Of(options), options, service, admission, NullLogger.Instance);

    /// <summary>Whether a kill met a transaction. That is rolled back, so only its caller can tell; on Redis the data shows it.</summary>
    internal bool WasCutShort(StoreException error) => !IsRedis && error.Outcome == CallOutcome.Unknown;

    /// <summary>Starts it empty, and opens it as a silo does for strong state. The caller disposes of that.</summary>
    public async Task<IStrongStore> OpenStrongAsync()
    {
        await RenewAsync();
        return OpenStrong(Options, "test", new(new VolatileArbiter(), SiteId.Parse("a"), 4, () => "life"));
    }

    public abstract Task StartAsync();

    /// <summary>Starts it empty, whatever the previous test left.</summary>
    public abstract Task RenewAsync();

    /// <summary>Kills it, as in a power failure.</summary>
    public abstract Task KillAsync();

    /// <summary>Removes everything it had acknowledged. Only while it does not run.</summary>
    public abstract void LoseData();

    public abstract ValueTask DisposeAsync();
}
