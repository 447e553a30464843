using System.Diagnostics;
using ActiveActive.Benchmarks.Method;

namespace ActiveActive.Benchmarks.Peer;

/// <summary>Replicated counters behind HTTP, of any system: written in one site, and read in the other.</summary>
/// <param name="name">Also part of the keys.</param>
/// <param name="http">Makes the calls.</param>
/// <param name="sites">The two sites' addresses.</param>
/// <param name="processes">All that the system consists of.</param>
internal sealed class Counters(string name, HttpClient http, IReadOnlyList<Uri> sites, IReadOnlyList<Process> processes)
{
    public const string Route = Folder + "{key}";

    private const string Folder = "/test/replicated/counter/";
    private const int Keys = 2_000;

    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);
    private static readonly byte[] One = """{"delta":1}"""u8.ToArray();

    private readonly long[] _sums = new long[Keys + 1];
    private long _writes;

    public string Name => name;

    /// <summary>Go through the keys in turn.</summary>
    public Variant Writes => new(name, () => AddAsync((int)(Interlocked.Increment(ref _writes) % Keys))) { Processes = processes };

    /// <summary>The time from the acknowledgement of one more write until the other site shows it.</summary>
    public async Task<TimeSpan> LagAsync()
    {
        await AddAsync(Keys);
        var acknowledged = Stopwatch.GetTimestamp();
        await ArrivedAsync(Keys);
        return Stopwatch.GetElapsedTime(acknowledged);
    }

    /// <summary>Fails unless the other site comes to have every write, once.</summary>
    public Task VerifyAsync() => Parallel.ForAsync(0, Keys, async (key, _) => await ArrivedAsync(key));

    private Uri AddressOf(int site, int key) => new(sites[site], $"{Folder}{name}{key}");

    private async Task AddAsync(int key)
    {
        using var content = new ByteArrayContent(One) { Headers = { ContentType = new("application/json") } };
        using var answer = await http.PostAsync(AddressOf(0, key), content);
        answer.EnsureSuccessStatusCode();
        Interlocked.Increment(ref _sums[key]);
    }

    private async Task ArrivedAsync(int key)
    {
        for (var began = Stopwatch.GetTimestamp(); ; await Task.Delay(LookEvery))
        {
            var found = (await http.GetFromJsonAsync<CounterValue>(AddressOf(1, key)))!.Value;
            if (found == _sums[key]) return;
            if (Stopwatch.GetElapsedTime(began) > Patience)
                throw new InvalidOperationException($"{AddressOf(1, key)} is {found}, but {_sums[key]} writes were acknowledged");
        }
    }
}

internal sealed record CounterDelta(long Delta);

internal sealed record CounterValue(long Value);
