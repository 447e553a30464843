using System.Net;
using System.Runtime.CompilerServices;
using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using ActiveActive.SiteLink;
using ActiveActive.Store;
using ActiveActive.Tests.Gateway;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Time.Testing;
using Orleans.Metadata;
using Orleans.Serialization.Invocation;
using Words = ActiveActive.Crdts.AddWinsSet<string, ActiveActive.Crdts.TextCodec>;

namespace ActiveActive.Tests.Replicated;

/// <summary>
/// One silo's replicated states on a redis-server, without Orleans; activations take turns as they would there. Unlike <c>TwoSites</c>, it
/// can run two activations of one grain at once, and its clock moves only when the test moves it.
/// </summary>
internal sealed class LoneSilo : IAsyncDisposable
{
    private readonly ServiceProvider _services;
    private readonly FacetDependencies _shared;

    private LoneSilo(string redis, int kept, int queueLength)
    {
        var options = new ReplicationOptions
        {
            Store = new ReplicatedStoreOptions
            {
                ServiceId = $"{Guid.NewGuid():n}",
                Connection = { ConnectionString = redis, Needed = StoreDurability.None }, QueueLength = queueLength,
            },
            Keys = new EnvelopeKeys([.. Enumerable.Range(1, EnvelopeKeys.MinBytes).Select(i => (byte)i)]), Hub = _ => { },
            MaxGrainsKeptRecent = kept,
        };
        var services = new ServiceCollection().AddMetrics().AddLogging().AddSingleton(Options.Create(options))
            .AddSingleton<TimeProvider>(Time).AddSingleton<SiloStop>().AddSingleton<ReplicationRuntime>()
            .AddSingleton(Stub<ISiteIdentity>.Of((_, _) => SiteId.Parse("a")))
            .AddSingleton(Stub<ILocalSiloDetails>.Of(
                (method, _) => method.Name == "get_SiloAddress" ? SiloAddress.New(IPAddress.Loopback, 1, 1) : "a-1"))
            .AddSingleton(Stub<ISiteLink>.Of(
                (method, _) => method.Name == "get_IsEnabled" ? false : throw new NotSupportedException(method.Name)))
            .AddSingleton(Unused<IClusterMembershipService>()).AddSingleton(Unused<IClusterManifestProvider>())
            .AddSingleton(Unused<IGrainFactory>()).AddSingleton<GrainPropertiesResolver>()
            .AddSingleton(new GrainTypeResolver([], null!)).AddSingleton(new GrainClassMap(null!, null!));
        ReplicatedStateHostingExtensions.AddParts(services);
        // Its constructor needs Orleans' internal services, and there is no other silo to call.
        services.AddSingleton((RelayServiceClient)RuntimeHelpers.GetUninitializedObject(typeof(RelayServiceClient)));
        _services = services.BuildServiceProvider();
        _shared = _services.GetRequiredService<FacetDependencies>();
        MaxMemoryAge = options.MaxMemoryAge;

        static T Unused<T>() where T : class => Stub<T>.Of((method, _) => throw new NotSupportedException(method.Name));
    }

    public FakeTimeProvider Time { get; } = new(DateTimeOffset.UnixEpoch.AddDays(20_000));

    public TimeSpan MaxMemoryAge { get; }

    /// <summary>Cache checks by outcome, as exported in the metric.</summary>
    public IReadOnlyDictionary<string, long> Comparisons =>
        Measured.Read(_services, "activeactive.replication.memory.comparisons");

    public static async Task<LoneSilo> StartAsync(string redis, int kept = 10_000, int queueLength = 4_096)
    {
        var silo = new LoneSilo(redis, kept, queueLength);
        ILifecycleObserver? connecting = null;
        silo._services.GetRequiredService<ReplicationRuntime>().Participate(Stub<ISiloLifecycle>.Of((_, arguments) =>
        {
            if (arguments is [_, ServiceLifecycleStage.RuntimeStorageServices, ILifecycleObserver observer]) connecting = observer;
            return null;
        }));
        await connecting!.OnStart(TestContext.Current.CancellationToken);
        return silo;
    }

    /// <summary>States whose cache is checked in the background.</summary>
    public int Kept => _shared.Keeper.Count;

    /// <summary>Compares them once, those that need it.</summary>
    public Task KeepAsync() => _shared.Keeper.TurnAsync();

    /// <summary>Creates an activation of a grain, even if one exists.</summary>
    public async Task<Activation> ActivateAsync(string key, params string[] states)
    {
        var activation = new Activation(this, GrainId.Create("words", key), states is [] ? ["words"] : states);
        await activation.StartAsync();
        return activation;
    }

    public ValueTask DisposeAsync() => _services.DisposeAsync();

    /// <summary>One activation.</summary>
    internal sealed class Activation
    {
        private readonly TaskScheduler _turns = new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler;
        private readonly RememberedStateFilter _filter;
        private readonly IGrainContext _context;
        private readonly ReplicatedStateFacet<Words>[] _states;

        public Activation(LoneSilo silo, GrainId grain, string[] states)
        {
            _filter = new RememberedStateFilter(silo._shared.Remembered, silo._services.GetRequiredService<BothSitesWarnings>());
            var scheduler = Stub<IWorkItemScheduler>.Of((method, arguments) => arguments is [Action<object?> action, { } state]
                ? Task.Factory.StartNew(action, state, CancellationToken.None, TaskCreationOptions.None, _turns)
                : throw new NotSupportedException(method.Name));
            _context = Stub<IGrainContext>.Of((method, _) => method.Name switch
            {
                "get_GrainId" => grain,
                "get_Scheduler" => scheduler,
                "get_GrainInstance" => null,
                var other => throw new NotSupportedException(other),
            });
            _states = [.. states.Select(name => new ReplicatedStateFacet<Words>(
                _context, silo._shared, name, 1, ConflictRules.Default, NullLogger<ReplicatedStateFacet<Words>>.Instance))];
        }

        /// <summary>Key of the first state in the store.</summary>
        public string Key => _states[0].Key;

        public Task StartAsync() => InTurn(async () =>
        {
            var stages = new List<(int Stage, ILifecycleObserver Observer)>();
            var lifecycle = Stub<IGrainLifecycle>.Of((_, arguments) =>
            {
                stages.Add(((int)arguments[1]!, (ILifecycleObserver)arguments[2]!));
                return null;
            });
            foreach (var state in _states) state.Participate(lifecycle);
            foreach (var (_, observer) in stages.OrderBy(s => s.Stage)) await observer.OnStart(TestContext.Current.CancellationToken);
            return true;
        });

        /// <summary>A call that reads a state.</summary>
        public Task<IReadOnlyList<string>> ReadAsync(int state = 0) =>
            CallAsync(Stub<IRequest>.Of((_, _) => new object()), () => Task.FromResult(_states[state].Value.Items));

        /// <summary>A timer's tick that reads.</summary>
        public Task<IReadOnlyList<string>> TickAsync() =>
            CallAsync(Stub<IInvokable>.Of((_, _) => new object()), () => Task.FromResult(_states[0].Value.Items));

        /// <summary>A call to an extension of the grain, which reads.</summary>
        public Task<IReadOnlyList<string>> ReachAsync() =>
            CallAsync(Stub<IRequest>.Of((_, _) => Stub<IGrainExtension>.Of((method, _) => throw new NotSupportedException(method.Name))),
                () => Task.FromResult(_states[0].Value.Items));

        /// <summary>A call that changes a state.</summary>
        public Task<bool> ApplyAsync(Func<Words, MutationContext, Words> mutation, int state = 0) =>
            CallAsync(Stub<IRequest>.Of((_, _) => new object()), () => _states[state].ApplyAsync(mutation));

        /// <summary>Waits for a background cache check.</summary>
        public async Task ComparedAsync()
        {
            var began = TimeProvider.System.GetTimestamp();
            while (!await InTurn(() => Task.FromResult(_states[0].Memory.IsRecent)))
                Assert.True(TimeProvider.System.GetElapsedTime(began) < LastResort.Limit,
                    "what is remembered was never compared with the store.");
        }

        /// <summary>Waits until earlier calls have run up to their first await.</summary>
        public Task TurnAsync() => InTurn(() => Task.FromResult(true));

        private Task<T> CallAsync<T>(IInvokable request, Func<Task<T>> turn) => InTurn(async () =>
        {
            Task<T>? answer = null;
            await _filter.Invoke(Stub<IIncomingGrainCallContext>.Of((method, _) => method.Name switch
            {
                "get_TargetContext" => _context,
                "get_Request" => request,
                "Invoke" => answer = turn(),
                var other => throw new NotSupportedException(other),
            }));
            return await answer!;
        });

        private Task<T> InTurn<T>(Func<Task<T>> turn) =>
            Task.Factory.StartNew(turn, CancellationToken.None, TaskCreationOptions.None, _turns).Unwrap();
    }
}
