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

    /// <summary>O12.</summary>
    [Fact]
    public async Task RollCall_WhileAMemberIsDead_NamesThatOne()
    {
        var arbiter = (EtcdArbiter)_cluster.Connect();
        await AwayAsync([]);

        await _cluster.KillAsync(2);
        await AwayAsync([2]);
        await _cluster.MakeWholeAsync();

        await AwayAsync([]);

        Task AwayAsync(int[] members) => Until.AnswerAsync(
            $"only the members [{string.Join(", ", members)}] to be away", () => arbiter.AskMembersAsync(TimeSpan.FromSeconds(5)),
            all => all.Index().Where(member => member.Item.Trouble is not null).Select(member => member.Index).SequenceEqual(members));
    }
}
