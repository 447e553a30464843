using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Reflection;
using System.Security.Cryptography;
using ActiveActive.Arbitration;
using ActiveActive.Operations;
using ActiveActive.Silo;
using ActiveActive.SiteLink;
using ActiveActive.Store;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Serialization;
using Shop.Contracts;
using StackExchange.Redis;

namespace ActiveActive.Tests.Silo;

/// <summary>The whole host, started as its program starts it.</summary>
public sealed class SiloHostTests : IClassFixture<PrivateRedis>
{
    private static readonly TimeSpan Deadline = LastResort.Limit;
    private readonly PrivateRedis _redis;

    public SiloHostTests(PrivateRedis redis) => _redis = redis;

    [Fact]
    public async Task Silo_StoreIsAway_RunsNotReadyAndRefusesWritesAsNotApplied()
    {
        using var silo = new TestSilo();
        await using var host = await silo.StartAsync();
        using var client = Client(silo);

        Assert.Contains("alive", await client.GetStringAsync("/healthz"), StringComparison.Ordinal);
        using var ready = await client.GetAsync("/readyz");
        var reply = await ready.Content.ReadFromJsonAsync(HealthReplyJson.Default.HealthReply);

        Assert.Equal(HttpStatusCode.ServiceUnavailable, ready.StatusCode);
        Assert.Equal("store", Assert.Single(reply!.Reasons).Check);
        client.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", silo.Key.Text);
        Assert.Equal(HttpStatusCode.NotFound, (await client.GetAsync("/faults/connections")).StatusCode);
        var error = await Assert.ThrowsAnyAsync<Exception>(() => Grains(host).GetGrain<INoteGrain>("tea").Write(1));
        Assert.Equal(CallOutcome.NotApplied, Assert.IsType<SiteUnavailableException>(error.GetBaseException()).Outcome);
        var unowned = await Assert.ThrowsAsync<ArbiterUnreachableException>(() => Grains(host).GetGrain<IStockGrain>("tea").Set(1));
        Assert.Contains("Arbiter:Kind", unowned.Message, StringComparison.Ordinal);
    }

    /// <summary>As behind a container's published ports, where others know the host's address.</summary>
    [Fact]
    public async Task Silo_ReachedUnderAnotherAddressThanItsOwn_TellsThatOneAndListensOnItsOwn()
    {
        using var silo = new TestSilo { ["Silo:Address"] = "127.77.0.1", ["Silo:ListenAddress"] = "127.0.0.1" };
        await using var host = await silo.StartAsync();
        using var known = new TcpClient();
        using var own = new TcpClient();
        var port = int.Parse(silo["Silo:GatewayPort"], CultureInfo.InvariantCulture);

        Assert.Equal("127.77.0.1", host.App.Services.GetRequiredService<ILocalSiloDetails>().GatewayAddress.Endpoint.Address.ToString());
        await own.ConnectAsync(IPAddress.Loopback, port);
        await Assert.ThrowsAsync<SocketException>(() => known.ConnectAsync(IPAddress.Parse("127.77.0.1"), port));
    }

    /// <summary>A store's error travels between silos with its original message.</summary>
    [Fact]
    public async Task Failure_OfTheStoresClient_ReachesOtherSilos()
    {
        using var silo = new TestSilo();
        await using var app = silo.Build().App;
        var serializer = app.Services.GetRequiredService<Serializer>();
        var timeout = new RedisTimeoutException(CommandFlags.None, "late", CommandStatus.Sent);
        var failure = new StoreException(CallOutcome.Unknown, "no answer", timeout);

        var told = serializer.Deserialize<Exception>(serializer.SerializeToArray<Exception>(failure));

        Assert.Equal(("no answer", "late"), (Assert.IsType<StoreException>(told).Message, told.InnerException?.Message));
    }

    [Theory]
    [InlineData("etcd", typeof(EtcdArbiter))]
    [InlineData("embedded", typeof(EmbeddedArbiter))]
    [InlineData("", null)]
    public async Task Arbiter_AsConfigured_IsAService(string kind, Type? expected)
    {
        using var silo = new TestSilo { ["Arbiter:Kind"] = kind };
        if (kind.Length > 0) silo["Arbiter:Endpoints:0"] = "http://127.0.0.1:1";
        if (kind == "embedded")
        {
            silo["Arbiter:KeyFile"] = Path.Combine(silo.Folder, "arbiter.key");
            OperationsKeyFile.ReadOrCreate(silo["Arbiter:KeyFile"]);
        }

        await using var app = silo.Build().App;

        Assert.Equal(expected, app.Services.GetService<IArbiter>()?.GetType());
    }

    /// <summary>Grains get their application's services; a missing one is reported by name.</summary>
    [Fact]
    public async Task Grain_NeedsAServiceOfItsApplication_GetsWhatWasRegistered()
    {
        using var silo = new TestSilo();
        using var other = new TestSilo();
        await using var host = silo.Build(builder => builder.Services.AddSingleton(new PriceService(7)));
        await using var bare = other.Build();
        await host.StartAsync(CancellationToken.None);

        Assert.Equal(7, await Grains(host).GetGrain<IPriceGrain>("tea").Get().WaitAsync(Deadline));
        Assert.Null(Missing(host).Find(typeof(PriceGrain)));
        Assert.Equal(typeof(PriceService), Missing(bare).Find(typeof(PriceGrain)));
        Assert.All(
            bare.App.Services.GetRequiredService<IOptions<GrainTypeOptions>>().Value.Classes
                .Where(c => c.Assembly != typeof(PriceGrain).Assembly && c.Assembly != typeof(TestSilo).Assembly),
            grain => Assert.Null(Missing(bare).Find(grain)));
    }

    private static MissingServices Missing(SiloHost host) => ActivatorUtilities.CreateInstance<MissingServices>(host.App.Services);

    /// <summary>
    /// Two more Orleans settings would keep the rows for an hour, or hardly at all. The first releases allowed values that are too short,
    /// so those must not stop a silo from starting.
    /// </summary>
    [Theory]
    [InlineData("00:30:00", 30)]
    [InlineData("00:00:20", 10)]
    public async Task RowsOfSilosThatAreGone_AreKeptAsLongAsIsSetAndTenMinutesAtLeast(string set, int minutes)
    {
        using var silo = new TestSilo { ["Membership:DefunctAfter"] = set };
        await using var app = silo.Build().App;

        var orleans = app.Services.GetRequiredService<IOptions<ClusterMembershipOptions>>().Value;

        Assert.All(
            [orleans.DefunctSiloExpiration, orleans.DefunctSiloMinimumRetention, orleans.DefunctSiloCleanupPeriod!.Value],
            time => Assert.Equal(TimeSpan.FromMinutes(minutes), time));
    }

    [Fact]
    public async Task Silos_OfTwoSites_AreLinkedAndCutOnCommand()
    {
        var (a, b) = (SiteId.Parse("a"), SiteId.Parse("b"));
        using var siloA = new TestSilo("a") { ["Faults:Enabled"] = "true", ["SiteLink:KeepAliveTimeout"] = "3m" };
        using var siloB = new TestSilo("b") { ["SiteLink:KeepAliveTimeout"] = "3m" };
        var files = SiteLinkCertificateFiles.Ensure(Path.Combine(siloA.Folder, "certs"), [a, b], ["127.0.0.1"], TimeProvider.System);
        Link(siloA, files[a], "b", siloB.LinkUrl);
        Link(siloB, files[b], "a", siloA.LinkUrl);
        await using var hostA = await siloA.StartAsync();
        await using var hostB = await siloB.StartAsync();
        var peer = hostA.App.Services.GetRequiredService<ISiteLink>().GetPeer(b);

        await peer.WaitForConnectionAsync().WaitAsync(Deadline);
        Assert.True(await peer.MeasureRoundTripAsync(Deadline) > TimeSpan.Zero);
        using var client = Client(siloA);
        client.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", siloA.Key.Text);
        using var cut = await client.PutAsJsonAsync("/faults/site-link", new { peer = "b", cut = true, durationSeconds = 60 });

        Assert.Equal(HttpStatusCode.OK, cut.StatusCode);
        await Assert.ThrowsAnyAsync<SiteLinkException>(async () => await peer.MeasureRoundTripAsync(TimeSpan.FromMilliseconds(200)));
        (await client.PutAsJsonAsync("/faults/site-link", new { peer = "b", cut = false })).EnsureSuccessStatusCode();
        Assert.Equal("[]", await client.GetStringAsync("/faults/site-link"));
    }

    [Fact]
    public async Task Silo_PortTaken_EndsWithTheKeyInsteadOfAStack()
    {
        using var first = new TestSilo();
        using var second = new TestSilo { ["Silo:OperationsUrl"] = first.OperationsUrl };
        using var third = new TestSilo { ["Silo:SiloPort"] = first["Silo:SiloPort"] };
        await using var host = await first.StartAsync();
        await using var late = second.Build();
        await using var later = third.Build();

        var operations = await Assert.ThrowsAsync<ConfigurationException>(() => late.StartAsync(CancellationToken.None));
        var orleans = await Assert.ThrowsAsync<ConfigurationException>(() => later.StartAsync(CancellationToken.None));

        Assert.StartsWith("Silo:OperationsUrl", operations.Problems[0].Key, StringComparison.Ordinal);
        Assert.StartsWith("Silo:SiloPort", orleans.Problems[0].Key, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Silo_DatabaseDoesNotAnswer_EndsSayingWhich()
    {
        using var silo = new TestSilo
        {
            ["Membership:Invariant"] = "Npgsql",
            ["Membership:ConnectionString"] = "Host=127.0.0.1;Port=1;Username=orleans;Password=hush",
            ["Membership:StartTimeout"] = "00:00:00",
        };
        await using var host = silo.Build();

        var error = await Assert.ThrowsAsync<HostStartException>(() => host.StartAsync(CancellationToken.None));

        Assert.Contains("Membership:ConnectionString", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("hush", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Silo_ToldToEndWhileItWaits_EndsWith0(bool forItsDatabase)
    {
        using var neverAnswers = new System.Net.Sockets.TcpListener(IPAddress.Loopback, 0);
        neverAnswers.Start();
        var port = ((IPEndPoint)neverAnswers.LocalEndpoint).Port;
        using var silo = new TestSilo(store: forItsDatabase ? "127.0.0.1:1" : $"127.0.0.1:{port}");
        if (forItsDatabase)
        {
            silo["Membership:Invariant"] = "Npgsql";
            silo["Membership:ConnectionString"] = $"Host=127.0.0.1;Port={port};Username=orleans;Timeout=600";
            silo["Membership:StartTimeout"] = "10m";
        }
        else
        {
            var key = Path.Combine(silo.Folder, "replication.key");
            File.WriteAllText(key, Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)));
            (silo["Replication:Enabled"], silo["Replication:KeyFile"], silo["Replication:StartTimeout"],
                silo["Replication:Hubs:a:BootstrapServers"]) = ("true", key, "10m", "127.0.0.1:1");
        }

        var code = HostProgram.RunAsync([], SiloSettings.Help, async (_, stop) =>
        {
            await using var host = silo.Build();
            var run = host.RunAsync(stop);
            using var caller = await neverAnswers.AcceptTcpClientAsync(CancellationToken.None).AsTask()
                .WaitAsync(Deadline, CancellationToken.None);
            HostRun.Current!.Stop();
            await run;
        });

        Assert.Equal(0, await code.WaitAsync(Deadline));
    }

    [Fact]
    public async Task Silo_StoreDoesNotCome_CannotStart()
    {
        using var silo =
            new TestSilo
            {
                ["Replication:Enabled"] = "true", ["Replication:StartTimeout"] = "1s",
                ["Replication:Hubs:a:BootstrapServers"] = "127.0.0.1:1"
            };
        File.WriteAllText(
            silo["Replication:KeyFile"] = Path.Combine(silo.Folder, "replication.key"),
            Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)));
        Task looksForMembers;
        await using (var host = silo.Build())
        {
            var error = await Assert.ThrowsAsync<HostStartException>(() => host.StartAsync(CancellationToken.None));

            Assert.Contains("Store:ConnectionString", error.Message, StringComparison.Ordinal);
            looksForMembers = LoopOfTheDirectory(host.App.Services);
            Assert.False(looksForMembers.IsCompleted);
        }

        // It would keep a processor busy for as long as this process lives.
        Assert.True(looksForMembers.IsCompleted);
    }

    private static Task LoopOfTheDirectory(IServiceProvider services)
    {
        var directory = services.GetServices<ILifecycleParticipant<ISiloLifecycle>>()
            .Single(p => p.GetType().Name == "LocalGrainDirectory");
        var loop = directory.GetType().GetField("membershipUpdatesTask", BindingFlags.Instance | BindingFlags.NonPublic)!;
        return (Task)loop.GetValue(directory)!;
    }

    [Fact]
    public async Task Silo_WithRedis_IsReadyAndKeepsStateAcrossAnotherStart()
    {
        var store = _redis.ConnectionString();
        using var silo = new TestSilo(store: store).WithPatience();
        var note = $"note-{Guid.NewGuid():N}";
        await using (var host = await silo.StartAsync())
        {
            using var client = Client(silo);
            using (var deadline = new CancellationTokenSource(Deadline))
                while ((await client.GetAsync("/readyz", deadline.Token)).StatusCode != HttpStatusCode.OK)
                    await Task.Delay(50, deadline.Token);
            Assert.Equal("""{"status":"ready","reasons":[]}""", await client.GetStringAsync("/readyz"));
            await Grains(host).GetGrain<INoteGrain>(note).Write(10);
            await host.App.StopAsync().WaitAsync(Deadline);
        }

        using var next = new TestSilo(store: store).WithPatience();
        await using var again = await next.StartAsync();

        Assert.Equal(10, await Grains(again).GetGrain<INoteGrain>(note).Read());
    }

    /// <summary>
    /// S5: a store that refuses before reading a command has not run it. Here an endless script keeps it busy; a store loading its log
    /// refuses the same way.
    /// </summary>
    [Fact]
    public async Task Silo_StoreRefusesAtTheDoor_SaysThatNothingWasApplied()
    {
        using var silo = new TestSilo(store: _redis.ConnectionString()).WithPatience();
        await using var host = await silo.StartAsync();
        var note = Grains(host).GetGrain<INoteGrain>($"note-{Guid.NewGuid():N}");
        await note.Write(10);
        await using var operators = await ConnectionMultiplexer.ConnectAsync(
            $"{_redis.ConnectionString()},allowAdmin=true,syncTimeout=60000,asyncTimeout=60000");
        await using var busy = await ConnectionMultiplexer.ConnectAsync($"{_redis.ConnectionString()},asyncTimeout=600000");
        await operators.GetServers()[0].ConfigSetAsync("busy-reply-threshold", "50");
        var script = busy.GetDatabase().ScriptEvaluateAsync("while true do end");
        using var limit = new CancellationTokenSource(Deadline);
        while (!await IsBusyAsync()) limit.Token.ThrowIfCancellationRequested();

        var failed = await Record.ExceptionAsync(() => note.Write(20));
        await operators.GetDatabase().ExecuteAsync("SCRIPT", "KILL");
        await Assert.ThrowsAsync<RedisServerException>(() => script);

        Assert.Contains("BUSY", Assert.IsType<SiteUnavailableException>(failed).Message, StringComparison.Ordinal);
        Assert.Equal(10, await note.Read());

        async Task<bool> IsBusyAsync()
        {
            try
            {
                await operators.GetDatabase().ExecuteAsync("PING");
                return false;
            }
            catch (RedisServerException error) when (error.Message.StartsWith("BUSY ", StringComparison.Ordinal))
            {
                return true;
            }
        }
    }

    private static IGrainFactory Grains(SiloHost host) => host.App.Services.GetRequiredService<IGrainFactory>();

    private static HttpClient Client(TestSilo silo) => new() { BaseAddress = new Uri(silo.OperationsUrl), Timeout = Deadline };

    private static void Link(TestSilo silo, SiteLinkCertificateFiles files, string peer, string url)
    {
        silo["SiteLink:ListenUrl"] = silo.LinkUrl;
        silo["SiteLink:CertificateFile"] = files.CertificateFile;
        silo["SiteLink:PrivateKeyFile"] = files.PrivateKeyFile;
        silo["SiteLink:AuthorityFile"] = files.AuthorityFile;
        silo[$"SiteLink:Peers:{peer}:0"] = url;
    }
}

/// <summary>Tells a price that a service of the application knows.</summary>
[Alias("test.IPriceGrain")]
public interface IPriceGrain : IGrainWithStringKey
{
    [Alias("Get")]
    Task<long> Get();
}

public sealed class PriceGrain(PriceService prices) : Grain, IPriceGrain
{
    public Task<long> Get() => Task.FromResult(prices.Price);
}

public sealed record PriceService(long Price);
