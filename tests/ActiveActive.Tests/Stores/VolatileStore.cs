using ActiveActive.Store.InMemory;

namespace ActiveActive.Tests.Stores;

/// <summary>The in-memory store that tests run on, held to the same conformance suite as real servers.</summary>
internal sealed class VolatileStore(VolatileRedis redis) : TestStore
{
    public VolatileStore() : this(new VolatileRedis())
    {
    }

    public override string ConnectionString => redis.ConnectionString;

    public override string? Missing => null;

    public override Task StartAsync()
    {
        redis.Start();
        return Task.CompletedTask;
    }

    public override Task RenewAsync()
    {
        redis.Lose();
        return StartAsync();
    }

    public override Task KillAsync()
    {
        redis.Stop();
        return Task.CompletedTask;
    }

    public override void LoseData() => redis.Lose();

    public override ValueTask DisposeAsync() => redis.DisposeAsync();
}
