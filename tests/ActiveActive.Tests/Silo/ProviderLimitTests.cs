using ActiveActive.Arbitration;
using ActiveActive.Silo.Export;
using Orleans.Storage;

namespace ActiveActive.Tests.Silo;

/// <summary>What is known of other people's servers and providers.</summary>
public sealed class ProviderLimitTests
{
    [Theory]
    [InlineData("3.3.27", "3.4.42")]
    [InlineData("3.4.23", "3.4.42")]
    [InlineData("3.5.27", "3.5.28")]
    [InlineData("3.6.0-rc.1", "3.6.9")]
    [InlineData("3.4.42", "")]
    [InlineData("3.5.36", "")]
    [InlineData("3.7.0", "")]
    [InlineData("unknown", "")]
    public void Etcd_OfARelease_NeedsAnUpdateIfItsReadsCanBeStale(string version, string update) =>
        Assert.Equal(update, $"{EtcdVersions.UpdateOf(version)}");

    /// <summary>O11. Orleans' own classes, so that a new name is noticed.</summary>
    [Fact]
    public void Providers_OfOrleans_AreKnownWithTheirLimits()
    {
        var (table, sql) = (Blank<AzureTableGrainStorage>(), Blank<AdoNetGrainStorage>());

        Assert.Equal((960 << 10, null), (ProviderLimits.BytesOf(table), ProviderLimits.BytesOf(sql)));
        Assert.Null(ProviderLimits.RefuseKey(sql, GrainId.Create("cart", new('k', 512))));
        Assert.NotNull(ProviderLimits.RefuseKey(sql, GrainId.Create("cart", new('k', 513))));
    }

    [Theory, InlineData(150, 145, false), InlineData(151, 1, true), InlineData(1, 146, true)]
    public void Reminder_ForOrleansSqlTable_IsRefusedBeyondItsColumns(int name, int key, bool isRefused) => Assert.Equal(
        isRefused,
        ProviderLimits.RefuseReminder("AdoNetReminderTable", GrainId.Create("cart", new('k', key)), new('n', name)) is not null);

    private static T Blank<T>() => (T)System.Runtime.CompilerServices.RuntimeHelpers.GetUninitializedObject(typeof(T));
}
