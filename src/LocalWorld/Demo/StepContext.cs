using ActiveActive.Client.Shop;
using ActiveActive.LocalWorld.Demo.Load;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.World;

namespace ActiveActive.LocalWorld.Demo;

/// <summary>What one step works with: its shoppers, its load, its waits and its measurements.</summary>
internal sealed class StepContext : IDisposable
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
    }

    /// <summary>The whole tour.</summary>
    public Tour Tour { get; }

    /// <summary>The world.</summary>
    public WorldClients World { get; }

    /// <summary>One per site. They are new, so each starts at its own gateway whatever happened before.</summary>
    public IReadOnlyDictionary<string, Shopper> Shoppers { get; }

    /// <summary>The load of this step.</summary>
    public CartLoad Load { get; }

    /// <summary>What was measured, by name, in the order measured.</summary>
    public IReadOnlyDictionary<string, double> Measures => _measures;

    /// <summary>The timestamp of this moment.</summary>
    public long Now => _time.GetTimestamp();

    /// <summary>Fails the step unless something holds.</summary>
    public static void Require(bool holds, string otherwise)
    {
        if (!holds) throw new StepFailedException(otherwise);
    }

    /// <summary>A shopper whose failures do not send the step's other calls to another gateway.</summary>
    public Shopper NewShopper(string site) => new(World, site, _time);

    /// <summary>Records a number.</summary>
    public void Measure(string name, double number) => _measures[name] = Math.Round(number, 2);

    /// <summary>Records the seconds since a moment of this step.</summary>
    public void MeasureSince(string name, long timestamp) => Measure(name, _time.GetElapsedTime(timestamp).TotalSeconds);

    /// <summary>Polls from now on.</summary>
    public Polling Polling(TimeSpan within) => new(_time, within, Tour.Pause);

    /// <summary>Waits until <paramref name="missing"/> returns null.</summary>
    /// <param name="what">What is awaited, for the error message.</param>
    /// <param name="missing">Null if it holds, otherwise the actual state.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <param name="within">How long to wait; by default <see cref="Tour.RecoverWithin"/>.</param>
    /// <exception cref="StepFailedException">It did not hold in time.</exception>
    public async Task UntilAsync(string what, Func<Task<string?>> missing, CancellationToken cancellationToken, TimeSpan? within = null)
    {
        var polling = Polling(within ?? Tour.RecoverWithin);
        if (await polling.WhileAsync(missing, cancellationToken) is { } instead)
            throw new StepFailedException($"waited {polling.Elapsed.TotalSeconds:0} s for {what}; at the end: {instead}");
    }

    /// <summary>Waits until the world's processes meet a condition.</summary>
    public Task UntilWorldAsync(string what, Func<WorldDocument, string?> missing, CancellationToken cancellationToken) =>
        UntilAsync(what, async () => missing(await World.Admin.GetWorldAsync(cancellationToken)), cancellationToken, Tour.ReplaceWithin);

    /// <summary>Waits until a gateway's calls are served by a site for a reason.</summary>
    public Task UntilServedAsync(
        string gateway, string? preferSite, string site, string reason, CancellationToken cancellationToken, TimeSpan? within = null) =>
        UntilAsync(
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

    /// <summary>Only after the load has stopped.</summary>
    public void Dispose()
    {
        Load.Dispose();
        foreach (var shopper in Shoppers.Values) shopper.Dispose();
    }

    private Task CalmAsync(TimeSpan span, long since, CancellationToken cancellationToken) => UntilAsync(
        $"{span.TotalSeconds:0} s without a disturbed call", () => Task.FromResult(Load.Disturbance(span, since)), cancellationToken);
}

/// <summary>A step of the tour did not hold: the message says what was expected and what was seen.</summary>
internal sealed class StepFailedException(string message) : Exception(message);
