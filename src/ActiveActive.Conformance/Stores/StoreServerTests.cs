namespace ActiveActive.Conformance;

/// <summary>Tests on a store's server, empty at first, which they may kill.</summary>
public abstract class StoreServerTests : IAsyncLifetime
{
    private protected StoreServerTests(TestStore server) => Server = server;

    private protected TestStore Server { get; }

    public async ValueTask InitializeAsync()
    {
        if (Server.Missing is { } reason) Assert.Skip(reason);
        await Server.RenewAsync();
    }

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        if (!Server.IsShared) await Server.DisposeAsync();
    }
}
