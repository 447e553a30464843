namespace ActiveActive.EventHubs;

/// <summary>One partition of one hub incarnation: the scope of an offset.</summary>
/// <param name="Hub">The hub.</param>
/// <param name="Partition">Number of the partition, from 0.</param>
[GenerateSerializer, Immutable, Alias("aa.HubPartition")]
public readonly record struct HubPartition([property: Id(0)] HubIdentity Hub, [property: Id(1)] int Partition)
{
    /// <inheritdoc/>
    public override string ToString() => $"{Hub}/{Partition}";
}

/// <summary>
/// Identifies one incarnation of a hub: a deleted and recreated hub has a new identity, so old offsets are never used on it. Built from
/// cluster id, topic name and topic creation id if the broker reports them, otherwise from address and name.
/// </summary>
[GenerateSerializer, Immutable, Alias("aa.HubIdentity")]
public readonly record struct HubIdentity
{
    [Id(0)]
    private readonly string? _value;

    /// <summary>Wraps a stored identity.</summary>
    /// <exception cref="ArgumentException">The text is empty.</exception>
    public HubIdentity(string value)
    {
        ArgumentException.ThrowIfNullOrEmpty(value);
        _value = value;
    }

    /// <summary>The identity as text, for storing it; empty for the default value, which names no hub.</summary>
    public string Value => _value ?? string.Empty;

    /// <inheritdoc/>
    public override string ToString() => Value;
}
