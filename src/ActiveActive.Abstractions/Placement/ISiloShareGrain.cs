using Orleans.Concurrency;

namespace ActiveActive;

/// <summary>Tells a client which grains are placed in the silo that it has called. Any key.</summary>
[Alias("aa.ISiloShareGrain")]
internal interface ISiloShareGrain : IGrainWithIntegerKey
{
    [ReadOnly, Alias("Get")]
    Task<SiloShare> GetAsync();
}

/// <summary>Which grains are placed in one silo. A hint: a call that reaches another silo is forwarded.</summary>
/// <param name="Partitions">For each partition of replicated state, whether the silo ships it.</param>
/// <param name="Groups">For each group of strong state, whether the silo holds it.</param>
[GenerateSerializer, Immutable, Alias("aa.SiloShare")]
internal sealed record SiloShare([property: Id(0)] bool[] Partitions, [property: Id(1)] bool[] Groups);
