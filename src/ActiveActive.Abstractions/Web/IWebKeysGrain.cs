using Orleans;
using Orleans.Concurrency;

namespace ActiveActive;

/// <summary>The key ring of ASP.NET's data protection, sealed, in strong state (T7). Its key is the ring's name.</summary>
[Alias("aa.IWebKeysGrain")]
internal interface IWebKeysGrain : IGrainWithStringKey
{
    [Alias("Read"), ReadOnly]
    Task<SealedRing> ReadAsync();

    /// <param name="ring">The new bytes, with the ETag that was read.</param>
    /// <returns>False if it has changed since.</returns>
    [Alias("TryReplace")]
    Task<bool> TryReplaceAsync(SealedRing ring);
}

/// <summary>A key ring as it is stored.</summary>
/// <param name="Bytes">Empty if there is none.</param>
/// <param name="ETag">Null if there is none.</param>
[GenerateSerializer, Immutable, Alias("aa.SealedRing")]
internal sealed record SealedRing([property: Id(0)] byte[] Bytes, [property: Id(1)] string? ETag);
