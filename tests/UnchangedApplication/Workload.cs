namespace ActiveActive.Benchmarks.Application;

/// <summary>One kind of request, made over and over.</summary>
/// <param name="Name">On the command line.</param>
/// <param name="Title">In the report.</param>
/// <param name="Callers">Requests in flight, in all silos together.</param>
/// <param name="Keys">How many keys they go round; null for a new one each time.</param>
/// <param name="PerSlice">Ends a slice early, so that a faster system does not pile up far more grains or events than a slower one.</param>
internal sealed record Workload(string Name, string Title, int Callers, int? Keys, int PerSlice = int.MaxValue)
{
    public static readonly Workload Read = new("read", "a request that reads 8 related grains", Callers: 32, Keys: 128);
    public static readonly Workload Write = new("write", "a request that writes them", Callers: 32, Keys: 128);
    public static readonly Workload New = new("new", "a new grain's first write", Callers: 64, Keys: null, PerSlice: 4_000);
    public static readonly Workload Reminder = new("reminder", "registering a reminder", Callers: 64, Keys: null, PerSlice: 4_000);
    public static readonly Workload Event = new("event", "a stream event", Callers: 64, Keys: 64, PerSlice: 20_000);
    public static readonly Workload CacheRead = new("cache-read", "reading a session of 1 KiB from the cache", Callers: 64, Keys: 4096);
    public static readonly Workload CacheWrite = new("cache-write", "writing one", Callers: 64, Keys: 4096);

    public static readonly Workload[] All = [Read, Write, New, Reminder, Event, CacheRead, CacheWrite];

    public bool IsOfCache => this == CacheRead || this == CacheWrite;
}

/// <summary>What a silo is to do before it answers.</summary>
/// <param name="Workload">One to run.</param>
/// <param name="Time">For how long, at most.</param>
/// <param name="Silos">How many share it.</param>
/// <param name="Collects">Whether to measure the heap.</param>
internal sealed record SiloOrder(Workload? Workload = null, TimeSpan Time = default, int Silos = 1, bool Collects = false);

/// <summary>A silo's counts.</summary>
/// <param name="Requests">Made for the order.</param>
/// <param name="Hops">How often those went to another silo.</param>
/// <param name="Heard">Events since it started.</param>
/// <param name="Heap">Live bytes, if they were measured.</param>
/// <param name="WholeGroups">Those that it serves with both stores in sync.</param>
/// <param name="Changes">Rises when a group changes hands or loses a store.</param>
internal sealed record SiloAnswer(long Requests, long Hops, long Heard, long Heap, int WholeGroups, long Changes);
