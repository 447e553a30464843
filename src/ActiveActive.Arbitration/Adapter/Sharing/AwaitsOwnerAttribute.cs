namespace ActiveActive.Arbitration;

/// <summary>Marks a grain class of ours that applications call. Its calls wait for its next owner, as those of shared grains do.</summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class AwaitsOwnerAttribute : Attribute;
