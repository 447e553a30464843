using Orleans;
using Orleans.Concurrency;

namespace ActiveActive;

/// <summary>The time up to which the other sites have applied this site's writes. Key 0.</summary>
[Alias("aa.ISettledGrain")]
public interface ISettledGrain : IGrainWithIntegerKey
{
    /// <summary>
    /// Every write the site acknowledged up to this time is applied at all others. Null if unknown: something is in flight, or a site does
    /// not answer. A site without replicated state returns the minimum time and no age.
    /// </summary>
    [ReadOnly, Alias("Get")]
    Task<SettledTime?> GetAsync();
}

/// <summary>The time up to which all sites have a site's writes.</summary>
/// <param name="Until">By the clocks of the site's silos.</param>
/// <param name="Age">How long before the request that was; for callers with a different clock.</param>
[GenerateSerializer, Immutable, Alias("aa.SettledTime")]
public readonly record struct SettledTime([property: Id(0)] DateTimeOffset Until, [property: Id(1)] TimeSpan Age);

/// <summary>Per-call settings for grains with replicated state.</summary>
public static class ReplicatedCalls
{
    /// <summary>
    /// Request context key: the maximum age of a grain's cached copy of its stored state, as a <see cref="TimeSpan"/>. Tightens the
    /// silo-wide limit for this call.
    /// </summary>
    public const string MaxMemoryAge = "aa.replicated.max-memory-age";
}
