using System.ComponentModel;
using System.Text.Json;
using ActiveActive.SiteLink;
using Orleans.Configuration;
using Orleans.Runtime;

namespace ActiveActive.Silo;

/// <summary>Fault injection.</summary>
internal static class FaultHosting
{
    /// <summary>Adds the gate to the silo's connections. With faults disabled there is no gate and no overhead.</summary>
    public static ISiloBuilder AddFaults(this ISiloBuilder silo, FaultOptions options)
    {
        if (!options.Enabled) return silo;
        silo.AddConnectionGate();
        silo.Services.AddSingleton<ActivationFaults>();
        silo.Services.AddSingleton<IConfigureGrainContextProvider>(services => services.GetRequiredService<ActivationFaults>());
        return silo;
    }

    internal static ISiloBuilder AddConnectionGate(this ISiloBuilder silo)
    {
        silo.Services.AddSingleton<ConnectionGate>();
        silo.Services.AddOptions<SiloConnectionOptions>().Configure<ConnectionGate>((connections, gate) =>
        {
            connections.ConfigureSiloInboundConnection(builder => builder.Use(gate.Guard));
            connections.ConfigureSiloOutboundConnection(builder => builder.Use(gate.Guard));
        });
        return silo;
    }

    /// <summary>Maps <c>/faults/*</c> if faults are enabled.</summary>
    public static void MapFaults(this IEndpointRouteBuilder app, FaultOptions options)
    {
        if (!options.Enabled) return;
        var faults = app.MapGroup("/faults");
        faults.MapGet("/connections", (ConnectionGate gate) => ConnectionFaultStatus.Of(gate));
        faults.MapPut("/connections", (HttpContext http, ConnectionGate gate) => FaultBody.HandleAsync<ConnectionFaultRequest>(
            http, request =>
            {
                if (request.Validate() is { } problem) return problem;
                gate.Set(request.Fault!.Value, TimeSpan.FromSeconds(request.DurationSeconds));
                return Results.Ok(ConnectionFaultStatus.Of(gate));
            }));
        faults.MapGet("/activations", (ActivationFaults activations) => ActivationFaultStatus.Of(activations));
        faults.MapPut("/activations", (HttpContext http, ActivationFaults activations) => FaultBody.HandleAsync<ActivationFaultRequest>(
            http, request =>
            {
                if (request.Validate() is { } problem) return problem;
                activations.Set(request.Fault!.Value, request.Keys, TimeSpan.FromSeconds(request.DurationSeconds));
                return Results.Ok(ActivationFaultStatus.Of(activations));
            }));
        faults.MapGet("/site-link", (ISiteLinkFaults link) => SiteLinkFaultStatus.Of(link));
        faults.MapPut("/site-link", (HttpContext http, ISiteLinkFaults link) => FaultBody.HandleAsync<SiteLinkFaultRequest>(http, request =>
        {
            if (request.Validate(out var fault) is { } problem) return problem;
            link.Inject(fault!);
            return Results.Ok(SiteLinkFaultStatus.Of(link));
        }));
    }
}

/// <summary>Section <c>Faults</c>: for the local world and drills.</summary>
public sealed class FaultOptions
{
    /// <summary>Whether faults may be injected on command. Enable it only for drills.</summary>
    [Description("enables fault injection")]
    public bool Enabled { get; set; }

    /// <summary>Delays everything on this silo's site link, in each direction, as distance would.</summary>
    [Description("delays this silo's site link in each direction, to try a far site on one machine")]
    public TimeSpan LinkDelay { get; set; }
}

/// <summary>Answer of <c>/faults/connections</c>.</summary>
/// <param name="Mode">What the connections do.</param>
/// <param name="Until">When the fault expires, UTC; null while they are open.</param>
internal sealed record ConnectionFaultStatus(ConnectionFault Mode, DateTimeOffset? Until)
{
    public static ConnectionFaultStatus Of(ConnectionGate gate)
    {
        var (fault, until) = gate.Current;
        return new ConnectionFaultStatus(fault, until);
    }
}

/// <summary>Body of <c>PUT /faults/connections</c>.</summary>
internal sealed record ConnectionFaultRequest
{
    public string? Mode { get; init; }

    public double DurationSeconds { get; init; } = FaultDuration.DefaultSeconds;

    /// <summary>The requested fault; null if the name is unknown.</summary>
    public ConnectionFault? Fault => Mode switch
    {
        "open" => ConnectionFault.Open,
        "stall" => ConnectionFault.Stall,
        "refuse" => ConnectionFault.Refuse,
        _ => null,
    };

    /// <summary>The validation error, or null.</summary>
    public IResult? Validate() => Fault is null
        ? FaultDuration.Invalid("mode", "is 'open', 'stall' or 'refuse'.")
        : FaultDuration.Validate(DurationSeconds);
}

/// <summary>Answer of <c>/faults/activations</c>.</summary>
/// <param name="Mode">What happens to activations.</param>
/// <param name="Keys">Key suffix of the affected grains.</param>
internal sealed record ActivationFaultStatus(string Mode, string Keys)
{
    public static ActivationFaultStatus Of(ActivationFaults activations)
    {
        var (fault, keys) = activations.Current;
        return new ActivationFaultStatus(fault.ToString().ToLowerInvariant(), keys);
    }
}

/// <summary>Body of <c>PUT /faults/activations</c>.</summary>
internal sealed record ActivationFaultRequest
{
    public string? Mode { get; init; }

    /// <summary>Never empty: that would affect the platform's own grains too.</summary>
    public string Keys { get; init; } = "";

    public double DurationSeconds { get; init; } = FaultDuration.DefaultSeconds;

    /// <summary>The requested fault; null if the name is unknown.</summary>
    public ActivationFault? Fault => Mode switch
    {
        "allow" => ActivationFault.Allow,
        "abort" => ActivationFault.Abort,
        "hold" => ActivationFault.Hold,
        _ => null,
    };

    /// <summary>The validation error, or null.</summary>
    public IResult? Validate() => Fault is null
        ? FaultDuration.Invalid("mode", "is 'allow', 'abort' or 'hold'.")
        : Keys.Length == 0 ? FaultDuration.Invalid("keys",
            "must be the suffix of the grains' keys.") : FaultDuration.Validate(DurationSeconds);
}

/// <summary>One fault of the site link, as <c>/faults/site-link</c> lists it.</summary>
/// <param name="Peer">The other site.</param>
/// <param name="Cut">Nothing passes.</param>
/// <param name="DelayMilliseconds">Delay added to all traffic.</param>
/// <param name="SecondsLeft">Time until it expires.</param>
internal sealed record SiteLinkFaultStatus(string Peer, bool Cut, double DelayMilliseconds, double SecondsLeft)
{
    public static IReadOnlyList<SiteLinkFaultStatus> Of(ISiteLinkFaults link) =>
        [.. link.Active.Select(f => new SiteLinkFaultStatus(f.Peer.Value, f.Cut, f.Delay.TotalMilliseconds, f.Duration.TotalSeconds))];
}

/// <summary>Body of <c>PUT /faults/site-link</c>: a fault on this silo's traffic to a site. No cut and no delay clears it.</summary>
internal sealed record SiteLinkFaultRequest
{
    public string? Peer { get; init; }

    public bool Cut { get; init; }

    public double DelayMilliseconds { get; init; }

    public double DurationSeconds { get; init; } = FaultDuration.DefaultSeconds;

    /// <summary>The validation error; or null, and the fault.</summary>
    public IResult? Validate(out SiteLinkFault? fault)
    {
        fault = null;
        if (!SiteId.TryParse(Peer, out var peer)) return FaultDuration.Invalid("peer", "must be the id of another site.");
        if (!(DelayMilliseconds >= 0 && DelayMilliseconds <= SiteLinkFault.MaxDelay.TotalMilliseconds))
            return FaultDuration.Invalid(
                "delayMilliseconds", $"is {DelayMilliseconds}; use 0 to {SiteLinkFault.MaxDelay.TotalMilliseconds}.");
        if (FaultDuration.Validate(DurationSeconds) is { } problem) return problem;
        fault = new SiteLinkFault(
            peer, SiteLinkDirection.Outgoing, Cut, TimeSpan.FromMilliseconds(DelayMilliseconds), TimeSpan.FromSeconds(DurationSeconds));
        return null;
    }
}

/// <summary>Reads the body of a fault request.</summary>
internal static class FaultBody
{
    /// <summary>Handles a valid body; otherwise responds 400 and names the field.</summary>
    public static async Task<IResult> HandleAsync<T>(HttpContext http, Func<T, IResult> handle) where T : class
    {
        try
        {
            var body = await JsonSerializer.DeserializeAsync<T>(http.Request.Body, JsonSerializerOptions.Web, http.RequestAborted);
            return body is null ? FaultDuration.Invalid("body", "is null.") : handle(body);
        }
        catch (InvalidRequestException error)
        {
            return FaultDuration.Invalid(error.Field, error.Message);
        }
        catch (JsonException error)
        {
            return FaultDuration.Invalid(
                error.Path?.TrimStart('$', '.') is { Length: > 0 } field ? field : "body", "is not valid JSON for this request.");
        }
    }
}

/// <summary>Limits on a fault's duration, and the response when they are exceeded.</summary>
internal static class FaultDuration
{
    public const double DefaultSeconds = 30;
    private const double MinSeconds = 0.1;
    private const double MaxSeconds = 600;

    public static IResult? Validate(double seconds) =>
        seconds is >= MinSeconds and <= MaxSeconds
        ? null : Invalid("durationSeconds", $"is {seconds}; use {MinSeconds} to {MaxSeconds}.");

    public static IResult Invalid(string field, string detail) => Results.Problem(
        $"{field} {detail}", type: ErrorSlugs.InvalidRequest, title: "The request is not legal",
        statusCode: StatusCodes.Status400BadRequest,
        extensions: [KeyValuePair.Create("field", (object?)field)]);
}
