using System.Net;
using ActiveActive.WorldTests.Harness;

namespace ActiveActive.WorldTests.Worlds;

/// <summary>Tests on a shared world: each finds it healthy.</summary>
public abstract class WorldTests(WorldFixture world) : IAsyncLifetime
{
    /// <summary>The world.</summary>
    protected WorldFixture World { get; } = world;

    /// <inheritdoc/>
    public async ValueTask InitializeAsync() => await World.RestoreAsync();

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return ValueTask.CompletedTask;
    }

    /// <summary>Whether a caller should retry: the call was temporarily refused, or its outcome is unknown.</summary>
    protected static bool IsToBeRepeated(HttpStatusCode status) =>
        status is HttpStatusCode.TooManyRequests or HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout;

    /// <summary>Waits until nothing is missing any more.</summary>
    protected Task WholeAsync() => EventuallyAsync("the world to be whole", World.Access.MissingAsync);

    /// <summary>As <see cref="Until.HoldsAsync"/>; a failure tells what the world's processes have complained of.</summary>
    protected Task EventuallyAsync(string what, Func<Task<string?>> check) => Until.HoldsAsync(what, check, World.Troubles);
}
