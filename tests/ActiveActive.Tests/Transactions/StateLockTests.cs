using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Tests.Transactions;

/// <summary>S11: who gets a lock, and when it is lost. Attempts are numbered by age: 1 is the oldest.</summary>
public sealed class StateLockTests
{
    private readonly StateLock _lock = new(new(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(10)));

    [Fact]
    public void Readers_Share_AndDoNotPassAnOlderWriter()
    {
        Assert.Equal("1 granted", Ask(1, LockMode.Shared, 0));
        Assert.Equal("2 granted", Ask(2, LockMode.Shared, 0));
        Assert.Equal("", Ask(3, LockMode.Exclusive, 0));
        Assert.Equal("", Ask(4, LockMode.Shared, 0));
        Assert.Equal("2 granted", Ask(2, LockMode.Shared, 0));
        Release(1, 2);
        Assert.Equal("3 granted", At(1));
    }

    [Fact]
    public void Older_AfterItsPatience_TakesTheLock()
    {
        Ask(2, LockMode.Exclusive, 0);
        Assert.Equal(("", "", "1 granted"), (Ask(1, LockMode.Exclusive, 10), At(109), At(110)));
        Release(1);
        // With a new lock it would go on without its own changes.
        Assert.Equal("2 refused", Ask(2, LockMode.Exclusive, 120));
    }

    [Fact]
    public void Callers_ThatDiedWhileTheyWaited_DoNotEachCostALease()
    {
        for (var dead = 1; dead <= 3; dead++) Ask(dead, LockMode.Exclusive, 0);
        Ask(4, LockMode.Exclusive, 10);

        Assert.Equal(("2 granted", "", "3 granted", "4 granted"), (At(5_000), At(5_099), At(5_100), At(5_200)));
    }

    [Fact]
    public void Younger_WaitsUntilTheHolderCountsAsAbandoned()
    {
        Ask(1, LockMode.Exclusive, 0);
        Assert.Equal(("", "", "2 granted"), (Ask(2, LockMode.Shared, 10), At(4_999), At(5_000)));
    }

    [Fact]
    public void Pinned_IsNeverTaken_AndWhoWaitsIsRefusedInTheEnd()
    {
        Ask(2, LockMode.Pinned, 0);
        Assert.Equal(("", "", "1 refused"), (Ask(1, LockMode.Exclusive, 0), At(9_999), At(10_000)));
        Assert.NotNull(_lock.Find(Id(2)));
    }

    [Theory, InlineData(1, 2), InlineData(2, 1)]
    public void TwoReaders_ThatBothWantToWrite_EndItAtOnce(int first, int second)
    {
        Ask(1, LockMode.Shared, 0);
        Ask(2, LockMode.Shared, 0);
        Assert.Equal(("", "1 granted, 2 refused"), (Ask(first, LockMode.Exclusive, 0), Ask(second, LockMode.Exclusive, 0)));
    }

    private static Guid Id(int age) => new(age, 0, 0, new byte[8]);

    private static MonotonicTime Time(int milliseconds) => new(TimeSpan.FromMilliseconds(milliseconds));

    private string Ask(int age, LockMode mode, int milliseconds)
    {
        _lock.Enqueue(new(Id(age), age, mode, Time(milliseconds)));
        return At(milliseconds);
    }

    private string At(int milliseconds) => string.Join(
        ", ", _lock.Advance(Time(milliseconds))
            .Select(answer => $"{answer.Request.Priority} {(answer.Holder is null ? "refused" : "granted")}"));

    private void Release(params int[] ages) => Array.ForEach(ages, age => _lock.Release(_lock.Find(Id(age))!));
}
