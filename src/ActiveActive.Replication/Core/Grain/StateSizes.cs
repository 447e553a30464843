namespace ActiveActive.Protocol.Replication;

/// <summary>What limits a state's size besides <see cref="ReplicaLimits.MaxStateBytes"/>.</summary>
internal sealed record StateSizes
{
    public static StateSizes Any { get; } = new();

    /// <summary>What local writes may grow a state to.</summary>
    public SizeLimit Grown { get; init; } = SizeLimit.None;

    /// <summary>What merges may grow a state to.</summary>
    public SizeLimit Merged { get; init; } = SizeLimit.None;

    /// <summary>The largest state that reaches the other sites whole.</summary>
    public SizeLimit Carried { get; init; } = SizeLimit.None;

    /// <summary>The largest delta that is shipped without its state.</summary>
    public int HubBytes { get; init; } = int.MaxValue;
}

/// <summary>A limit on encoded bytes.</summary>
/// <param name="Bytes">The most that is allowed.</param>
/// <param name="Remedy">What lifts it, with the name of the setting.</param>
internal readonly record struct SizeLimit(int Bytes, string Remedy)
{
    public static SizeLimit None => Configured(int.MaxValue);

    public static SizeLimit Configured(int bytes) => new(bytes, "raise Replication:MaxStateBytes in every site");

    public SizeLimit Min(SizeLimit other) => other.Bytes < Bytes ? other : this;
}
