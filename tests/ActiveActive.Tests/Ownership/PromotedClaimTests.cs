using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using static ActiveActive.Tests.Ownership.OwnershipBench;

namespace ActiveActive.Tests.Ownership;

/// <summary>
/// S24: site a is far, and is promoted a second time while its silo still asks the far arbiter. Site b's store must not be refilled.
/// </summary>
public sealed class PromotedClaimTests
{
    private readonly OwnershipBench _silo = new(Self, NewArbiterWithOwnStoreOnly(1))
    {
        Ownership = new(Self, [A, B], new()) { FarSite = A },
    };

    [Fact]
    public void Group_IsOpenedBeforeTheCityIsFenced_IsClaimedOnlyAfterwards()
    {
        Put(OwnershipKeys.Authority, new Authority(5, AuthorityState.Promoting).Encode());
        _silo.Run(TimeSpan.FromSeconds(20));
        Assert.Null(_silo.Record.Holder);

        Put(OwnershipKeys.Authority, new Authority(6, AuthorityState.Far) { Fenced = [B] }.Encode());
        _silo.Run(TimeSpan.FromSeconds(20));

        Assert.True(_silo.Serves);
        Assert.Equal([A], _silo.Record.InSync.Select(member => member.Site));
    }

    [Fact]
    public void Race_ConflictShowsTheOpenedGroupBeforeAListingShowsTheFence_TheClaimWaitsForThatListing()
    {
        Put(OwnershipKeys.Authority, new Authority(2, AuthorityState.Far).Encode());
        _silo.Step(TimeSpan.FromMilliseconds(100));
        _silo.Answer(_silo.TakeRead(), _silo.Arbiter.List(OwnershipKeys.Root));
        ApplyNextCommit();
        Put(OwnershipKeys.Group(Group), OwnershipRecords.Encode(_silo.Record with { Epoch = new(1_000_000) }));
        Put(OwnershipKeys.Authority, new Authority(5, AuthorityState.Far) { Fenced = [B] }.Encode());

        _silo.Step(_silo.Timings.ResendEvery);
        Assert.Equal(ArbiterCommitStatus.Conflict, ApplyNextCommit());
        Assert.Equal(ArbiterCommitStatus.Committed, ApplyNextCommit());
        Assert.Null(_silo.Record.Holder);

        _silo.Run(TimeSpan.FromSeconds(20));
        Assert.True(_silo.Serves);
        Assert.Equal([A], _silo.Record.InSync.Select(member => member.Site));
    }

    private ArbiterCommitStatus ApplyNextCommit()
    {
        var commit = _silo.TakeCommit();
        var outcome = _silo.Arbiter.Apply(commit.Transaction);
        _silo.Answer(commit, outcome);
        return outcome.Status;
    }

    private void Put(string key, byte[] value) =>
        _silo.Arbiter.Apply(ArbiterTransaction.Empty.Put(key, _silo.Arbiter.Read(key).Revision, value));
}
