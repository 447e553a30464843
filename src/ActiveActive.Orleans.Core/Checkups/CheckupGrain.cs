using ActiveActive.Arbitration;
using ActiveActive.Operations;
using Orleans.Concurrency;
using Orleans.Metadata;
using Orleans.Runtime.Services;
using Orleans.Services;

namespace ActiveActive.Silo;

/// <inheritdoc cref="ICheckupGrain"/>
[GrainType(ICheckupGrain.Type), StatelessWorker(1), Reentrant]
internal sealed class CheckupGrain(IServiceProvider services) : Grain, ICheckupGrain
{
    /// <remarks>Not a constructor parameter: every silo with this library knows the class, even if it does not use it.</remarks>
    public Task<ProcessCheckup[]> GetAsync() => services.GetService<SiteCheckup>()?.ReadAsync() ?? Task.FromResult<ProcessCheckup[]>([]);
}

/// <summary>Asks the site's silos and its membership table.</summary>
internal sealed class SiteCheckup(
    IClusterMembershipService members, IClusterManifestProvider manifests, IMembershipTable table, CheckupServiceClient silos,
    ArbiterCheckup arbiter, TimeProvider time)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    /// <summary>Has the site answer <see cref="ICheckupGrain"/>.</summary>
    public static void AddTo(ISiloBuilder silo)
    {
        Checkup.AddTo(silo.Services);
        silo.Services.AddSingleton<SiteCheckup>().AddSingleton<CheckupServiceClient>().AddSingleton<IRefusalLog, RefusalLog>()
            .AddSingleton<IConcernSource, HubConcerns>().AddSingleton<IConcernSource, StoreConcerns>()
            .AddSingleton<IConcernSource, SharingConcerns>().AddSingleton<IConcernSource, ExportConcerns>()
            .AddSingleton<IConcernSource, HomeSiteConcerns>().AddSingleton<ArbiterCheckup>();
        EtcdConcerns.AddTo(silo.Services);
        silo.AddGrainService<CheckupService>();
    }

    public async Task<ProcessCheckup[]> ReadAsync()
    {
        var lost = LostAsync();
        var active = members.CurrentSnapshot.Members.Values.Where(member => member.Status == SiloStatus.Active).ToArray();
        var known = active.Select(member => manifests.Current.Silos.GetValueOrDefault(member.SiloAddress)).OfType<GrainManifest>();
        var types = known.Append(manifests.LocalGrainManifest).SelectMany(manifest => manifest.Grains.Keys).Distinct();
        var ofSite = arbiter.ReadAsync([.. types.Select(type => $"{type}")], Patience);
        return [.. await Task.WhenAll(active.Select(AskAsync)), .. await lost, await ofSite];
    }

    private static ProcessCheckup About(string name, string kind, string what, string remedy, bool isCurrent = true) =>
        new(name, null, [new(kind, "", what, remedy, isCurrent, TimeSpan.Zero)]);

    private async Task<ProcessCheckup> AskAsync(ClusterMember silo)
    {
        if (manifests.Current.Silos.TryGetValue(silo.SiloAddress, out var manifest)
            && !manifest.Grains.ContainsKey(GrainType.Create(ICheckupGrain.Type)))
            return new(silo.Name, null, [Concern.OfEarlierRelease]);
        try
        {
            return await silos.At(silo.SiloAddress).Read().WaitAsync(Patience, time);
        }
        catch (Exception error) when (error is TimeoutException or OrleansException)
        {
            return About(silo.Name, "SiloSilent", "is a member of its cluster but does not answer",
                "check its processor, memory and network; if it stays silent, its peers vote it out");
        }
    }

    private async Task<IEnumerable<ProcessCheckup>> LostAsync()
    {
        try
        {
            using var patience = new CancellationTokenSource(Patience, time);
            var all = await table.ReadAllAsync(patience.Token).WaitAsync(Patience, time);
            return LostSilos.Of([.. all.Members.Select(member => member.Item1)], time.GetUtcNow().UtcDateTime);
        }
        catch (Exception error)
        {
            return
            [
                About("", "MembershipAway", $"cannot read its membership database: {ConcernLog.Cut(error.Message)}",
                    "bring it back: until then no silo can join or be voted out, and no gateway that starts finds the site"),
            ];
        }
    }
}

/// <summary>Reaches one silo directly: the grain directory may be what is broken.</summary>
[Alias("aa.ICheckupService")]
internal interface ICheckupService : IGrainService
{
    [Alias("Read")]
    Task<ProcessCheckup> Read();
}

/// <inheritdoc cref="ICheckupService"/>
internal sealed class CheckupService(
    GrainId id, Orleans.Runtime.Silo silo, ILoggerFactory loggers, ILocalSiloDetails local, Checkup checkup, TimeProvider time,
    CallCrossings? crossings = null) : GrainService(id, silo, loggers), ICheckupService
{
    public Task<ProcessCheckup> Read() => Task.FromResult(new ProcessCheckup(local.Name, time.GetUtcNow(), checkup.Read())
    {
        Calls = crossings?.Read() ?? [], FirstCertificate = checkup.FirstCertificate,
    });
}

/// <summary>Reaches the <see cref="CheckupService"/> of a silo.</summary>
internal sealed class CheckupServiceClient(IServiceProvider services) : GrainServiceClient<ICheckupService>(services)
{
    public ICheckupService At(SiloAddress silo) => GetGrainService(silo);
}
