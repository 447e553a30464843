using ActiveActive.Silo.InMemory;
using ActiveActive.Store;

namespace ActiveActive.Tests.Stores;

/// <summary>The in-memory store that tests run on, held to the same conformance suite as real servers.</summary>
internal sealed class InProcessStore(MemoryStore store) : TestStore
{
    public InProcessStore() : this(new MemoryStore())
    {
    }

    public override string ConnectionString => MemoryStore.ConnectionString;

    public override IStoreProvider Provider => store;

    public override string? Missing => null;

    public override Task StartAsync()
    {
        store.Start();
        return Task.CompletedTask;
    }

    public override Task RenewAsync()
    {
        store.Lose();
        return StartAsync();
    }

    public override Task KillAsync()
    {
        store.Stop();
        return Task.CompletedTask;
    }

    public override void LoseData() => store.Lose();

    public override ValueTask DisposeAsync() => new(KillAsync());
}
