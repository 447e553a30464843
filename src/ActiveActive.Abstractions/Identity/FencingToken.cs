using System.Globalization;

namespace ActiveActive;

/// <summary>
/// Proof of ownership at one moment: later owners have a higher epoch, and each epoch has one nonce. Pass it to external systems so they
/// can reject requests from a stale owner.
/// </summary>
/// <param name="Epoch">Number of the owner's term; 0 means "never owned". Monotonic; below 2^53 so scripts can compare it.</param>
/// <param name="Nonce">Random id of the owner within the epoch.</param>
/// <remarks>Compare <see cref="Epoch"/> first. Equal epochs with different nonces are two competing owners: keep the one seen first.
/// Comparing epochs alone lets both write.</remarks>
[GenerateSerializer, Immutable, Alias("aa.FencingToken")]
public readonly record struct FencingToken([property: Id(0)] long Epoch, [property: Id(1)] string Nonce)
{
    /// <summary>Highest legal epoch.</summary>
    public const long MaxEpoch = (1L << 53) - 1;

    /// <inheritdoc/>
    public override string ToString() => $"{Epoch}/{Nonce}";
}

/// <summary>
/// One shard of the strong grains: the unit of ownership. Numbered from 0; the number of groups is fixed per installation.
/// </summary>
[GenerateSerializer, Immutable, Alias("aa.GroupId")]
public readonly record struct GroupId([property: Id(0)] int Value)
{
    /// <inheritdoc/>
    public override string ToString() => Value.ToString(CultureInfo.InvariantCulture);
}
