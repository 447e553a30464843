using ActiveActive.Arbitration;
using ActiveActive.Conformance;
using ActiveActive.Drills.Verify;
using ActiveActive.Operator;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;
using ActiveActive.Testing;
using ActiveActive.Tests.Strong;
using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.WorldTests.Operators;

/// <summary>Sites in this process, on stores with addresses, and the real <c>operator</c> that works on them.</summary>
internal sealed class OperatedSites : IAsyncDisposable
{
    public const string Service = "household";
    public const int Groups = 2;

    private readonly TestSites _sites;

    /// <param name="application">What runs in them.</param>
    /// <param name="sites">Each id, perhaps with <c>:far</c>, and its store.</param>
    public OperatedSites(EveryKind application, params (string Id, string Store)[] sites)
    {
        var options = new TwoSitesOptions
        {
            Settings =
            {
                ["Silo:ServiceId"] = Service, ["Sharing:Default"] = "Strong", ["Sharing:Import"] = "OwnSite",
                ["Strong:Groups"] = $"{Groups}",
                ["Strong:ParkEventsAfter"] = "00:00:00", ["FarSite:LongestPause"] = "00:00:02", ["Replication:SlowStart"] = "00:00:00",
                ["Silo:OperationsKeyFile"] = $"{Folder}/key",
            },
        };
        (Application, _sites) = (application, TestSites.Prepare([.. sites.Select(site => site.Id)], application.AddTo, options));
        foreach (var (site, given) in _sites.All.Zip(sites)) site.Memory.Server = given.Store;
        (Arbiter, FarArbiter) = (LabProvider.AddressOf(_sites.World.Arbiter), LabProvider.AddressOf(_sites.World.FarArbiter));
    }

    public EveryKind Application { get; }

    public string Folder { get; } = TestFolder.Create();

    public string Affinity
    {
        init
        {
            foreach (var site in All) site.Settings["Strong:Affinity"] = value;
        }
    }

    public string Arbiter { get; }

    public string FarArbiter { get; }

    public IReadOnlyList<TestSite> All => _sites.All;

    public TestSite[] Running => [.. All.Where(site => site.IsRunning)];

    public bool HasViews => StoreKinds.Of(Running[0].Memory.Server!) == StoreKinds.Postgres;

    public TestSite this[string id] => _sites[id];

    /// <summary>The options that name the city's arbiter and the stores of some sites.</summary>
    public string[] With(string sites) => ["--arbiter", Arbiter, .. StoresOf(sites)];

    public string[] StoresOf(string sites) =>
        [.. sites.SelectMany(site => (string[])["--store", $"{site}={this[$"{site}"].Memory.Server}"])];

    public string[] Create() => ["create", "--groups", $"{Groups}", "--service-id", Service, .. With("ab")];

    public string[] Promote() =>
        ["far", "promote", "c", "--city-is-stopped", "--reason", "flood", "--far-arbiter", FarArbiter, .. StoresOf("c")];

    public string[] Return(string list = "lost") =>
        ["far", "return", "--lost-writes", $"{Folder}/{list}", "--far-arbiter", FarArbiter, .. With("ab")];

    public Task<CommandRun> TryAsync(string[] command, CommandRun? run = null)
    {
        (run ??= new()).BeforeListing = WhenRenewedAsync;
        return run.RunAsync(async said =>
        {
            using var patience = new CancellationTokenSource(LastResort.Limit);
            string[] line = [.. command, "--arbiter-kind", "lab", "--lease", "100ms", "--world", Folder];
            return await OperatorProgram.RunAsync(line, said, said, _ => null, patience.Token);
        });
    }

    public async Task OperateAsync(params string[] command)
    {
        var run = await TryAsync(command);
        Assert.True(run.Code == 0, $"operator {string.Join(' ', command)}: {run.Text}");
    }

    /// <summary>Creates the groups, starts some sites, and has the application write.</summary>
    public async Task<OperatedSites> FillAsync(string sites)
    {
        await OperateAsync(Create());
        await StartAsync(sites);
        await InSyncAsync("ab");
        await Application.FillAsync(this);
        await InSyncAsync("ab");
        return this;
    }

    public Task CheckAsync(string after) => Application.CheckAsync(this, after);

    public Task<StrongResult> CompareAsync(bool repairs = false) => Copies.CompareAsync(Running, repairs);

    public Task StartAsync(string sites) => Task.WhenAll(sites.Select(site => this[$"{site}"].StartAsync()));

    /// <returns>The sites that ran.</returns>
    public async Task<string> StopAsync()
    {
        var running = Running;
        foreach (var site in running) await site.StopAsync();
        return string.Concat(running.Select(site => site.Id));
    }

    /// <summary>Waits until every running site sees all groups served with just these stores, as they are now.</summary>
    public Task InSyncAsync(string stores) => Until.HoldsAsync($"the stores {stores} to be in sync", async () =>
    {
        var groups = Running.SelectMany(site => site.Services.GetRequiredService<IGroupOwnership>().Snapshot().Groups).ToArray();
        var view =
            new InstallationView((await Running[0].Services.GetRequiredService<IArbiter>().ListAsync(OwnershipKeys.Root, default)).Entries);
        var sets = groups.Select(group => !group.IsOwnerLive ? "unowned"
            : string.Concat(group.InSync.Where(store => view.NameOf(store.Incarnation) is not null).Select(store => store.Site))).ToArray();
        return sets.Length == Groups * Running.Length && sets.All(set => set == stores) ? null : string.Join(' ', sets);
    });

    /// <summary>Kills the sites a and b, once the far site has everything.</summary>
    public async Task LoseCityAsync()
    {
        var now = this["c"].Clock.GetUtcNow();
        await Until.AnswerAsync(
            "the far site to follow", () => new FarRecords(_sites.World.FarArbiter).ReadAsync(default),
            state => state.Cut is { Groups.Count: > 0 } cut && cut.At > now);
        await Task.WhenAll(this["a"].KillAsync(), this["b"].KillAsync());
    }

    public async ValueTask DisposeAsync()
    {
        await _sites.DisposeAsync();
        Directory.Delete(Folder, recursive: true);
    }

    /// <summary>Stands for the lease that a command waits to see whether a site runs, however slow this machine is.</summary>
    private async Task WhenRenewedAsync(IArbiter arbiter, string prefix)
    {
        if (arbiter != _sites.World.Arbiter) return;
        if (Running.All(site => OwnershipKeys.Session(site.Id, "") != prefix || site.Id.Value == "c")) return;
        var before = await RevisionAsync();
        await Until.AnswerAsync($"{prefix} to be renewed", RevisionAsync, now => now > before);

        async Task<long> RevisionAsync() => (await arbiter.ListAsync(prefix, default)).Entries.Sum(entry => entry.Revision.Value);
    }
}
