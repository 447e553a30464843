using Orleans;
using Orleans.Concurrency;

namespace ActiveActive;

/// <summary>Reports whether the site's store accepts writes, as probed by the called silo. Any key.</summary>
[Alias("aa.IStoreStandingGrain")]
internal interface IStoreStandingGrain : IGrainWithIntegerKey
{
    /// <summary>Answers from memory, without waiting for the store.</summary>
    [ReadOnly, Alias("Get")]
    Task<StoreStanding> GetAsync();
}

/// <summary>Whether a site's store takes writes.</summary>
/// <param name="Trouble">The problem, phrased to complete a sentence whose subject is the store; null while it accepts writes.</param>
/// <param name="Remedy">What to do; null while it accepts writes.</param>
/// <param name="Lasting">How long this has lasted.</param>
/// <param name="IsReturning">Whether it accepts writes again but has failed too often to be trusted yet.</param>
[GenerateSerializer, Immutable, Alias("aa.StoreStanding")]
internal sealed record StoreStanding(
    [property: Id(0)] string? Trouble, [property: Id(1)] string? Remedy, [property: Id(2)] TimeSpan Lasting,
    [property: Id(3)] bool IsReturning);
