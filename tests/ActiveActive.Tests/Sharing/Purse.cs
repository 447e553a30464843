namespace ActiveActive.Tests.Sharing;

/// <summary>The captured <c>storage-json</c> names this class with its namespace and assembly, so it stays here.</summary>
[GenerateSerializer, Alias("test.sharing.Purse")]
public sealed class Purse
{
    [Id(0)]
    public int Coins { get; set; } = 10;
}
