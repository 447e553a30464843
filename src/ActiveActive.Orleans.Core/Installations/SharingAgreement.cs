using System.Text.Json;
using ActiveActive.Arbitration;
using ActiveActive.Operations;
using ActiveActive.Protocol.Ownership;
using Orleans.Metadata;

namespace ActiveActive.Silo;

/// <summary>Compares which grain types this site shares with what the running other sites have recorded at the arbiter (O8).</summary>
/// <remarks>
/// A silo that would run a second instance of their shared grains does not start. One that begins to share only says so: those grains
/// have run in each site all along.
/// </remarks>
internal sealed partial class SharingAgreement(
    SiloSettings settings, SharedGrains grains, IArbiter arbiter, IServiceProvider services, TimeProvider time,
    ILogger<SharingAgreement> logger) : BackgroundService, ILifecycleParticipant<ISiloLifecycle>, IConcernSource
{
    private const string Shared = "shared";
    private const string PerSite = "per-site";
    private const string Neither = "other";
    private const string Remedy = "give all sites the same grain classes and section Sharing; to change those, stop every site first";

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(30);

    private readonly DataNotes _notes = new(arbiter);
    private volatile Concern[] _concerns = [];
    private bool _isRecorded;

    // Resolved late: the silo's call filters depend on every source of concerns.
    private IOwnership Engine => services.GetRequiredService<IOwnership>();

    private GrainTypeResolver Types => services.GetRequiredService<GrainTypeResolver>();

    private Dictionary<string, string> Own => field ??= grains.Classes.DistinctBy(Types.GetGrainType).ToDictionary(
        grain => $"{Types.GetGrainType(grain)}",
        grain => grains.Of(grain).Activations switch
        {
            GrainActivations.Single => Shared,
            GrainActivations.Split or GrainActivations.SiteLocal => PerSite,
            _ => Neither,
        });

    public static void AddTo(IServiceCollection services) => services.AddSingleton<SharingAgreement>()
        .AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(provider => provider.GetRequiredService<SharingAgreement>())
        .AddSingleton<IConcernSource>(provider => provider.GetRequiredService<SharingAgreement>())
        .AddHostedService(provider => provider.GetRequiredService<SharingAgreement>());

    public IEnumerable<Concern> Read() => _concerns;

    public void Participate(ISiloLifecycle lifecycle)
    {
        lifecycle.Subscribe(nameof(SharingAgreement), ServiceLifecycleStage.RuntimeStorageServices - 3, CheckAsync);
        // After everything that may refuse the silo, and before its first grain.
        lifecycle.Subscribe(
            nameof(DataNotes), ServiceLifecycleStage.RuntimeStorageServices + 2, stop => CompareAsync(settings.Peers, stop));
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) => new Periodic(Period, time).RunAsync(async stop =>
    {
        if (Engine.Reports.Snapshot().LiveSites is { } live && live.Contains(settings.Site))
            await CompareAsync(settings.Peers.Intersect(live), stop);
    }, stoppingToken);

    private async Task CheckAsync(CancellationToken cancellationToken)
    {
        try
        {
            foreach (var peer in settings.Peers)
                if (Find(await ReadNotesAsync(peer, cancellationToken), Shared, PerSite) is { } type
                    && await Engine.Sites.FindRunningAsync(await SessionsOfAsync(peer, cancellationToken), cancellationToken)
                        is [_, ..])
                    throw new StrongStateSetupException(
                        $"site {peer} shares the grains '{type}', and site {settings.Site} would run them a second time: {Remedy}.");
        }
        catch (Exception error) when (error is ArbiterUnreachableException or JsonException)
        {
            LogPutOff(logger, error.Message);
        }
    }

    private async Task CompareAsync(IEnumerable<SiteId> peers, CancellationToken cancellationToken)
    {
        try
        {
            // Again and again, since a silo that starts with other classes takes this one's for gone.
            await (_isRecorded ? _notes.ExchangeSharingAsync(settings.Site, Own, cancellationToken) : RecordAsync(cancellationToken));
            _isRecorded = true;
            var found = new List<Concern>();
            foreach (var peer in peers)
                if (await ReadNotesAsync(peer, cancellationToken) is var notes
                    && (Find(notes, PerSite, Shared) ?? Find(notes, Shared, PerSite)) is { } type
                    && await SessionsOfAsync(peer, cancellationToken) is [_, ..])
                    found.Add(new(
                        "SharingDiffers", peer.Value,
                        $"and site {peer} do not share the same grains, such as '{type}', so they can exist twice",
                        Remedy, IsCurrent: true, TimeSpan.Zero));
            foreach (var concern in found.Except(_concerns)) LogDiffers(logger, settings.Site, concern.What, Remedy);
            _concerns = [.. found];
        }
        catch (Exception error) when (error is ActiveActiveException or JsonException)
        {
            LogPutOff(logger, error.Message);
        }
    }

    /// <summary>A type that an earlier release had may come back in any way.</summary>
    private async Task RecordAsync(CancellationToken cancellationToken)
    {
        var gone = (await _notes.ExchangeSharingAsync(settings.Site, Own, cancellationToken)).Keys.Except(Own.Keys);
        await _notes.ExchangeSharingAsync(settings.Site, gone.ToDictionary(type => type, _ => Neither), cancellationToken);
    }

    private Task<Dictionary<string, string>> ReadNotesAsync(SiteId peer, CancellationToken cancellationToken) =>
        _notes.ExchangeSharingAsync(peer, new Dictionary<string, string>(), cancellationToken);

    /// <summary>A grain type that is one way in a peer's notes and another here; null if there is none.</summary>
    private string? Find(Dictionary<string, string> notes, string there, string here) =>
        notes.Where(type => type.Value == there && Own.GetValueOrDefault(type.Key) == here).Select(type => type.Key)
            .Min(StringComparer.Ordinal);

    private async Task<IReadOnlyList<SeenSession>> SessionsOfAsync(SiteId peer, CancellationToken cancellationToken) =>
        (await Engine.Sites.ListAsync(cancellationToken)).SessionsOf(peer);

    [LoggerMessage(1, LogLevel.Warning, "site {Site} {What}: {Remedy}")]
    private static partial void LogDiffers(ILogger logger, SiteId site, string what, string remedy);

    [LoggerMessage(2, LogLevel.Debug, "what the sites share is compared later: {Reason}")]
    private static partial void LogPutOff(ILogger logger, string reason);
}
