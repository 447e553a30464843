namespace ActiveActive.Tests.Time;

public sealed class BackoffTests
{
    [Theory]
    [InlineData(-1, 0)]
    [InlineData(0, 0)]
    [InlineData(1, 50)]
    [InlineData(2, 100)]
    [InlineData(5, 800)]
    [InlineData(6, 1_000)]
    [InlineData(int.MaxValue, 1_000)]
    public void After_FailuresInARow_DoublesUpToTheLimit(int failures, int milliseconds) =>
        Assert.Equal(TimeSpan.FromMilliseconds(milliseconds), Backoff.FromMilliseconds(50, 1_000).After(failures));

    [Fact]
    public void After_TheLongestLimit_DoesNotOverflow() =>
        Assert.Equal(TimeSpan.MaxValue, new Backoff(TimeSpan.FromDays(1), TimeSpan.MaxValue).After(int.MaxValue));

    [Fact]
    public void After_AFirstDelayOfZero_StaysZero() =>
        Assert.Equal(TimeSpan.Zero, Backoff.FromMilliseconds(0, 1_000).After(int.MaxValue));
}
