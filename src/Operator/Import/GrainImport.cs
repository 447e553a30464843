using System.Collections.Concurrent;
using System.Text.Json;
using ActiveActive.Client.Admin;

namespace ActiveActive.Operator.Import;

/// <summary>The import of many grains.</summary>
/// <param name="sites">A silo of each site.</param>
/// <param name="grain">Type of the grains.</param>
/// <param name="portions">Their keys.</param>
internal sealed class GrainImport(IReadOnlyList<AdminClient> sites, string grain, IReadOnlyList<string[]> portions)
{
    private int _next = -1;
    private int _taken;
    private int _empty;

    /// <summary>Grains that have a state now.</summary>
    public int Taken => _taken;

    /// <summary>Grains that had none.</summary>
    public int Empty => _empty;

    /// <summary>Keys with the reason.</summary>
    public ConcurrentQueue<FailedGrain> Failed { get; } = [];

    /// <summary>Grains processed.</summary>
    public int Done => Taken + Empty + Failed.Count;

    /// <summary>Imports them, in all sites at once.</summary>
    public Task RunAsync(CancellationToken stop) => Task.WhenAll(sites.Select(async site =>
    {
        while (Interlocked.Increment(ref _next) is var next && next < portions.Count) await ImportAsync(site, portions[next], stop).ConfigureAwait(false);
    }));

    private async Task ImportAsync(AdminClient site, string[] keys, CancellationToken stop)
    {
        try
        {
            var result = await site.SendJsonAsync(
                HttpMethod.Post, $"import/{Uri.EscapeDataString(grain)}", JsonSerializer.Serialize(keys), stop).ConfigureAwait(false);
            Interlocked.Add(ref _taken, result.GetProperty("taken").GetInt32());
            Interlocked.Add(ref _empty, result.GetProperty("empty").GetInt32());
            foreach (var failed in result.GetProperty("failed").EnumerateArray())
                Failed.Enqueue(new(failed.GetProperty("key").GetString()!, failed.GetProperty("reason").GetString()!));
        }
        catch (AdminException error) when (error.Slug != ErrorSlugs.InvalidRequest)
        {
            // If a silo dies, only its response is lost.
            foreach (var key in keys) Failed.Enqueue(new(key, error.Message));
        }
    }
}

/// <summary>A grain that failed to import its state.</summary>
/// <param name="Key">Its key.</param>
/// <param name="Reason">Why.</param>
internal sealed record FailedGrain(string Key, string Reason);
