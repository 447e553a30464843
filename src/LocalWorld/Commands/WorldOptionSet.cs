using System.CommandLine;
using ActiveActive.LocalWorld.Launch;

namespace ActiveActive.LocalWorld.Commands;

/// <summary>The options that <c>up</c> and <c>demo</c> share.</summary>
internal sealed class WorldOptionSet
{
    private readonly Option<int> _silos = new("--silos")
    {
        Description = $"Silos of each site, 1 to {WorldOptions.MaxSilos}.",
        DefaultValueFactory = _ => new WorldOptions().Silos,
    };

    private readonly Option<string> _profile = new("--profile")
    {
        HelpName = $"{WorldOptions.Embedded}|{WorldOptions.Services}",
        Description =
        "embedded: Garnet, SQLite and a small Raft arbiter, nothing to install. services: redis-server, PostgreSQL and etcd "
        + "from installed packages.",
        DefaultValueFactory = _ => WorldOptions.Embedded,
    };

    private readonly Option<string> _sites = SitesOption.Create();
    private readonly Option<string> _store = StoreKinds.Option();
    private readonly Option<int> _stores = StoreKinds.CountOption();
    private readonly Option<string> _hubKind = HubKinds.Option();
    private readonly Option<int?> _port = new("--port")
    { Description = "First port of the world's block of 100. Default: a free block." };
    private readonly Option<string?> _silo = new("--silo-program")
    { Description = "The silo to run (Silo.dll). Default: the one built with this program." };
    private readonly Option<string> _serviceId = new("--service-id")
    {
        HelpName = "ID", Description = "Service id of the application. Default: that of the world's data, or else the silo program's.",
    };

    private readonly Option<bool> _ownSilos = new("--own-silos")
    {
        Description = "Start no silos: you do, e.g. from your editor. The settings of each are written to a file, as environment variables."
    };

    private readonly Option<string?> _gateway = new("--gateway-program") { Description = "The gateway to run (Gateway.dll), likewise." };
    private readonly Option<string?> _hub = new("--hub-program") { Description = "The hub to run (LocalBroker.dll), likewise." };

    private readonly Option<int?> _hubUnits = new("--hub-throughput-units")
    { Description = "Throttle each site's hub as Event Hubs does: a unit allows 1 MB or 1,000 events a second. Default: no limit." };

    private readonly Option<string?> _arbiter = new("--arbiter-program")
    { Description = "The arbiter member to run (LocalArbiter.dll), likewise." };

    private readonly Option<string?> _alerts = new("--alerts")
    {
        HelpName = "FOLDER",
        Description = "Alert rules and routes of profile services, laid out as in deploy/. Default: the supplied ones.",
    };

    private readonly Option<string[]> _siloSettings = new("--silo-setting")
    {
        HelpName = "KEY=VALUE", Description = "A setting of all silos, e.g. Replication:TombstoneAge=00:10:00; may be repeated.",
        DefaultValueFactory = _ => [],
    };

    private readonly Option<string[]> _gatewaySettings = new("--gateway-setting")
    {
        HelpName = "KEY=VALUE", Description = "A setting of all gateways, e.g. Gateway:AttemptTimeout=00:00:05; may be repeated.",
        DefaultValueFactory = _ => [],
    };

    private readonly Option<double> _startWithin = new("--start-within")
    {
        Description = "How long the start may take: seconds, or a time such as 5m.",
        DefaultValueFactory = _ => new WorldOptions().StartWithin.TotalSeconds,
    };

    public WorldOptionSet()
    {
        _profile.CompletionSources.Add(WorldOptions.Embedded, WorldOptions.Services);
        _profile.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<string>() is not (WorldOptions.Embedded or WorldOptions.Services))
                result.AddError($"--profile must be one of {WorldOptions.Embedded}, {WorldOptions.Services}.");
        });
        _silos.Validators.Add(result =>
        {
            if (result.Tokens.Count > 0 && result.GetValueOrDefault<int>() is < 1 or > WorldOptions.MaxSilos)
                result.AddError($"--silos must be from 1 to {WorldOptions.MaxSilos}.");
        });
        _port.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<int?>() is < 1 or > 65435) result.AddError("--port must be from 1 to 65435.");
        });
        _hubUnits.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<int?>() is < 1) result.AddError("--hub-throughput-units must be 1 or more.");
        });
        foreach (var settings in (Option<string[]>[])[_siloSettings, _gatewaySettings])
            settings.Validators.Add(result =>
            {
                if (result.Tokens.FirstOrDefault(t => t.Value.IndexOf('=', StringComparison.Ordinal) <= 0) is { } wrong)
                    result.AddError($"{settings.Name} takes KEY=VALUE, not '{wrong.Value}'.");
            });
        _serviceId.Validators.Add(result =>
        {
            if (string.IsNullOrWhiteSpace(result.GetValueOrDefault<string>()))
                result.AddError("--service-id is empty: leave it out, or name one.");
        });
        _startWithin.TakesSeconds(1, 3600);
    }

    /// <summary>Prints events as JSON, one object per line.</summary>
    public Option<bool> Json { get; } = new("--json") { Description = "Print one JSON object per line and event." };

    /// <summary>Adds them to a command.</summary>
    public void AddTo(Command command)
    {
        foreach (var option in new Option[]
        {
            _sites, _silos, _profile, _store, _stores, _hubKind, Json, _port, _startWithin, _siloSettings, _gatewaySettings, _alerts,
            _silo, _serviceId, _ownSilos, _gateway, _hub, _hubUnits, _arbiter,
        })
            command.Options.Add(option);
    }

    /// <summary>The chosen options.</summary>
    public WorldOptions Read(ParseResult parsed, string data) => new()
    {
        Sites = SitesOption.Split(parsed.GetValue(_sites)),
        Silos = parsed.GetValue(_silos),
        Data = data,
        Profile = parsed.GetValue(_profile)!,
        Store = parsed.GetValue(_store) ?? "",
        Stores = parsed.GetValue(_stores),
        Hub = parsed.GetValue(_hubKind) ?? "",
        Port = parsed.GetValue(_port),
        SiloSettings = Settings(parsed.GetValue(_siloSettings)),
        GatewaySettings = Settings(parsed.GetValue(_gatewaySettings)),
        SiloProgram = parsed.GetValue(_silo),
        ServiceId = parsed.GetValue(_serviceId) ?? "",
        OwnSilos = parsed.GetValue(_ownSilos),
        GatewayProgram = parsed.GetValue(_gateway),
        HubProgram = parsed.GetValue(_hub),
        HubThroughputUnits = parsed.GetValue(_hubUnits),
        ArbiterProgram = parsed.GetValue(_arbiter),
        AlertsFolder = parsed.GetValue(_alerts),
        StartWithin = TimeSpan.FromSeconds(parsed.GetValue(_startWithin)),
    };

    /// <summary>If a key is given twice, the last one wins.</summary>
    private static Dictionary<string, string> Settings(string[]? given) =>
        (given ?? []).Select(s => s.Split('=', 2)).GroupBy(s => s[0], StringComparer.OrdinalIgnoreCase)
            .ToDictionary(g => g.Key, g => g.Last()[1], StringComparer.OrdinalIgnoreCase);
}
