using System.Collections.Concurrent;
using System.IO.Pipelines;
using ActiveActive.Testing;
using ActiveActive.Traffic;
using Orleans.Concurrency;
using Orleans.Configuration;
using Orleans.Messaging;
using Orleans.Placement;

namespace ActiveActive.Tests.Gateway;

/// <summary>S5, S12: the calls of a front end whose connection to a silo closes.</summary>
public sealed class ClosingConnectionTests : IAsyncLifetime
{
    private const string Tears = "tear the write that has this";

    private readonly TestLog _log = new();
    private readonly Turnstile _turnstile = new();
    private readonly HeldStop _stop = new();
    private readonly ListedSilos _listed = new();
    private readonly ConcurrentQueue<string> _filtered = new();
    private TwoSites _sites = null!;
    private IHost? _frontEnd;
    private TimeSpan _refresh = TimeSpan.FromSeconds(0.5);
    private int _visitors;
    private int _closed;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private bool IsStopWaiting => _log.Lines.Any(line => line.Contains("the stop waits", StringComparison.Ordinal));

    public async ValueTask InitializeAsync()
    {
        _sites = await TwoSites.StartAsync(
            silo => silo.Services.AddSingleton(_turnstile)
                .AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(_stop).AddSingleton<IIncomingGrainCallFilter>(_stop),
            new() { Log = _log, Settings = { ["Silo:ShutdownTimeout"] = "00:05:00", ["Silo:ResponseTimeout"] = $"{LastResort.Limit}" } },
            Token);
        await _sites.A.AddSiloAsync(Token);
        await _sites.A.ServicesOf(1).GetRequiredService<IGrainFactory>().GetGrain<IVisitor>(0).ArriveAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _turnstile.Opened.TrySetResult();
        _stop.GoesOn.TrySetResult();
        if (_frontEnd is not null) await _frontEnd.StopAsync(CancellationToken.None);
        _frontEnd?.Dispose();
        await _sites.DisposeAsync();
    }

    /// <summary>The grain's silo has just joined, so its answer has no other way to the front end.</summary>
    [Fact]
    public async Task Call_ThroughASiloThatStops_IsAnswered()
    {
        var call = (await ConnectAsync(0)).PassAsync("");
        await _turnstile.Reached.Task.WaitAsync(LastResort.Limit, Token);

        await ExpectAnswerAsync(call, _sites.A.StopSiloAsync(0, Token));
    }

    /// <summary>The front end reads the members before Orleans' own notice reaches it, or long after.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Call_WhoseSiloLeavesTheMembers_IsAnswered(bool isSlowToLeave)
    {
        var call = (await ConnectAsync(0)).PassAsync("");
        await _turnstile.Reached.Task.WaitAsync(LastResort.Limit, Token);
        var third = await _sites.A.AddSiloAsync(Token);
        List(0, third);
        await _listed.WhenReadAsync();

        var stop = _sites.A.StopSiloAsync(0, Token);
        Assert.NotEqual(0, await _stop.ToldWhenHeld.Task.WaitAsync(LastResort.Limit, Token));
        if (isSlowToLeave)
        {
            _listed.MaxStaleness = TimeSpan.Zero;
            await _listed.WhenReadAsync();
            _listed.MaxStaleness = LastResort.Limit;
            await _listed.WhenReadAsync();
            var told = _stop.Told;
            await Until.TrueAsync("the silo to tell the front end again", () => _stop.Told > told + 1);
        }

        List(third);
        await _listed.WhenReadAsync();
        await ExpectAnswerAsync(call, stop);
    }

    [Fact]
    public async Task Calls_WhileAllSilosOfASiteStop_EndThereOrGoToTheOtherSite()
    {
        _refresh = LastResort.Limit;
        var visitor = await ConnectAsync(0, 1);
        await WhenConnectedAsync(0);
        await WhenConnectedAsync(1);
        var call = visitor.PassAsync("");
        await _turnstile.Reached.Task.WaitAsync(LastResort.Limit, Token);
        Assert.Equal(_sites.A.Id, await visitor.ArriveAsync());

        var stop = Task.WhenAll(_sites.A.StopSiloAsync(0, Token), _sites.A.StopSiloAsync(1, Token));
        await Until.TrueAsync("the last silo to wait", () => IsStopWaiting);

        Assert.Equal(_sites.B.Id, await visitor.ArriveAsync());
        await ExpectAnswerAsync(call, stop);
    }

    /// <summary>During a deploy, groups move to the last silo that was replaced while the next one stops.</summary>
    [Fact]
    public async Task Call_RefusedWhileAnotherSiloStops_IsSentAgain()
    {
        _turnstile.Refuses = 1;
        var call = (await ConnectAsync(1)).PassAsync("");
        await _turnstile.Reached.Task.WaitAsync(LastResort.Limit, Token);
        List(0, 1);
        await WhenConnectedAsync(0);

        _stop.GoesOn.SetResult();
        await _sites.A.StopSiloAsync(0, Token);
        List(1);
        await Until.TrueAsync("the front end to see the connection close", () => Volatile.Read(ref _closed) > 0);
        _turnstile.Opened.SetResult();

        await call;
        Assert.Equal(2, _turnstile.Calls);
    }

    /// <summary>Orleans sends it again by itself, so the refusal says nothing of the first copy.</summary>
    [Fact]
    public async Task Call_RefusedAfterItsWriteWasTorn_IsUnknown()
    {
        _turnstile.Refuses = 2;
        var visitor = await ConnectAsync(1);

        await Assert.ThrowsAsync<OutcomeUnknownException>(() => visitor.PassAsync(Tears));
        Assert.Equal(2, _turnstile.Calls);
    }

    private async Task ExpectAnswerAsync(Task call, Task stop)
    {
        _stop.GoesOn.SetResult();
        await Until.TrueAsync("the silo to wait", () => stop.IsCompleted || IsStopWaiting);
        _turnstile.Opened.SetResult();

        await Task.WhenAll(call, stop).WaitAsync(LastResort.Limit, Token);
        Assert.Equal(1, _turnstile.Calls);
        Assert.All(_filtered, method => Assert.Equal("StopSendingToGateway", method));
    }

    private async Task WhenConnectedAsync(int silo) => await Until.AnswerAsync($"the front end to connect to silo {silo}", async () =>
    {
        await _frontEnd!.Services.GetRequiredService<IGrainFactory>().GetGrain<IVisitor>(++_visitors).ArriveAsync();
        return GatewayInternals.ConnectedClients(_sites.A.ServicesOf(silo)).Any(ClientIds.HasOpenCalls);
    }, isSo => isSo);

    private void List(params int[] silos) => _listed.Gateways =
        [.. silos.Select(silo => _sites.A.ServicesOf(silo).GetRequiredService<ILocalSiloDetails>().GatewayAddress.ToGatewayUri())];

    private async Task<IVisitor> ConnectAsync(params int[] silos)
    {
        List(silos);
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Configuration.AddCommandLine(
            ["--Gateway:Site=a", "--Clusters:a=", "--Clusters:b=", "--Gateway:BusyLimit=1", "--Gateway:ProbeTimeout=1m"]);
        builder.Services.AddActiveActiveClient(builder.Configuration, Configure).PostConfigure<MultiClusterClientOptions>(o =>
            (o.AttemptTimeout, o.CallTimeout, o.GatewayRefreshPeriod) = (LastResort.Limit, LastResort.Limit, _refresh));
        await (_frontEnd = builder.Build()).StartAsync(Token);
        var client = _frontEnd.Services.GetRequiredService<IMultiClusterClient>();
        foreach (var site in new[] { _sites.A, _sites.B }) await client.WaitForSiteAsync(site.Id, LastResort.Limit, Token);
        return client.GetGrain<IVisitor>(0);
    }

    private void Configure(SiteId site, IClientBuilder client)
    {
        var silo = (site == _sites.A.Id ? _sites.A : _sites.B).Services.GetRequiredService<ILocalSiloDetails>();
        client.Configure<ClusterOptions>(o => o.ClusterId = silo.ClusterId);
        client.Services.AddSingleton<IGatewayListProvider>(
            site == _sites.A.Id ? _listed : new() { Gateways = [silo.GatewayAddress.ToGatewayUri()] });
        client.AddIncomingGrainCallFilter(call =>
        {
            // Orleans' own notice is always too late.
            _filtered.Enqueue(call.MethodName);
            call.Result = null;
            return Task.CompletedTask;
        });
        client.Configure<ClientConnectionOptions>(o => o.ConfigureConnection(builder => builder.Use(next => async connection =>
        {
            connection.Transport = new TearingTransport(connection.Transport, _turnstile.Reached.Task);
            await next(connection);
            Interlocked.Increment(ref _closed);
        })));
    }

    /// <summary>Holds a stop just before the silo leaves the members, and counts how often a front end has heard of it.</summary>
    private sealed class HeldStop : ILifecycleParticipant<ISiloLifecycle>, IIncomingGrainCallFilter, ISeesOwnCalls
    {
        private int _told;

        public int Told => Volatile.Read(ref _told);

        public TaskCompletionSource<int> ToldWhenHeld { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource GoesOn { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Participate(ISiloLifecycle observer) =>
            observer.Subscribe(nameof(HeldStop), ServiceLifecycleStage.Active, _ => Task.CompletedTask, _ =>
            {
                ToldWhenHeld.TrySetResult(Told);
                return GoesOn.Task;
            });

        public async Task Invoke(IIncomingGrainCallContext context)
        {
            await context.Invoke();
            if (context.Grain is ActiveActive.Silo.IClientDrainService) Interlocked.Increment(ref _told);
        }
    }

    private sealed class ListedSilos : IGatewayListProvider
    {
        private int _reads;

        public Uri[] Gateways { get; set; } = [];

        public TimeSpan MaxStaleness { get; set; } = LastResort.Limit;

        public bool IsUpdatable => true;

        /// <summary>The front end has acted on one reading when it begins the next.</summary>
        public Task WhenReadAsync()
        {
            var reads = Volatile.Read(ref _reads);
            return Until.TrueAsync("the front end to read the list", () => Volatile.Read(ref _reads) > reads + 1);
        }

        public Task InitializeGatewayListProvider() => Task.CompletedTask;

        public Task<IList<Uri>> GetGateways()
        {
            Interlocked.Increment(ref _reads);
            return Task.FromResult<IList<Uri>>(Gateways);
        }
    }

    /// <summary>Lets the first write with <see cref="Tears"/> arrive, and then says that it has failed.</summary>
    private sealed class TearingTransport(IDuplexPipe transport, Task arrived) : PipeWriter, IDuplexPipe
    {
        private readonly System.Buffers.ArrayBufferWriter<byte> _unflushed = new();

        public PipeReader Input => transport.Input;

        public PipeWriter Output => this;

        public override Memory<byte> GetMemory(int sizeHint = 0) => _unflushed.GetMemory(sizeHint);

        public override Span<byte> GetSpan(int sizeHint = 0) => _unflushed.GetSpan(sizeHint);

        public override void Advance(int bytes) => _unflushed.Advance(bytes);

        public override async ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
        {
            var tears = !arrived.IsCompleted && _unflushed.WrittenSpan.IndexOf(System.Text.Encoding.UTF8.GetBytes(Tears)) >= 0;
            var result = await transport.Output.WriteAsync(_unflushed.WrittenMemory, cancellationToken);
            _unflushed.Clear();
            if (tears) await arrived;
            return tears ? new(isCanceled: false, isCompleted: true) : result;
        }

        public override void CancelPendingFlush() => transport.Output.CancelPendingFlush();

        public override void Complete(Exception? exception = null) => transport.Output.Complete(exception);
    }
}

public interface IVisitor : IGrainWithIntegerKey
{
    Task<SiteId> ArriveAsync();

    Task PassAsync(string text);
}

[Reentrant, PreferLocalPlacement]
public sealed class Visitor : Grain, IVisitor
{
    public Task<SiteId> ArriveAsync() => Task.FromResult(ServiceProvider.GetRequiredService<ISiteIdentity>().Site);

    public Task PassAsync(string text) => ServiceProvider.GetRequiredService<Turnstile>().PassAsync();
}

/// <summary>Holds the first call until it is opened.</summary>
internal sealed class Turnstile
{
    private int _calls;

    public TaskCompletionSource Reached { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public TaskCompletionSource Opened { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Which call it refuses as not applied, counted from 1.</summary>
    public int Refuses { get; set; }

    public int Calls => Volatile.Read(ref _calls);

    public async Task PassAsync()
    {
        var number = Interlocked.Increment(ref _calls);
        if (Reached.TrySetResult()) await Opened.Task;
        if (number == Refuses) throw new SiteUnavailableException("not now.");
    }
}
