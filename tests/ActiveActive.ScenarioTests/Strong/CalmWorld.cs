namespace ActiveActive.Tests.Strong;

/// <summary>One silo a site, for the tests of a class that inject no fault and use keys of their own.</summary>
public sealed class CalmWorld : IAsyncLifetime
{
    internal StrongWorld World { get; private set; } = null!;

    public async ValueTask InitializeAsync() => World = await StrongWorld.StartAsync(silosAtA: 1);

    public ValueTask DisposeAsync() => World.DisposeAsync();
}
