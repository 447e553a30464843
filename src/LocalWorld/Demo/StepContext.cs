using ActiveActive.Client.Shop;
using ActiveActive.Drills.Plans;
using ActiveActive.LocalWorld.Demo.Load;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.World;

namespace ActiveActive.LocalWorld.Demo;

/// <summary>What one step works with: its shoppers, its load, its waits and its measurements.</summary>
internal sealed class StepContext : IAsyncDisposable
{
    /// <summary>Calls count as calm after this long without a disturbed one.</summary>
    private static readonly TimeSpan Calm = TimeSpan.FromSeconds(3);

    private readonly TimeProvider _time;
    private readonly Dictionary<string, double> _measures = [];

    /// <summary>Starts the step's load.</summary>
    public StepContext(Tour tour, int number, WorldClients world, TimeProvider time)
    {
        (Tour, World, _time) = (tour, world, time);
        Shoppers = world.Addresses.Sites.ToDictionary(site => site, NewShopper);
        Load = new CartLoad(Shoppers, $"{tour.Id}-step{number}", time);
        Runner = NewRunner();
        Runner.StartLoad((stop, _) => [Load.RunAsync(stop)]);
    }

    /// <summary>The whole tour.</summary>
    public Tour Tour { get; }

    /// <summary>The world.</summary>
    public WorldClients World { get; }

    /// <summary>One per site. They are new, so each starts at its own gateway whatever happened before.</summary>
    public IReadOnlyDictionary<string, Shopper> Shoppers { get; }

    /// <summary>Runs the load and the waits of this step.</summary>
    public PlanRunner Runner { get; }

    /// <summary>The load of this step.</summary>
    public CartLoad Load { get; }

    /// <summary>What was measured, by name, in the order measured.</summary>
    public IReadOnlyDictionary<string, double> Measures => _measures;

    /// <summary>The timestamp of this moment.</summary>
    public long Now => _time.GetTimestamp();

    /// <summary>A runner with the tour's timeout, for a load that is stopped on its own.</summary>
    public PlanRunner NewRunner() => new(_time, Tour.RecoverWithin, Tour.Pause);

    /// <summary>A shopper whose failures do not send the step's other calls to another gateway.</summary>
    public Shopper NewShopper(string site) => new(World, site, _time);

    /// <summary>Records a number.</summary>
    public void Measure(string name, double number) => _measures[name] = Math.Round(number, 2);

    /// <summary>Records the seconds since a moment of this step.</summary>
    public void MeasureSince(string name, long timestamp) => Measure(name, _time.GetElapsedTime(timestamp).TotalSeconds);

    /// <summary>Begins a fault. It lasts until this step or a later one heals, at most for so many seconds.</summary>
    public async Task InjectAsync(string kind, string target, double seconds, CancellationToken cancellationToken) =>
        Tour.Faults.Enqueue(await World.InjectAsync(new() { Kind = kind, Target = target, DurationSeconds = seconds }, cancellationToken));

    /// <summary>Ends the faults that the tour has begun.</summary>
    public async Task HealAsync(CancellationToken cancellationToken)
    {
        while (Tour.Faults.TryDequeue(out var fault)) await World.HealAsync(fault, cancellationToken);
    }

    /// <summary>Waits until the world's processes meet a condition.</summary>
    public Task UntilWorldAsync(string what, Func<WorldDocument, string?> missing, CancellationToken cancellationToken) =>
        Runner.UntilAsync(
            what, async () => missing(await World.Admin.GetWorldAsync(cancellationToken)), cancellationToken, Tour.ReplaceWithin);

    /// <summary>Waits until a gateway's calls are served by a site for a reason.</summary>
    public Task UntilServedAsync(
        string gateway, string? preferSite, string site, string reason, CancellationToken cancellationToken, TimeSpan? within = null) =>
        Runner.UntilAsync(
            $"gateway-{gateway}{(preferSite is null ? "" : $" with Prefer-Site: {preferSite}")} to answer from site {site} ({reason})",
            () => NotServedAsync(gateway, preferSite, site, reason, cancellationToken), cancellationToken, within);

    /// <summary>Calls one gateway once.</summary>
    /// <returns>Null if that site served the call for that reason; otherwise what happened.</returns>
    public async Task<string?> NotServedAsync(
        string gateway, string? preferSite, string site, string reason, CancellationToken cancellationToken)
    {
        using var shop = World.Shop(new ShopHttpClientOptions
        {
            Gateways = [new GatewayAddress(new Uri(World.Addresses.Gateways[gateway]))],
            MaxAttempts = 1, Timeout = Tour.RecoverWithin, AttemptTimeout = Tour.RecoverWithin,
        });
        try
        {
            var served = (await shop.ListProductsAsync(null, null, new() { PreferSite = preferSite }, cancellationToken)).Served;
            return (served.Site, served.Reason) == (site, reason) ? null : $"site '{served.Site}' answered ({served.Reason})";
        }
        catch (ShopCallException error)
        {
            return error.Message;
        }
    }

    /// <summary>Waits for one second without a disturbed call, so a fault is not blamed for earlier trouble.</summary>
    public Task SteadyAsync(CancellationToken cancellationToken) => CalmAsync(TimeSpan.FromSeconds(1), Now, cancellationToken);

    /// <summary>Waits until calls have been served promptly for several seconds, all after <paramref name="since"/>.</summary>
    public Task CalmAsync(long since, CancellationToken cancellationToken) => CalmAsync(Calm, since, cancellationToken);

    /// <summary>
    /// Waits until calls are served promptly again, and records the time from the fault until the last disturbed call was due.
    /// </summary>
    public async Task RecoveredAsync(long fault, CancellationToken cancellationToken)
    {
        await CalmAsync(fault, cancellationToken);
        Measure("callsRecoveredAfterSeconds", _time.GetElapsedTime(fault, Load.LastDisturbed(fault) ?? fault).TotalSeconds);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await Runner.DisposeAsync();
        foreach (var shopper in Shoppers.Values) shopper.Dispose();
    }

    private Task CalmAsync(TimeSpan span, long since, CancellationToken cancellationToken) => Runner.UntilAsync(
        $"{span.TotalSeconds:0} s without a disturbed call", () => Task.FromResult(Load.Disturbance(span, since)), cancellationToken);
}
