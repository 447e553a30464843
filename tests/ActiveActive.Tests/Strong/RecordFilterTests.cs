using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Tests.Strong;

/// <summary>S5: a filter that rules out a stored id would let its retry take effect again.</summary>
public sealed class RecordFilterTests
{
    [Fact]
    public void MayContain_WithinItsBudget_KnowsAllAndRulesOutNearlyAllOthers()
    {
        var filter = Filled(1 << 20, keys: 100_000);

        Assert.All(Enumerable.Range(0, 100_000), i => Assert.True(filter.MayContain(Key(i), -1)));
        Assert.InRange(Enumerable.Range(100_000, 10_000).Count(i => filter.MayContain(Key(i), -1)), 0, 200);
    }

    [Fact]
    public void MayContain_BeyondItsBudget_RulesNothingOutUntilTheDroppedHaveExpired()
    {
        var filter = Filled(16 << 10, keys: 50_000);

        Assert.InRange(filter.Bytes, 1, 16 << 10);
        Assert.All(Enumerable.Range(0, 50_000), i => Assert.True(filter.MayContain(Key(i), i - 1)));
        Assert.InRange(Enumerable.Range(50_000, 1_000).Count(i => filter.MayContain(Key(i), 45_000)), 0, 20);
    }

    [Fact]
    public void Expire_ClockGoesBackAfterwards_StillRulesNoStoredKeyOut()
    {
        var filter = Filled(1 << 20, keys: 2_000);

        filter.Expire(2_000);

        Assert.Equal(0, filter.Bytes);
        Assert.True(filter.MayContain(Key(1_500), 1_000));
    }

    private static UInt128 Key(int number) => StoredRecord.KeyOf("cell", OperationId.Parse($"op-{number}"));

    /// <summary>Each key has its number as its time.</summary>
    private static RecordFilter Filled(int bytes, int keys)
    {
        var filter = new RecordFilter(bytes);
        for (var i = 0; i < keys; i++) filter.Add(Key(i), i);
        return filter;
    }
}
