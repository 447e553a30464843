using System.Diagnostics;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Silo;
using ActiveActive.Simulation.Judging;
using ActiveActive.Simulation.Sites;
using ActiveActive.SiteLink;
using ActiveActive.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.Simulation.Programs;

/// <summary>The product in two sites. Silos come and go in site a, and the callers are in site b.</summary>
internal sealed class SitesWeek(TwoSites sites, TimeSpan patience) : IWeekVenue
{
    /// <summary>A quarter of the default, since a new silo gets one a second. It also makes each group four times as busy.</summary>
    private const int Groups = 16;

    private const int Spare = 1;
    private long _setChanges;
    private volatile Task _arbiterStall = Task.CompletedTask;
    private volatile Task _siloStall = Task.CompletedTask;

    public IClusterClient Front => sites.B.Services.GetRequiredService<IClusterClient>();

    public IGrainFactory Updated => sites.A.ServicesOf(Spare).GetRequiredService<IGrainFactory>();

    private IReadOnlyList<GroupOwnership> Owners => sites.B.Services.GetRequiredService<IGroupOwnership>().Snapshot().Groups;

    /// <param name="options">The judge's.</param>
    /// <param name="isTight">Whether the bounds are a tenth of their defaults, or the least allowed.</param>
    /// <param name="isPatient">Whether timeouts are too long for a busy machine to reach, instead of production's.</param>
    /// <param name="affinity">The rule.</param>
    public static async Task<SitesWeek> StartAsync(JudgeOptions options, bool isTight, bool isPatient, string affinity = "none")
    {
        var (meetings, world) = (new Meetings(), new TwoSitesOptions
        {
            LikeProduction = true,
            Log = options.IsTraced ? new SiloLog() : null,
            Settings = { ["Sharing:Default"] = "Strong", ["Strong:Groups"] = $"{Groups}", ["Strong:Affinity"] = affinity },
        });
        if (isPatient)
        {
            world.Settings["Silo:ResponseTimeout"] = world.Settings["Strong:LeaseDuration"] = world.Settings["Silo:ShutdownTimeout"] = "3m";
            world.Settings["Membership:ProbeTimeout"] = world.Settings["Strong:DeactivationTimeout"] = "1m";
            world.Settings["Strong:PeerSilence"] = "8s";
        }

        var sites = await TwoSites.StartAsync(
            silo =>
            {
                new Release(silo.Configuration[nameof(Release)] is null ? 1 : 2).AddTo(silo).AddMemoryGrainStorageAsDefault()
                    .AddConnectionGate().OnlyWarn().Services.AddSingleton(meetings);
                silo.Configure<StrongStateOptions>(o => o.Timings = new()
                {
                    Duration = o.Timings.Duration, PeerSilence = o.Timings.PeerSilence, RebalanceAfter = TimeSpan.FromSeconds(1),
                });
                if (isTight) Tighten(silo.Services);
            },
            world);
        sites.Delay(TimeSpan.FromMilliseconds(1));
        await sites.A.AddSiloAsync();
        return new(sites, options.Patience);
    }

    public async Task<IGrainFactory?> BeginAsync(ChoreKind day)
    {
        await (day == ChoreKind.Join ? sites.A.StopSiloAsync(Spare) : sites.A.StartAsync());
        await SpreadAsync(group => day == ChoreKind.Deploy || group % 2 == 0);
        if (day == ChoreKind.Deploy) await UpdateAsync(Spare);
        if (day is ChoreKind.StopSilo or ChoreKind.Restart or ChoreKind.Stall) await WhenSpareHoldsAsync();
        _setChanges = Owners.Sum(group => group.InSyncVersion);
        if (day == ChoreKind.LoseSite) await sites.A.KillAsync();

        // A site's silos stop in the order of their numbers, so the spare one is also its last.
        return day is ChoreKind.StopSilo or ChoreKind.Restart or ChoreKind.StopSite
            ? sites.A.ServicesOf(Spare).GetRequiredService<IGrainFactory>()
            : null;
    }

    public async Task DisturbAsync(ChoreKind day)
    {
        if (day is ChoreKind.StopSilo or ChoreKind.Restart) await sites.A.StopSiloAsync(Spare);
        if (day == ChoreKind.StopSite) await sites.A.StopAsync();
        if (day is ChoreKind.Join or ChoreKind.Restart or ChoreKind.StopSite) await sites.A.StartAsync();
        if (day == ChoreKind.Join) await WhenSpareHoldsAsync();
        if (day == ChoreKind.HandOver) await SpreadAsync(group => group % 2 == 1);
        if (day == ChoreKind.Deploy) await UpdateAsync(0);
    }

    public async Task StallAsync(Chore stall, Task over)
    {
        var session = OwnershipKeys.Session(sites.A.Id, $"a-{Spare + 1}");
        sites.A.Memory.Arbiter.OnCall = commit =>
            !_arbiterStall.IsCompleted || (!_siloStall.IsCompleted && commit?.Writes[0].Key == session)
                ? ArbiterFault.LoseRequest
                : ArbiterFault.None;
        switch (stall.Kind)
        {
            case ChoreKind.SlowArbiter:
                _arbiterStall = over;
                break;
            case ChoreKind.SlowSilo:
                _siloStall = over;
                SiloStall.Begin(sites.A.ServicesOf(Spare), stall);
                break;
            case ChoreKind.SlowStore:
                // The store runs one call at a time.
                await sites.A.Memory.Store.CallAsync(nameof(stall), sites.A.Memory.Store.Run, _ => over.Wait(Timeout.Infinite));
                break;
            case ChoreKind.SlowLink:
                // Whatever is sent meanwhile arrives at the end.
                for (var watch = Stopwatch.StartNew(); !over.IsCompleted; await Task.Delay(100))
                    sites.Delay(TimeSpan.FromSeconds(Math.Max(0, stall.Pieces - watch.Elapsed.TotalSeconds)));
                sites.Delay(TimeSpan.FromMilliseconds(1));
                break;
        }

        await over;
    }

    public string? HarmOf(ChoreKind day) =>
        day is ChoreKind.StopSite or ChoreKind.LoseSite or ChoreKind.Stall || Owners.Sum(group => group.InSyncVersion) == _setChanges
            ? null
            : "a healthy store leaves the in-sync set";

    public ValueTask DisposeAsync() => sites.DisposeAsync();

    private static void Tighten(IServiceCollection services) => services
        .PostConfigure<StrongStateOptions>(strong =>
        {
            strong.MaxQueuedOperations /= 10;
            strong.MaxBatch /= 10;
            strong.MaxUncommittedEntries /= 10;
            strong.MaxUncommittedBytes = 64 << 10;
        })
        .PostConfigure<SiteLinkOptions>(link =>
        {
            link.MaxCallsInFlight /= 10;
            link.MaxCallsHandled /= 10;
            link.MaxQueuedBytes /= 10;
        });

    private async Task UpdateAsync(int silo)
    {
        sites.A.Settings[nameof(Release)] = "next";
        await sites.A.StopSiloAsync(silo);
        await sites.A.StartAsync();
    }

    private Task WhenSpareHoldsAsync() => UntilAsync(
        "the second silo to hold a group", () => Task.FromResult(Owners.Any(group => group.OwnerSilo == $"a-{Spare + 1}")));

    /// <summary>Gives each site its groups, with both stores in sync.</summary>
    private Task SpreadAsync(Predicate<int> isInA) => Task.WhenAll(Enumerable.Range(0, Groups).Select(group => UntilAsync(
        $"group {group} to move",
        async () =>
        {
            var (to, from) = isInA(group) ? (sites.A, sites.B) : (sites.B, sites.A);
            if (sites.B.Find(group) is not { IsOwnerLive: true, InSync.Count: 2 } now) return false;
            if (now.OwnerSite == to.Id) return true;

            // Refused while it moves within its site, or the other has only just started.
            await ((Task)from.Grains.GetGrain<IStrongGroupGrain>(group).HandOverAsync(to.Id))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return false;
        })));

    private async Task UntilAsync(string what, Func<Task<bool>> holds)
    {
        for (var watch = Stopwatch.StartNew(); !await holds(); await Task.Delay(100))
            if (watch.Elapsed > 3 * patience) throw new TimeoutException($"waited {3 * patience} for {what}.");
    }
}
