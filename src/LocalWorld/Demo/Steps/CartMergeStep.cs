using System.Globalization;
using System.Text.Json.Nodes;
using ActiveActive.LocalWorld.Demo.Calls;
using ActiveActive.World;

namespace ActiveActive.LocalWorld.Demo.Steps;

/// <summary>Partitions the sites, edits the same cart in both, and checks how they merge it afterwards.</summary>
internal sealed class CartMergeStep(string site, string other) : IDemoStep
{
    /// <inheritdoc/>
    public string Title => "Edit one cart in both sites while nothing passes between them";

    /// <inheritdoc/>
    public string Expectation =>
        "Both sites go on taking writes. When link and hubs are back the carts merge: additions add up, what was removed stays "
        + "away, both are the same.";

    /// <inheritdoc/>
    public IReadOnlyList<string> ByHand => SitesApart.ByHand(site, other);

    /// <inheritdoc/>
    public async Task ActAsync(StepContext step, CancellationToken cancellationToken)
    {
        var cart = $"shared-{step.Tour.Id}";
        await AddAsync(step, site, cart, "mug", 1, cancellationToken);
        await UntilAsync(step, cart, "mug 1", cancellationToken);

        var began = step.Now;
        var apart = await SitesApart.BeginAsync(step, site, other, cancellationToken);

        await AddAsync(step, site, cart, "tea", 2, cancellationToken);
        await AddAsync(step, other, cart, "tea", 3, cancellationToken);
        await SendAsync(
            step, other, GatewayCall.Write(HttpMethod.Delete, $"/shop/carts/{cart}/items/mug", null, $"remove-{cart}"), cancellationToken);
        var (here, there) = (await ReadAsync(step, site, cart, cancellationToken), await ReadAsync(step, other, cart, cancellationToken));
        StepContext.Require(
            here.Items == "mug 1, tea 2" && there.Items == "tea 3",
            $"cut off, site {site} shows '{here.Items}' and site {other} '{there.Items}'");
        await step.CalmAsync(began, cancellationToken);

        var healed = step.Now;
        await apart.HealAsync(step, cancellationToken);
        await UntilAsync(step, cart, "tea 5", cancellationToken);
        step.Measure("cartsMergedAfterSeconds", step.Since(healed));
        await step.CalmAsync(healed, cancellationToken);
    }

    private static Task<JsonNode> AddAsync(
        StepContext step, string at, string cart, string sku, int quantity, CancellationToken cancellationToken) => SendAsync(
        step, at, GatewayCall.Write(
            HttpMethod.Post, $"/shop/carts/{cart}/items", new JsonObject { ["sku"] = sku, ["quantity"] = quantity },
            $"add-{cart}-{at}-{sku}"), cancellationToken);

    /// <summary>Waits until both sites show the same cart, based on the same writes.</summary>
    private Task UntilAsync(StepContext step, string cart, string items, CancellationToken cancellationToken) => step.UntilAsync(async () =>
    {
        var (here, there) = (await ReadAsync(step, site, cart, cancellationToken), await ReadAsync(step, other, cart, cancellationToken));
        return here == there && here.Items == items ? null
            : $"site {site} shows '{here.Items}' (version {here.Version}) and site {other} '{there.Items}' (version {there.Version}), "
                + $"not '{items}' in both";
    }, cancellationToken);

    private static async Task<(string Items, long Version)> ReadAsync(
        StepContext step, string at, string cart, CancellationToken cancellationToken)
    {
        var body = await SendAsync(step, at, GatewayCall.Get($"/shop/carts/{cart}"), cancellationToken);
        var items = body["items"]!.AsArray().Select(
            i => string.Create(CultureInfo.InvariantCulture, $"{(string?)i!["sku"]} {(long)i["quantity"]!}")).Order(StringComparer.Ordinal);
        return (string.Join(", ", items), (long)body["version"]!);
    }

    private static async Task<JsonNode> SendAsync(StepContext step, string at, GatewayCall call, CancellationToken cancellationToken)
    {
        var answer = await step.Tour.Callers[at].SendToAsync(at, call, cancellationToken);
        StepContext.Require(
            answer.IsSuccess && answer.Site == at,
            $"{call.Method} {call.Path} answers {answer.Status} from site '{answer.Site}', not from site {at}: {answer.LastTrouble}");
        return answer.Body ?? new JsonObject();
    }
}

/// <summary>
/// Two fully partitioned sites: the link is cut and the hubs are paused. Ends by itself after a few minutes, whatever happens to the step.
/// </summary>
internal sealed class SitesApart
{
    private const double LongestSeconds = 240;
    private readonly List<FaultStatus> _faults = [];

    private SitesApart()
    {
    }

    /// <summary>The same by hand.</summary>
    public static IReadOnlyList<string> ByHand(string site, string other) =>
        [$"cut {site}-{other}", $"pause hub-{site}", $"pause hub-{other}"];

    /// <summary>Cuts them off from each other.</summary>
    public static async Task<SitesApart> BeginAsync(StepContext step, string site, string other, CancellationToken cancellationToken)
    {
        var apart = new SitesApart();
        foreach (var (kind, target) in new[] { (FaultKinds.Cut, $"link:{site}-{other}"), (FaultKinds.Pause, $"hub-{site}"),
            (FaultKinds.Pause, $"hub-{other}") })
            apart._faults.Add(
                await step.Operator.InjectAsync(
                    new FaultRequest { Kind = kind, Target = target, DurationSeconds = LongestSeconds }, cancellationToken));
        return apart;
    }

    /// <summary>Reconnects them.</summary>
    public async Task HealAsync(StepContext step, CancellationToken cancellationToken)
    {
        foreach (var fault in _faults) await step.Operator.HealAsync(fault.Id, cancellationToken);
    }
}
