using System.Threading.Channels;
using ActiveActive.Arbitration;
using Orleans.Storage;

namespace ActiveActive.Silo.Export;

/// <summary>
/// Keeps a copy of the <see cref="ExportPause"/> in the site's store. Replicated and site-local state work without the arbiter, so a silo
/// that starts in its absence would otherwise acknowledge writes that the export lacks (O11). Thread-safe.
/// </summary>
internal sealed partial class PauseCopy(
    ISiloContext engine, IArbiter arbiter, IServiceProvider services, TimeProvider time, ILogger<PauseCopy> logger)
    : BackgroundLoop, ILifecycleParticipant<ISiloLifecycle>
{
    private const string Name = "pause";

    private static readonly GrainId Owner = GrainId.Create("aa.export", "0");
    private static readonly TimeSpan RetryEvery = TimeSpan.FromSeconds(1);

    private readonly Channel<bool> _due = Channel.CreateBounded<bool>(1);

    private ExportPause Pause => engine.Export;

    private IGrainStorage Store => field ??= services.GetRequiredKeyedService<IGrainStorage>(DefaultStorage.SiteStore);

    public static void AddTo(IServiceCollection services) => services.AddSingleton<PauseCopy>()
        .AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(provider => provider.GetRequiredService<PauseCopy>())
        .AddHostedService(provider => provider.GetRequiredService<PauseCopy>());

    /// <summary>As late as can be before grains activate: an export tells only the silos that are active.</summary>
    public void Participate(ISiloLifecycle lifecycle) =>
        lifecycle.Subscribe(nameof(PauseCopy), ServiceLifecycleStage.BecomeActive - 1, async stop =>
        {
            Pause.Presume(ExportPause.Unknown);
            Pause.Changed += () => _due.Writer.TryWrite(true);
            if (!await TryRefreshAsync(stop)) _due.Writer.TryWrite(true);
        });

    /// <returns>Whether the copy now says what the arbiter does.</returns>
    public async Task<bool> TryRefreshAsync(CancellationToken cancellationToken)
    {
        // The copy first, so that its ETag keeps a silo with an older answer from overwriting a newer one.
        var (copy, record) = (new GrainState<StoredPause>(new()), default(PauseRecord));
        var copied = await TryAsync(() => Store.ReadStateAsync(Name, Owner, copy).WaitAsync(cancellationToken))
            ? new PauseRecord(copy.State!.Stage, copy.State.Revision) : null;
        await TryAsync(async () => record = await ExportPause.ReadAsync(arbiter, cancellationToken));
        if ((record ?? copied) is { } known) Pause.Presume(known);
        if (record is null || copied is null) return false;
        copy.State = new() { Stage = record.Stage, Revision = record.Revision };
        return record == copied || await TryAsync(() => Store.WriteStateAsync(Name, Owner, copy).WaitAsync(cancellationToken));
    }

    protected override async Task RunAsync(CancellationToken stoppingToken)
    {
        await foreach (var _ in _due.Reader.ReadAllAsync(stoppingToken))
            await new Polling(time, RetryEvery).UntilAsync(() => TryRefreshAsync(stoppingToken), stoppingToken);
    }

    private async Task<bool> TryAsync(Func<Task> call)
    {
        try
        {
            await call();
            return true;
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            LogPutOff(logger, error.Message);
            return false;
        }
    }

    [LoggerMessage(1, LogLevel.Debug, "the store's copy of the export's pause is looked at later: {Reason}")]
    private static partial void LogPutOff(ILogger logger, string reason);
}

/// <summary>A <see cref="PauseRecord"/> as site-local state. Stored: do not change names or types.</summary>
internal sealed class StoredPause
{
    public ExportStage Stage { get; set; }

    public long Revision { get; set; }
}
