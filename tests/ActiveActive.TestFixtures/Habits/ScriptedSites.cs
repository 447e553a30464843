using ActiveActive.Arbitration;
using ActiveActive.Testing;

namespace ActiveActive.Tests.Habits;

/// <summary>Two sites with one group, at first in site a. However busy the machine, no limit is reached unless a test sets it.</summary>
public sealed class ScriptedSites : IAsyncLifetime
{
    private readonly TwoSitesOptions _options = new()
    {
        Settings =
        {
            ["Strong:Groups"] = "1", ["Strong:LeaseDuration"] = "00:03:00", ["Strong:PeerSilence"] = "00:01:00",
            ["Strong:TransactionTimeout"] = "00:03:00", ["Strong:DeactivationTimeout"] = "00:01:00", ["Silo:ShutdownTimeout"] = "00:03:00",
        },
    };

    private Action<ISiloBuilder>? _configure;

    internal TwoSites Sites { get; private set; } = null!;

    internal TestSite A => Sites.A;

    internal TestSite B => Sites.B;

    internal static string NewKey() => Guid.NewGuid().ToString("N");

    internal static Task<ScriptedSites> StartAsync(int silos = 1, params (string Key, string Value)[] settings) =>
        StartAsync(configure: null, silos, settings);

    /// <summary>With <c>Sharing:Default=Strong</c>.</summary>
    internal static Task<ScriptedSites> StartSharedAsync(
        Action<ISiloBuilder>? configure = null, params (string Key, string Value)[] settings) =>
        StartAsync(configure, silos: 1, [("Sharing:Default", "Strong"), .. settings]);

    internal static async Task<ScriptedSites> StartAsync(
        Action<ISiloBuilder>? configure, int silos, params (string Key, string Value)[] settings)
    {
        var sites = new ScriptedSites { _configure = configure };
        sites._options.Silos = silos;
        foreach (var (key, value) in settings) sites._options.Settings[key] = value;
        await sites.InitializeAsync();
        return sites;
    }

    /// <summary>Otherwise the group moves 10 s after a second silo has joined, which on a busy machine is during a test.</summary>
    internal static ISiloBuilder WithoutRebalancing(ISiloBuilder silo) => silo.Configure<StrongStateOptions>(o => o.Timings = new()
    {
        Duration = o.Timings.Duration, PeerSilence = o.Timings.PeerSilence, SiteGrace = o.Timings.SiteGrace,
        ArbiterTimeout = o.Timings.ArbiterTimeout, RebalanceAfter = TimeSpan.Zero,
    });

    public async ValueTask InitializeAsync()
    {
        Sites = await TwoSites.StartAsync(_configure, _options);
        if (await OwnerAsync() != A) await HandOverAsync();
    }

    public ValueTask DisposeAsync() => Sites.DisposeAsync();

    /// <summary>The owner of the first group, once both sites agree on all groups and both stores have everything.</summary>
    internal async Task<TestSite> OwnerAsync()
    {
        var known = await Until.AnswerAsync(
            "both sites to know live owners and two stores",
            () => Task.WhenAll(new[] { A, B }.Select(site => site.Grains.GetGrain<IStrongOwnershipGrain>(0).GetAsync())),
            seen => seen[0].Groups.Count > 0 && seen[0].Groups.Select(g => g.Epoch).SequenceEqual(seen[1].Groups.Select(g => g.Epoch))
                && seen.SelectMany(site => site.Groups).All(group => group is { IsOwnerLive: true, InSync.Count: 2 }));
        return known[0].Groups[0].OwnerSite == A.Id ? A : B;
    }

    /// <summary>Restarts one site after the other, as for a new version of the application. Site a then owns the groups.</summary>
    internal async Task DeployAsync()
    {
        var token = TestContext.Current.CancellationToken;
        foreach (var site in new[] { A, B })
        {
            await site.StopAsync(token);
            await site.StartAsync(token);
            await UntilBothAreLiveAsync();
            await OwnerAsync();
        }

        await Task.WhenAll(A.WhenCompleteAsync(B.Id, token), B.WhenCompleteAsync(A.Id, token))
            .WaitAsync(LastResort.Limit, token);
    }

    /// <summary>Kills site a, and runs site b's clock fast until it serves the first group.</summary>
    internal async Task LoseAAsync()
    {
        await OwnerAsync();
        await A.KillAsync();
        await TakeOverAsync();
    }

    /// <summary>The second half of <see cref="LoseAAsync"/>.</summary>
    /// <remarks>A silo claims nothing on answers of its store and the arbiter that are 2 s old, so each step is shorter.</remarks>
    internal async Task TakeOverAsync()
    {
        await Until.TrueAsync("site b to take over", () =>
        {
            var isServed = B.Services.GetRequiredService<IGroupOwnership>().Find(new(0)) is { IsServedHere: true };
            if (!isServed) B.Clock.Advance(TimeSpan.FromSeconds(1.5));
            return isServed;
        });
    }

    /// <summary>Makes a move deactivate the grains although a call is running, as when that call has only just begun.</summary>
    internal async Task WithoutLullAsync(Func<Task> begin)
    {
        StrongStateRuntime[] silos = [.. new[] { A, B }.Select(site => site.Services.GetRequiredService<StrongStateRuntime>())];
        var move = begin();
        await Until.TrueAsync("the move to look for a lull", () => move.IsCompleted || Array.Exists(silos, EndLull));
        await move;

        static bool EndLull(StrongStateRuntime silo) => silo.Engine.Change(_ =>
        {
            var group = silo.Activations[new(0)].Admission;
            var isLooking = group.Lull is not null;
            group.Lull = null;
            return isLooking;
        });
    }

    /// <summary>Hands the group to the site that does not own it.</summary>
    internal async Task HandOverAsync()
    {
        var owner = await OwnerAsync();
        await owner.Grains.GetGrain<IStrongGroupGrain>(0).HandOverAsync(owner == A ? B.Id : A.Id).WaitAsync(LastResort.Limit);
    }

    /// <summary>A silo gets its session only after it has started. One that stops before that has nobody to hand its groups to.</summary>
    private Task<int[]> UntilBothAreLiveAsync() => Until.AnswerAsync(
        "both sites to see each other's sessions",
        () => Task.WhenAll(CountLiveSitesAsync(A), CountLiveSitesAsync(B)),
        counts => counts is [2, 2]);

    private static async Task<int> CountLiveSitesAsync(TestSite site)
    {
        var ownership = site.Services.GetRequiredService<IOwnership>();
        await ownership.Locator.RefreshAsync();
        return ownership.Reports.Snapshot().LiveSites?.Count ?? 0;
    }
}
