using ActiveActive;
using Orleans.Concurrency;

// Released under this name; clients and silos of several versions rely on it.
namespace Shop.Contracts;

/// <summary>A register in an ordinary, single-site Orleans grain: the baseline for the other registers.</summary>
[Alias("test.IPlainRegisterGrain")]
public interface IPlainRegisterGrain : IGrainWithStringKey
{
    /// <summary>The register.</summary>
    [ReadOnly, Alias("Get")]
    Task<PlainRegister> Get(CancellationToken cancellationToken = default);

    /// <summary>Writes.</summary>
    [Alias("Set")]
    Task<PlainRegister> Set(long value, CancellationToken cancellationToken = default);
}

/// <summary>A register of one site as callers see it.</summary>
/// <param name="Value">Its value; null when it was never written there.</param>
/// <param name="Version">Grows by one with every write.</param>
[GenerateSerializer, Immutable, Alias("test.PlainRegister")]
public sealed record PlainRegister([property: Id(0)] long? Value, [property: Id(1)] long Version);
