using ActiveActive.Arbitration;
using ActiveActive.Replication;
using ActiveActive.Silo;
using ActiveActive.Testing;
using ActiveActive.Traffic;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActiveActive.Tests.ManySites;

/// <summary>A replicated text whose writer chooses what to wait for.</summary>
[Alias("tests.INotice")]
public interface INotice : IGrainWithStringKey
{
    [Alias("Post")]
    Task PostAsync(string text, int ack);

    [Orleans.Concurrency.ReadOnly, Alias("Read")]
    Task<string> ReadAsync();
}

[GrainType("tests.notice")]
internal sealed class Notice([ReplicatedState("notice")] IReplicatedState<NoticeText> notice) : Grain, INotice
{
    public Task PostAsync(string text, int ack) => notice.ChangeAsync(now => { now.Text = text; }, ack: (Ack)ack);

    public Task<string> ReadAsync() => Task.FromResult(notice.Value.Text);
}

internal sealed class NoticeText
{
    public string Text { get; set; } = "";
}

/// <summary>What the tests of three sites share.</summary>
internal static class SiteFixture
{
    public const int Groups = 4;

    public static CancellationToken Stop => TestContext.Current.CancellationToken;

    /// <summary>No routine comparison hides what a test looks for, and no slow silo or store counts as dead.</summary>
    public static TwoSitesOptions Options() => new()
    {
        Settings =
        {
            ["Strong:Groups"] = $"{Groups}", ["Replication:ComparePeriod"] = "1.00:00:00", ["Strong:LeaseDuration"] = "00:01:00",
            ["Replication:RemoteAckTimeout"] = "00:01:00", ["Silo:ResponseTimeout"] = "00:05:00", ["Strong:PeerSilence"] = "00:01:00",
        },
    };

    public static Task<TestSites> StartAsync(TwoSitesOptions? options = null) =>
        TestSites.StartAsync(["a", "b", "c"], options: options ?? Options(), cancellationToken: Stop);

    public static INotice Notice(this TestSite site, string key = "x") => site.Grains.GetGrain<INotice>(key);

    public static IReplicationGrain Operator(this TestSite site) => site.Grains.GetGrain<IReplicationGrain>(0);

    /// <summary>Waits until a site knows every group to be served, with exactly these stores in sync.</summary>
    public static Task InSyncAsync(this TestSite site, string stores) => Until.AnswerAsync(
        $"every group to be served with the stores of {stores}",
        () => Task.FromResult(string.Join(' ', site.Services.GetRequiredService<IGroupOwnership>().Snapshot().Groups
            .Select(group => group.IsOwnerLive ? string.Concat(group.InSync.Select(store => store.Site)) : "unowned").Distinct())),
        found => found == stores);

    /// <summary>Hands every group to a site, from whichever has it.</summary>
    public static async Task OwnAllAsync(this TestSites sites, string id)
    {
        for (var group = 0; group < Groups; group++)
        {
            var owner = await Until.AnswerAsync(
                $"group {group} to be served", () => Task.FromResult(sites.All.FirstOrDefault(site => site.Serves(group))),
                site => site is not null);
            await owner!.InSyncAsync(string.Concat(sites.All.Select(site => site.Id)));
            if (owner != sites[id]) await owner!.Grains.GetGrain<IStrongGroupGrain>(group).HandOverAsync(sites[id].Id);
            await Until.TrueAsync($"site {id} to serve group {group}", () => sites[id].Serves(group));
        }
    }

    /// <summary>A client of all sites.</summary>
    public static async Task<IHost> ConnectAsync(TestSites sites, string home = "a")
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Services.AddMultiClusterClient(client =>
        {
            client.HomeSite = sites[home].Id;
            client.AttemptTimeout = client.CallTimeout = client.Health.ProbeTimeout = TimeSpan.FromMinutes(1);
            client.BusyLimit = 1;
            foreach (var site in sites.All)
            {
                var silo = site.Services.GetRequiredService<SiloSettings>().Silo;
                client.AddCluster(site.Id, to => to.UseLocalhostClustering(silo.GatewayPort!.Value, silo.ServiceId, silo.ClusterId));
            }
        });
        var host = builder.Build();
        await host.StartAsync(Stop);
        var traffic = host.Services.GetRequiredService<IMultiClusterClient>();
        await Until.TrueAsync("all sites to be up", () => traffic.Traffic.Sites.All(site => site.Health == SiteHealth.Up));
        return host;
    }

    private static bool Serves(this TestSite site, int group) =>
        site.IsRunning && site.Services.GetRequiredService<IGroupOwnership>().Find(new(group)) is { IsServedHere: true };

    /// <summary>Restarts a site's silo with another list of sites.</summary>
    public static async Task RestartAsync(TestSite site, params TestSite[] knows)
    {
        site.Memory.Others = [.. knows.Select(other => other.Id)];
        await site.ReplaceSiloAsync(0, $"{site.Id}-1", Stop);
    }
}
