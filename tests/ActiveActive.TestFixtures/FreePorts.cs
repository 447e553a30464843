using ActiveActive.Silo.InMemory;

namespace ActiveActive.Tests;

/// <summary>TCP ports for servers that bind them later. They are reserved until this process ends.</summary>
internal static class FreePorts
{
    private static readonly ReservedPorts Reserved = new();

    /// <summary>Takes one.</summary>
    public static int Take() => Reserved.Take();

    /// <summary>Takes several.</summary>
    public static int[] Take(int count) => [.. Enumerable.Range(0, count).Select(_ => Take())];
}
