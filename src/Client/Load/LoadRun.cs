using System.Collections.Concurrent;
using System.Threading.Channels;
using ActiveActive.Client.Shop;
using ActiveActive.Drills.Pacing;
using global::Shop.Contracts;

namespace ActiveActive.Client.Load;

/// <summary>
/// An open-loop run: operations start when they are due, not when earlier ones finish, and latency counts from the intended start. So a
/// stall shows up as callers would have experienced it (no coordinated omission).
/// </summary>
public sealed class LoadRun : IAsyncDisposable
{
    private const int AtOnce = 16;
    private const int FailuresKept = 10;
    private readonly ConcurrentQueue<string> _firstFailures = new();
    private readonly LoadOptions _options;
    private readonly ShopHttpClientOptions _client;
    private readonly TimeProvider _time;
    private readonly SocketsHttpHandler? _connections;
    private readonly HttpMessageHandler _handler;
    private readonly LoadStatistics _statistics = new();
    private readonly LoadLedger _ledger = new();
    private readonly Channel<long>[] _due;
    private long _waiting;
    private long _startedAt;
    private long _intervalAt;

    /// <summary>Prepares a run.</summary>
    /// <param name="options">What it does.</param>
    /// <param name="client">How each shopper calls.</param>
    /// <param name="time">Clock of the run; null is the system's.</param>
    /// <param name="handler">The HTTP handler, for tests; null creates one that all shoppers share.</param>
    public LoadRun(LoadOptions options, ShopHttpClientOptions client, TimeProvider? time = null, HttpMessageHandler? handler = null)
    {
        ArgumentNullException.ThrowIfNull(options);
        (_options, _client, _time) = (options, client, time ?? TimeProvider.System);
        if (handler is null) _connections = ShopCaller.NewHandler();
        _handler = handler ?? _connections!;
        _due = [.. Enumerable.Range(0, options.Shoppers).Select(
            _ => Channel.CreateUnbounded<long>(new UnboundedChannelOptions { SingleReader = true, SingleWriter = true }))];
    }

    /// <summary>Progress since the previous call; may be called during the run.</summary>
    public LoadProgress TakeProgress()
    {
        var now = _time.GetTimestamp();
        var before = Interlocked.Exchange(ref _intervalAt, now);
        return _statistics.TakeInterval(_time.GetElapsedTime(_startedAt, now), _time.GetElapsedTime(before, now));
    }

    /// <summary>Creates the run's products and stock at every configured site.</summary>
    /// <exception cref="ShopCallException">They cannot be created.</exception>
    public async Task PrepareAsync(CancellationToken cancellationToken)
    {
        using var shop = new ShopHttpClient(_client, _handler, _time);
        var wishes = _options.Sites.Count == 0
            ? [ShopCallOptions.None] : _options.Sites.Select(site => new ShopCallOptions { PreferSite = site }).ToArray();
        var work = Enumerable.Range(0, _options.Products).SelectMany(product => wishes.Select(wish => (product, wish)));
        await work.ForAllAsync(AtOnce, async (item, stop) =>
        {
            var sku = ShopperScript.Sku(_options.RunId, item.product);
            await shop.PutProductAsync(sku, new ProductDetails($"Load product {item.product}", 100 + item.product), item.wish, stop)
                .ConfigureAwait(false);
            await shop.SetStockAsync(sku, _options.Stock, item.wish, stop).ConfigureAwait(false);
        }, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Runs; stops gracefully when cancelled.</summary>
    public async Task<LoadSummary> RunAsync(CancellationToken cancellationToken)
    {
        _startedAt = _intervalAt = _time.GetTimestamp();
        var shoppers = Enumerable.Range(0, _options.Shoppers).Select(ShopAsync).ToArray();
        var total = (long)Math.Floor(_options.Rate * _options.Duration.TotalSeconds);
        await OpenLoop.RunAsync(_time, _startedAt, _options.Rate, total, Begin, cancellationToken).ConfigureAwait(false);
        foreach (var due in _due) due.Writer.Complete();
        await Task.WhenAll(shoppers).ConfigureAwait(false);
        var summary = _statistics.Summary(_options, _time.GetElapsedTime(_startedAt)) with { FirstFailures = [.. _firstFailures] };
        if (!_options.Verify) return summary;

        // A run that was stopped early is still verified; only a second stop request prevents that (it ends the process).
        using var shop = new ShopHttpClient(_client, _handler, _time);
        return summary with
        {
            Verification = await new LoadVerifier(_ledger, shop, _options.Stock).RunAsync(CancellationToken.None)
            .ConfigureAwait(false)
        };
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        _connections?.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>Hands what is due to the next shopper in turn. Never waits for a shopper.</summary>
    private void Begin(long operation, long dueAt)
    {
        _statistics.Begun();
        if (Interlocked.Increment(ref _waiting) > _options.MaxWaiting)
        {
            Interlocked.Decrement(ref _waiting);
            _statistics.Failed(OperationKind.Browse, TimeSpan.Zero, "client-backlog-full", 0);
            return;
        }

        _due[operation % _due.Length].Writer.TryWrite(dueAt);
    }

    private async Task ShopAsync(int shopper)
    {
        using var shop = new ShopHttpClient(_client, _handler, _time);
        var script = new ShopperScript(_options.RunId, shopper, _options.Seed, _options.Products);
        await foreach (var dueAt in _due[shopper].Reader.ReadAllAsync().ConfigureAwait(false))
        {
            Interlocked.Decrement(ref _waiting);
            await StepAsync(shop, script.Next(), dueAt).ConfigureAwait(false);
        }
    }

    private async Task StepAsync(ShopHttpClient shop, ShopperStep step, long dueAt)
    {
        try
        {
            var served = await CallAsync(shop, step).ConfigureAwait(false);
            _statistics.Succeeded(step.Kind, _time.GetElapsedTime(dueAt), served.Site, served.Reason, served.Attempts);
        }
        catch (ShopCallException e)
        {
            if (e.Outcome != CallOutcome.NotApplied) Doubt(step);
            var latency = _time.GetElapsedTime(dueAt);
            if (e.Slug == ErrorSlugs.Conflict) _statistics.Refused(step.Kind, latency, e.Attempts);
            else Failed(step, latency, e);
        }
    }

    private void Failed(ShopperStep step, TimeSpan latency, ShopCallException error)
    {
        _statistics.Failed(step.Kind, latency, error.Slug, error.Attempts);
        if (_firstFailures.Count < FailuresKept)
            _firstFailures.Enqueue($"{_time.GetUtcNow():O} {step.Kind}, after {error.Attempts} attempts: {error.Message}");
    }

    private async Task<ServedBy> CallAsync(ShopHttpClient shop, ShopperStep step)
    {
        switch (step.Kind)
        {
            case OperationKind.View:
                var view = (await shop.AddViewAsync(step.Sku).ConfigureAwait(false)).Served;
                _ledger.Viewed(step.Sku, view.Site, view.MayBeDuplicate);
                return view;
            case OperationKind.Add:
                var add = (await shop.AddToCartAsync(step.Cart, new CartLine(step.Sku, step.Quantity)).ConfigureAwait(false)).Served;
                _ledger.Added(step.Cart, step.Sku, step.Quantity, add.Site, add.MayBeDuplicate);
                return add;
            case OperationKind.Remove:
                _ledger.Removing(step.Cart, step.Sku);
                return (await shop.RemoveFromCartAsync(step.Cart, step.Sku).ConfigureAwait(false)).Served;
            case OperationKind.Checkout:
                _ledger.CheckingOut(step.Cart);
                var order = await shop.PlaceOrderAsync(step.Cart, step.Cart).ConfigureAwait(false);
                _ledger.Ordered(order.Value, LoadLedger.Owned);
                return order.Served;
            case OperationKind.Cart:
                return (await shop.GetCartAsync(step.Cart).ConfigureAwait(false)).Served;
            case OperationKind.Stock:
                return (await shop.GetStockAsync(step.Sku).ConfigureAwait(false)).Served;
            default:
                return (await shop.GetProductAsync(step.Sku).ConfigureAwait(false)).Served;
        }
    }

    private void Doubt(ShopperStep step)
    {
        if (step.Kind == OperationKind.View) _ledger.MayHaveViewed(step.Sku);
        else if (step.Kind == OperationKind.Add) _ledger.MayHaveAdded(step.Cart, step.Sku, step.Quantity);
        else if (step.Kind == OperationKind.Checkout) _ledger.MayHaveOrdered(step.Cart);
    }
}

/// <summary>What a load run does.</summary>
public sealed record LoadOptions
{
    /// <summary>Operations started per second, regardless of earlier ones: more than 0, at most 100,000.</summary>
    public required double Rate { get; init; }

    /// <summary>
    /// How many shoppers share them: 1 to 10,000. Each runs one operation at a time, so with few shoppers a slow site shows as queueing.
    /// </summary>
    public required int Shoppers { get; init; }

    /// <summary>How long to start operations.</summary>
    public required TimeSpan Duration { get; init; }

    /// <summary>Seed of all random choices.</summary>
    public required int Seed { get; init; }

    /// <summary>Names this run's products, carts and orders: letters, digits and hyphens. No two runs share one.</summary>
    public required string RunId { get; init; }

    /// <summary>Products of the run: 1 to 1,000.</summary>
    public int Products { get; init; } = 20;

    /// <summary>Quantity on hand of each, at each site.</summary>
    public long Stock { get; init; } = 1_000_000;

    /// <summary>Maximum operations waiting for a shopper; any more are counted as failed and not started.</summary>
    public int MaxWaiting { get; init; } = 10_000;

    /// <summary>Sites to set the products up in, and to verify; empty leaves the choice to the gateways.</summary>
    public IReadOnlyList<string> Sites { get; init; } = [];

    /// <summary>Whether acknowledged writes are verified at the end.</summary>
    public bool Verify { get; init; } = true;
}
