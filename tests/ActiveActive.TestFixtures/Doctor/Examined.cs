using System.Net.Http.Json;
using ActiveActive.Gateway.Admin.Doctor;
using ActiveActive.Silo;
using ActiveActive.Testing;
using ActiveActive.Tests.Gateway;

namespace ActiveActive.Tests.Doctor;

/// <summary>Two sites in memory, and a gateway of site a whose <c>/admin/doctor</c> is asked.</summary>
internal sealed class Examined(TwoSites sites, RunningGateway gateway) : IAsyncDisposable
{
    public TwoSites Sites => sites;

    public RunningGateway Gateway => gateway;

    /// <param name="settings">Of the silos, or of the gateway if they begin with its sections.</param>
    public static Task<Examined> StartAsync(params string[] settings) => StartAsync(null, settings);

    public static async Task<Examined> StartAsync(Action<ISiloBuilder>? configure, params string[] settings)
    {
        var options = new TwoSitesOptions { Settings = { ["Strong:Groups"] = "1", ["Strong:PeerSilence"] = "00:01:00" } };
        options.Settings["Strong:TransactionTimeout"] = options.Settings["Strong:LeaseDuration"] = $"{LastResort.Limit}";
        var ofGateway = settings.ToLookup(s => s.Split(':')[0] is "Gateway" or "Callers");
        foreach (var pair in ofGateway[false].Select(s => s.Split('='))) options.Settings[pair[0]] = pair[1];
        var sites = await TwoSites.StartAsync(configure, options, TestContext.Current.CancellationToken);
        var gateway = await RunningGateway.StartAsync(
            [new SiloOf(sites.A), new SiloOf(sites.B)], null, ["Testing:Enabled=true", .. ofGateway[true]]);
        await gateway.WaitForSitesAsync();
        return new(sites, gateway);
    }

    public async Task<DoctorDocument> AskAsync() => (await gateway.Admin.GetFromJsonAsync(
        "/admin/doctor", DoctorJson.Default.DoctorDocument, TestContext.Current.CancellationToken))!;

    /// <summary>A finding of events lasts a minute, so their cause goes on until the doctor has seen it.</summary>
    public Task<Finding> FindingWhileAsync(Func<Task> cause, string kind) => WaitAsync(found => found.Findings, [kind], cause);

    /// <summary>Waits for a finding that is of these kinds, as cause or as effects.</summary>
    public Task<Finding> FindingAsync(params string[] kinds) => WaitAsync(found => found.Findings, kinds);

    public Task<Finding> NoteAsync(string kind) => WaitAsync(found => found.Notes, [kind]);

    /// <summary>Waits until no finding is of any of these kinds.</summary>
    public Task GoneAsync(params string[] kinds) => Until.HoldsAsync($"the end of {string.Join(", ", kinds)}", async () =>
        (await AskAsync()).Findings.FirstOrDefault(finding => finding.Kinds.Intersect(kinds).Any())?.What);

    public async ValueTask DisposeAsync()
    {
        await gateway.DisposeAsync();
        await sites.DisposeAsync();
    }

    private async Task<Finding> WaitAsync(Func<DoctorDocument, IReadOnlyList<Finding>> among, string[] kinds, Func<Task>? cause = null)
    {
        Finding? found = null;
        await Until.HoldsAsync($"the doctor to name {string.Join(", ", kinds)}", async () =>
        {
            if (cause is not null) await cause();
            var all = among(await AskAsync());
            found = all.FirstOrDefault(finding => kinds.All(finding.Kinds.Contains));
            return found is null ? string.Join("; ", all.Select(f => $"[{string.Join(' ', f.Kinds)}] {f.What}").Append("no more")) : null;
        });
        return found!;
    }

    private sealed class SiloOf(TestSite site) : IGatewaySite
    {
        private readonly SiloOptions _silo = site.Services.GetRequiredService<SiloSettings>().Silo;

        public SiteId Site => site.Id;

        public string ClusterId => _silo.ClusterId;

        public void Connect(IClientBuilder client) => client.UseLocalhostClustering(_silo.GatewayPort!.Value, _silo.ServiceId, ClusterId);
    }
}
