using ActiveActive.Simulation.Year;

namespace ActiveActive.Tests.Stores;

/// <summary>For tests of what Redis has in its keys. Tests that kill one are among those on real servers.</summary>
internal sealed class ThrowawayRedis : TestStore
{
    private DurableRedis? _server;

    public override string ConnectionString => _server!.ConnectionString;

    public override string? Missing => Tool.Find("redis-server") is null
        ? "redis-server is not installed (apt-get install redis-server)" : null;

    public override async Task StartAsync()
    {
        if (Missing is { } reason) Assert.Skip(reason);
        _server = await DurableRedis.StartAsync();
    }

    public override async Task RenewAsync()
    {
        await DisposeAsync();
        await StartAsync();
    }

    public override Task KillAsync() => throw new NotSupportedException("its data would not survive.");

    public override void LoseData() => throw new NotSupportedException("renew it instead.");

    public override ValueTask DisposeAsync() => Interlocked.Exchange(ref _server, null)?.DisposeAsync() ?? ValueTask.CompletedTask;
}
