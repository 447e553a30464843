using System.Net;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.SiteLink;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Tests.Strong;

/// <summary>
/// Two in-process sites with strong state only. Unlike <c>TwoSites</c>, it can cut one silo off from the arbiter, gives tests the stores'
/// logs or takes their own stores (real servers too), sizes each site separately, and runs the real TLS site link. Tests wait on ownership
/// events instead of polling.
/// </summary>
internal sealed class StrongWorld : IAsyncDisposable
{
    public static readonly SiteId A = SiteId.Parse("a");
    public static readonly SiteId B = SiteId.Parse("b");
    public static readonly TimeSpan Limit = LastResort.Limit;

    /// <summary>
    /// For tests without losses: however busy the machine, no lease expires, no site leaves the set, and no grace period ends.
    /// </summary>
    public static readonly LeaseTimings Patient = new()
    {
        Duration = LastResort.Limit,
        RenewEvery = TimeSpan.FromMilliseconds(250),
        StoreFreshness = LastResort.Limit,
        SiteGrace = LastResort.Limit,
        PeerSilence = LastResort.Limit,
        RejoinEvery = TimeSpan.FromMilliseconds(200),
    };

    /// <summary>For tests that must not wait for a lease: their waits would give up first.</summary>
    public static readonly LeaseTimings OutlastingLease = new()
    {
        Duration = 3 * Limit, RenewEvery = Patient.RenewEvery, StoreFreshness = Patient.StoreFreshness, SiteGrace = Patient.SiteGrace,
        PeerSilence = Patient.PeerSilence, RejoinEvery = Patient.RejoinEvery,
    };

    /// <summary>For tests that wait for the lease of a dead or isolated silo to expire, while its site lives on.</summary>
    public static readonly LeaseTimings ShortLease = Short(siteGrace: LastResort.Limit, peerSilence: LastResort.Limit);

    /// <summary>For tests in which a whole site dies.</summary>
    public static readonly LeaseTimings ShortGrace = Short(siteGrace: TimeSpan.FromSeconds(1), peerSilence: LastResort.Limit);

    /// <summary>For tests that combine all faults and only check the result.</summary>
    public static readonly LeaseTimings Brisk = Short(siteGrace: TimeSpan.FromSeconds(1), peerSilence: TimeSpan.FromSeconds(1));

    /// <summary>
    /// For tests in which a site dies after its store was wiped: only that store leaves the set, not one that is merely slow.
    /// </summary>
    public static readonly LeaseTimings BriskTakeOver = Short(siteGrace: TimeSpan.FromSeconds(1), peerSilence: TimeSpan.FromSeconds(15));

    /// <summary>For tests that cut the link.</summary>
    public static readonly LeaseTimings ShortSilence = new()
    {
        Duration = Patient.Duration, RenewEvery = Patient.RenewEvery, StoreFreshness = Patient.StoreFreshness,
        SiteGrace = Patient.SiteGrace,
        PeerSilence = TimeSpan.FromSeconds(1), RejoinEvery = Patient.RejoinEvery,
    };

    private readonly string _folder = TestFolder.Create();
    private readonly Dictionary<string, StrongSilo> _silos = new(StringComparer.Ordinal);
    private readonly CancellationTokenSource _ending = new();
    private readonly LeaseTimings _timings;
    private readonly Action<StrongStateOptions>? _configure;
    private readonly Func<SiteId, IArbiter, IStrongStore>? _stores;
    private TaskCompletionSource _pulse = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _observing = Task.CompletedTask;

    private StrongWorld(
        int silosAtA, int silosAtB, LeaseTimings timings, Action<StrongStateOptions>? configure,
        Func<SiteId, IArbiter, IStrongStore>? stores)
    {
        (_timings, _configure, _stores) = (timings, configure, stores);
        var ports = FreePorts.Take(3 * (silosAtA + silosAtB));
        Places =
        [
            .. Enumerable.Range(0, silosAtA + silosAtB).Select(i => new StrongPlace(
                i < silosAtA ? A : B, i < silosAtA ? $"a-{i + 1}" : $"b-{i - silosAtA + 1}", ports[3 * i], ports[(3 * i) + 1],
                ports[(3 * i) + 2])),
        ];
        Files = SiteLinkCertificateFiles.Ensure(Path.Combine(_folder, "certs"), [A, B], ["127.0.0.1"], TimeProvider.System);
    }

    public IReadOnlyList<StrongPlace> Places { get; }

    public IReadOnlyDictionary<SiteId, SiteLinkCertificateFiles> Files { get; }

    public VolatileArbiter Arbiter { get; } = new();

    public AheadClock Clock { get; } = new();

    public VolatileStrongStore StoreA { get; } = new(A);

    public VolatileStrongStore StoreB { get; } = new(B);

    /// <summary>The silos' decisions, shown when a wait times out.</summary>
    public TestLog Log { get; } = new(most: 80);

    public StrongSilo this[string name] => _silos[name];

    public IEnumerable<StrongSilo> Silos => _silos.Values;

    /// <summary>Starts the silos and creates the groups, all preferring site a.</summary>
    /// <param name="silosAtA">Silos of site a.</param>
    /// <param name="silosAtB">Silos of site b.</param>
    /// <param name="timings">What may take how long; when left out, nothing changes hands on a slow machine by itself.</param>
    /// <param name="configure">Changes the options.</param>
    /// <param name="stores">Makes a silo's access to its site's store; null: one store in memory per site.</param>
    public static async Task<StrongWorld> StartAsync(
        int silosAtA = 2,
        int silosAtB = 1,
        LeaseTimings? timings = null,
        Action<StrongStateOptions>? configure = null,
        Func<SiteId, IArbiter, IStrongStore>? stores = null)
    {
        var world = new StrongWorld(silosAtA, silosAtB, timings ?? Patient, configure, stores);
        try
        {
            world._observing = world.ObserveAsync();
            foreach (var place in world.Places) await world.StartSiloAsync(place.Name);
            await Retry.UntilOwnedAsync(() => world["a-1"].Grains.GetGrain<IStrongOwnershipGrain>(0).CreateGroupsAsync([A]));
            await world.UntilAsync("every group is served by site a", () =>
            {
                // With a short grace site b may have taken one that no silo of site a took in time.
                foreach (var group in world.Groups)
                    if (world.ServerOf(group) is { } server && server.Site != A) server.Engine.HandOver(group, A);
                return world.Groups.All(g => world.ServerOf(g)?.Site == A);
            });
            // A silo takes the groups of one that is late. It gives them back after a while, which must not be during the test.
            await world.UntilAsync(
                "every group is served by the silo that ranks first for it",
                () => world.Groups.All(group => world.ServerOf(group)?.Name == world.FirstFor(group)));
            // A group can only be handed to a silo that has a session.
            await world.UntilAsync("every silo has a session", () => world.Places.All(world.HasSession));
            await Until.TrueAsync(
                "every silo knows the format", () => world.Silos.All(silo => silo.Engine.Format.IsTwo)
                    || world.Silos.Any(silo => !silo.Engine.Format.IsAllowed));
            return world;
        }
        catch
        {
            await world.DisposeAsync();
            throw;
        }
    }

    public IEnumerable<GroupId> Groups => Enumerable.Range(0, Options.Groups).Select(g => new GroupId(g));

    public StrongStateOptions Options
    {
        get
        {
            var options = new StrongStateOptions();
            Configure(options);
            return options;
        }
    }

    public IStrongStore StoreOf(SiteId site, IArbiter arbiter) => _stores?.Invoke(site, arbiter) ?? (site == A ? StoreA : StoreB);

    public void Configure(StrongStateOptions options)
    {
        options.Groups = 4;
        options.Sites.Add(A);
        options.Sites.Add(B);
        options.Timings = _timings;
        options.TrimEvery = TimeSpan.FromMilliseconds(50);
        _configure?.Invoke(options);
    }

    public async Task<StrongSilo> StartSiloAsync(string name)
    {
        var place = Places.Single(p => p.Name == name);
        var primary = Places.First(p => p.Site == place.Site);
        var silo = await StrongSilo.StartAsync(this, place, primary == place ? null : new IPEndPoint(IPAddress.Loopback, primary.SiloPort))
            .WaitAsync(Limit);
        silo.Diagnostics.Changed += _ => Pulse();
        _silos[name] = silo;
        return silo;
    }

    public async Task KillAsync(string name)
    {
        _silos.Remove(name, out var silo);
        await silo!.DisposeAsync();
    }

    public async Task StopAsync(string name)
    {
        _silos.Remove(name, out var silo);
        await silo!.StopAsync();
        await silo.DisposeAsync();
    }

    /// <summary>The silo that serves a group now.</summary>
    public StrongSilo? ServerOf(GroupId group) => Silos.FirstOrDefault(s => s.Ownership.Find(group) is { IsServedHere: true });

    /// <summary>The silo of site a at which rebalancing leaves a group.</summary>
    private string? FirstFor(GroupId group) =>
        Places.Where(place => place.Site == A).Select(place => place.Name).MinBy(silo => SiloOwnership.Weight(group, silo));

    /// <summary>Whether the arbiter has heard of a silo.</summary>
    private bool HasSession(StrongPlace place) => Arbiter.ReadAsync([OwnershipKeys.Session(place.Site, place.Name)], CancellationToken.None)
        .GetAwaiter().GetResult().Entries is [{ Exists: true }];

    /// <summary>What the arbiter has recorded.</summary>
    public GroupRecord Record(GroupId group) =>
        OwnershipRecords.DecodeGroup(
            Arbiter.ReadAsync([OwnershipKeys.Group(group)], CancellationToken.None).GetAwaiter().GetResult().Entries[0].Value.Span);

    /// <summary>A grain key whose group is held by that silo.</summary>
    public string KeyAt(string silo) => Enumerable.Range(0, 10_000).Select(i => $"k{i}").First(k => ServerOf(GroupOf(k))?.Name == silo);

    public GroupId GroupOf(string key) => StrongGroups.Of(GrainOf(Silos.First(), key).GetGrainId(), Options.Groups);

    public GroupId GroupOf<TGrain>(string key) where TGrain : IGrainWithStringKey =>
        StrongGroups.Of(Silos.First().Grains.GetGrain<TGrain>(key).GetGrainId(), Options.Groups);

    public static ITallyGrain GrainOf(StrongSilo silo, string key) => silo.Grains.GetGrain<ITallyGrain>(key);

    public void CutLink() => OnLinks(link =>
    {
        foreach (var direction in Enum.GetValues<SiteLinkDirection>())
            link.Faults.Inject(new(link.Peer, direction, Cut: true, TimeSpan.Zero, TimeSpan.FromMinutes(5)));
    });

    public void HealLink() => OnLinks(link => link.Faults.HealAll());

    /// <summary>Waits for a condition, checking it on every ownership change.</summary>
    /// <param name="what">For the failure.</param>
    /// <param name="holds">The condition.</param>
    public async Task UntilAsync(string what, Func<bool> holds)
    {
        using var limit = new CancellationTokenSource(Limit);
        while (true)
        {
            var pulse = Volatile.Read(ref _pulse).Task;
            if (holds()) return;
            try
            {
                await pulse.WaitAsync(limit.Token);
            }
            catch (OperationCanceledException)
            {
                Assert.Fail(
                    $"never came to be: {what}; groups: "
                    + $"{string.Join(", ", Groups.Select(g => $"{g} {Record(g)} served by {ServerOf(g)?.Name ?? "nobody"}"))}"
                    + $"{Environment.NewLine}{Log}");
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var silo in _silos.Values.Reverse()) await silo.DisposeAsync();
        await _ending.CancelAsync();
        await _observing;
        _ending.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private void OnLinks(Action<(ISiteLinkFaults Faults, SiteId Peer)> change)
    {
        foreach (var silo in Silos) change((silo.Link, silo.Site == A ? B : A));
    }

    private void Pulse() => Interlocked.Exchange(ref _pulse, new(TaskCreationOptions.RunContinuationsAsynchronously)).TrySetResult();

    private async Task ObserveAsync()
    {
        try
        {
            await foreach (var _ in Arbiter.ObserveAsync(OwnershipKeys.Root, _ending.Token)) Pulse();
        }
        catch (OperationCanceledException)
        {
            // The world ends.
        }
    }

    private static LeaseTimings Short(TimeSpan siteGrace, TimeSpan peerSilence) => new()
    {
        Duration = TimeSpan.FromSeconds(4),
        RenewEvery = TimeSpan.FromMilliseconds(250),
        ArbiterTimeout = TimeSpan.FromSeconds(1),
        ArbiterElection = TimeSpan.FromMilliseconds(500),
        Margin = TimeSpan.FromMilliseconds(200),
        StoreFreshness = TimeSpan.FromSeconds(2),
        StallTolerance = TimeSpan.FromSeconds(2),
        SiteGrace = siteGrace,
        PeerSilence = peerSilence,
        RejoinEvery = TimeSpan.FromMilliseconds(200),
    };
}
