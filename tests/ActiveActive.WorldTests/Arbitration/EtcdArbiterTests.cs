using ActiveActive.Arbitration;

namespace ActiveActive.WorldTests.Arbitration;

public sealed class EtcdArbiterTests : ArbiterClusterTests, IClassFixture<EtcdCluster>
{
    private readonly EtcdCluster _cluster;

    public EtcdArbiterTests(EtcdCluster cluster) : base(cluster) => _cluster = cluster;

    [Fact]
    public async Task Versions_OfAllMembers_AreRead()
    {
        var versions = await ((EtcdArbiter)_cluster.Connect()).ReadVersionsAsync(TestContext.Current.CancellationToken);

        Assert.Equal(3, versions.Length);
        Assert.All(versions, version => Assert.Matches(@"^3\.\d+\.\d+", version));
    }
}
