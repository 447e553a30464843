using System.Threading.Channels;
using ActiveActive.Client.Shop;
using ActiveActive.Drills.Pacing;
using global::Shop.Contracts;

namespace ActiveActive.Client.Load;

/// <summary>
/// An open-loop run: operations begin when they are due, not when the ones before are done, and every latency counts from the intended
/// start. So a stall of the system shows as what its callers would have felt (no coordinated omission).
/// </summary>
public sealed class LoadRun : IAsyncDisposable
{
    private const int AtOnce = 16;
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
    /// <param name="handler">Connections to use, for tests; null makes ones that all shoppers share.</param>
    public LoadRun(LoadOptions options, ShopHttpClientOptions client, TimeProvider? time = null, HttpMessageHandler? handler = null)
    {
        ArgumentNullException.ThrowIfNull(options);
        (_options, _client, _time) = (options, client, time ?? TimeProvider.System);
        if (handler is null) _connections = ShopCaller.NewHandler();
        _handler = handler ?? _connections!;
        _due = [.. Enumerable.Range(0, options.Shoppers).Select(
            _ => Channel.CreateUnbounded<long>(new UnboundedChannelOptions { SingleReader = true, SingleWriter = true }))];
    }

    /// <summary>What happened since the last call of this; may be called while the run goes on.</summary>
    public LoadProgress TakeProgress()
    {
        var now = _time.GetTimestamp();
        var before = Interlocked.Exchange(ref _intervalAt, now);
        return _statistics.TakeInterval(_time.GetElapsedTime(_startedAt, now), _time.GetElapsedTime(before, now));
    }

    /// <summary>Puts the run's products and stock in place, at every site it was told of.</summary>
    /// <exception cref="ShopCallException">They cannot be put in place.</exception>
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

    /// <summary>Runs; ends early, in order, when cancelled.</summary>
    public async Task<LoadSummary> RunAsync(CancellationToken cancellationToken)
    {
        _startedAt = _intervalAt = _time.GetTimestamp();
        var shoppers = Enumerable.Range(0, _options.Shoppers).Select(ShopAsync).ToArray();
        var total = (long)Math.Floor(_options.Rate * _options.Duration.TotalSeconds);
        await OpenLoop.RunAsync(_time, _startedAt, _options.Rate, total, Begin, cancellationToken).ConfigureAwait(false);
        foreach (var due in _due) due.Writer.Complete();
        await Task.WhenAll(shoppers).ConfigureAwait(false);
        var summary = _statistics.Summary(_options, _time.GetElapsedTime(_startedAt));
        if (!_options.Verify) return summary;

        // A run that was ended early is verified as well; only a second request to stop cuts that short (it ends the process).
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
            else _statistics.Failed(step.Kind, latency, e.Slug, e.Attempts);
        }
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
    /// <summary>Operations a second that are begun, whatever becomes of the ones before: more than 0, at most 100,000.</summary>
    public required double Rate { get; init; }

    /// <summary>
    /// How many shoppers share them: 1 to 10,000. Each does one operation at a time, so few shoppers make a slow site visible as queueing.
    /// </summary>
    public required int Shoppers { get; init; }

    /// <summary>How long operations are begun.</summary>
    public required TimeSpan Duration { get; init; }

    /// <summary>Seed of everything that is chosen.</summary>
    public required int Seed { get; init; }

    /// <summary>Names this run's products, carts and orders: letters, digits and hyphens. No two runs share one.</summary>
    public required string RunId { get; init; }

    /// <summary>Products of the run: 1 to 1,000.</summary>
    public int Products { get; init; } = 20;

    /// <summary>Quantity on hand of each, at each site.</summary>
    public long Stock { get; init; } = 1_000_000;

    /// <summary>Most operations that wait for a shopper; one more is counted as failed instead of being begun.</summary>
    public int MaxWaiting { get; init; } = 10_000;

    /// <summary>Sites to set the products up in, and to verify; empty leaves the choice to the gateways.</summary>
    public IReadOnlyList<string> Sites { get; init; } = [];

    /// <summary>Whether acknowledged writes are looked for at the end.</summary>
    public bool Verify { get; init; } = true;
}
