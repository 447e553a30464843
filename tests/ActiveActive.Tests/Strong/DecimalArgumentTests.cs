using ActiveActive.Tests.Merging;

namespace ActiveActive.Tests.Strong;

/// <summary>S5.</summary>
public sealed class DecimalArgumentTests
{
    private static readonly OperationId Id = OperationId.Parse("1");

    [Fact]
    public void Retry_WithOtherTrailingZeros_IsTheSameOperation()
    {
        Assert.True(AreSame([5m], [5.00m]));
        Assert.True(AreSame(["ann", -0.50m, 100m], ["ann", -0.5m, 100.0000m]));
        Assert.True(AreSame([new Line("tea 2", 2.5m, 3)], [new Line("tea 2", 2.500m, 3)]));
    }

    [Fact]
    public void Retry_WithAnotherAmountOrText_IsAnother()
    {
        Assert.False(AreSame([5m], [50m]));
        Assert.False(AreSame(["5", 1m], ["5.0", 1m]));
        Assert.False(AreSame([new Line("5", 5m, 1)], [new Line("5.0", 5m, 1)]));
    }

    [Fact]
    public void Digest_OfADecimal_IsThatOfItsTextAsInEveryRelease() =>
        Assert.Equal(Operation.Of(Id, "pay", "5.00").Digest, Operation.Of(Id, "pay", 5.00m).Digest);

    private static bool AreSame(object[] one, object[] other)
    {
        var (first, second) = (Operation.Of(Id, "pay", one), Operation.Of(Id, "pay", other));
        Assert.Equal(first.Matches(second.Digest), second.Matches(first.Digest));
        return first.Matches(second.Digest);
    }

    private sealed record Line(string Name, decimal Price, int Count);
}
