using System.Text.Json;
using ActiveActive.LocalWorld.Faults;
using ActiveActive.LocalWorld.Ports;
using ActiveActive.LocalWorld.Processes;
using ActiveActive.LocalWorld.Roles;
using ActiveActive.LocalWorld.Supervision;
using ActiveActive.World;
using Microsoft.Extensions.Logging;

namespace ActiveActive.LocalWorld.Launch;

/// <summary>
/// What runs where, as a document in memory and in <c>world.json</c>. The file is replaced atomically, so readers never see half of it.
/// </summary>
internal sealed partial class WorldBoard : IAsyncDisposable
{
    /// <summary>Changes that come within this span are written together.</summary>
    private static readonly TimeSpan Gather = TimeSpan.FromMilliseconds(100);

    private readonly WorldPlan _plan;
    private readonly Supervisor _supervisor;
    private readonly FaultInjector _faults;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly SemaphoreSlim _dirty = new(1, 1);
    private readonly SemaphoreSlim _file = new(1, 1);
    private readonly CancellationTokenSource _ending = new();
    private readonly Task _writing;
    private volatile bool _ready;

    public WorldBoard(WorldPlan plan, Supervisor supervisor, FaultInjector faults, TimeProvider time, ILogger logger)
    {
        _plan = plan;
        _supervisor = supervisor;
        _faults = faults;
        _time = time;
        _logger = logger;
        foreach (var process in supervisor.Processes) process.Changed += (_, _) => Touch();
        faults.Changed += _ => Touch();
        _writing = WriteLoopAsync(_ending.Token);
    }

    /// <summary>The document as of now.</summary>
    public WorldDocument Current => new()
    {
        ServiceId = _plan.Options.ServiceId,
        Profile = _plan.Options.Profile,
        Ready = _ready,
        At = _time.GetUtcNow(),
        Sites = [.. _plan.Sites.Select(Site)],
        Silos = Of(ProcessRole.Silo),
        Gateways = Of(ProcessRole.Gateway),
        Arbiters = Of(ProcessRole.Arbiter),
        Stores = [.. Of(ProcessRole.Store), .. Of(ProcessRole.Sql)],
        Hubs = Of(ProcessRole.Hub),
    };

    /// <summary>Both clusters have answered, or the world has ended.</summary>
    public async Task SetReadyAsync(bool ready)
    {
        _ready = ready;
        await WriteAsync();
    }

    /// <summary>One process as the document shows it.</summary>
    public WorldProcess Describe(SupervisedProcess process)
    {
        var state = process.State;
        return new WorldProcess
        {
            Site = process.Spec.Site,
            Name = process.Spec.Name,
            Kind = process.Spec.Kind,
            Pid = state.Identity?.Pid,
            Endpoint = process.Spec.Endpoint,
            OperationsUrl = process.Spec.OperationsUrl,
            Status = state.Identity is null ? state.Status : _faults.StatusOf(process.Spec.Name, state.Incarnation) ?? state.Status,
            Restarts = state.Restarts,
        };
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _ending.CancelAsync();
        await _writing;
        await SetReadyAsync(false);
        _ending.Dispose();
        _dirty.Dispose();
        _file.Dispose();
    }

    private IReadOnlyList<WorldProcess> Of(ProcessRole role) => [.. _supervisor.Processes.Where(p => p.Spec.Role == role).Select(Describe)];

    private WorldSite Site(SitePlan site)
    {
        WorldProcess[] processes = [.. _supervisor.OfSite(site.Site).Select(Describe)];
        return new WorldSite
        {
            Site = site.Site,
            ClusterId = site.ClusterId,
            Dashboard = site.DashboardUrl is { } url ? url.Origin() + "/" : null,
            Status = processes.All(p => p.Status == WorldStatus.Up) ? WorldStatus.Up
                : processes.All(p => p.Status is WorldStatus.Down or WorldStatus.Paused) ? WorldStatus.Down
                : processes.All(p => p.Status == WorldStatus.Up || p is { Status: WorldStatus.Starting, Restarts: 0 })
                ? WorldStatus.Starting
                : WorldStatus.Degraded,
        };
    }

    private void Touch()
    {
        try
        {
            _dirty.Release();
        }
        catch (Exception error) when (error is SemaphoreFullException or ObjectDisposedException)
        {
            // A write is due already, or the world has ended.
        }
    }

    private async Task WriteLoopAsync(CancellationToken ending)
    {
        try
        {
            while (true)
            {
                await _dirty.WaitAsync(ending);
                await WriteAsync();
                await Task.Delay(Gather, _time, ending);
            }
        }
        catch (OperationCanceledException) when (ending.IsCancellationRequested)
        {
            // The last state is written on disposal.
        }
    }

    private async Task WriteAsync()
    {
        // One at a time: an older document must not replace a newer one.
        await _file.WaitAsync();
        var draft = $"{_plan.Folder.WorldFile}.{Guid.NewGuid():N}";
        try
        {
            await File.WriteAllBytesAsync(draft, JsonSerializer.SerializeToUtf8Bytes(Current, WorldJson.Default.WorldDocument));
            File.Move(draft, _plan.Folder.WorldFile, overwrite: true);
        }
        catch (IOException error)
        {
            LogCannotPublish(error, _plan.Folder.WorldFile);
        }
        finally
        {
            _file.Release();
        }
    }

    [LoggerMessage(1, LogLevel.Error, "{File} cannot be written")]
    private partial void LogCannotPublish(Exception error, string file);
}

/// <summary>What is constant during one run of a world, and known before any process starts.</summary>
internal sealed class WorldPlan
{
    public WorldPlan(WorldOptions options, WorldFolder folder, PortBlock ports, string runId)
    {
        Options = options;
        Folder = folder;
        Ports = ports;
        RunId = runId;
        var kept = folder.Sites;
        var sites = SitesOption.Resolve(options, kept);
        FarSite = SitesOption.ResolveFar(options, folder, kept);
        Sites = [.. sites.Select(s => new SitePlan(s, $"{s}-{runId}", folder.OfSite(s)))];
    }

    /// <summary>What the user chose.</summary>
    public WorldOptions Options { get; }

    /// <summary>The data.</summary>
    public WorldFolder Folder { get; }

    /// <summary>Where ports come from.</summary>
    public PortBlock Ports { get; }

    /// <summary>Id of this run.</summary>
    public string RunId { get; }

    /// <summary>The sites.</summary>
    public IReadOnlyList<SitePlan> Sites { get; }

    /// <summary>The arbiter; set by the role that serves it.</summary>
    public ArbiterPlan? Arbiter { get; set; }

    /// <summary>The site in another city; null if there is none.</summary>
    public string? FarSite { get; }

    /// <summary>The only member of its arbiter; set by the role that serves it.</summary>
    public Uri? FarArbiter { get; set; }

    /// <summary>Where to see alerts; null without monitoring.</summary>
    public AlertsPlan? Alerts { get; set; }

    /// <summary>The control endpoint.</summary>
    public Uri ControlUrl => Loopback(Ports.First);

    /// <summary>A free address on this machine.</summary>
    public Uri TakeUrl(string scheme = "http") => Loopback(Ports.Take(), scheme);

    private static Uri Loopback(int port, string scheme = "http") => new($"{scheme}://127.0.0.1:{port}");
}

/// <summary>
/// How the arbiter of a world is reached; the role that serves it fills it in, the silos and the creation of groups read it.
/// </summary>
/// <param name="Kind"><c>etcd</c> or <c>embedded</c>, as <c>Arbiter:Kind</c> of a silo.</param>
/// <param name="Endpoints">Client addresses of all members: A, B, W.</param>
/// <param name="KeyFile">File with the key that clients send; null where there is none.</param>
internal sealed record ArbiterPlan(string Kind, IReadOnlyList<Uri> Endpoints, string? KeyFile)
{
    /// <summary>Three members of <c>LocalArbiter</c>.</summary>
    public const string Embedded = "embedded";

    /// <summary>Three members of etcd.</summary>
    public const string Etcd = "etcd";
}
