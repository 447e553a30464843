namespace ActiveActive;

/// <summary>The diagnostics of APIs that are public, but may still change.</summary>
internal static class Experiments
{
    /// <summary>What only providers of stores, hubs and arbiters use (<c>docs/reference/providers.md</c>).</summary>
    public const string Providers = "AA1001";
}
