using System.Text.Json;
using ActiveActive.Gateway.Admin.Ownership;
using ActiveActive.Gateway.Requests;
using ActiveActive.Gateway.Routing;
using Microsoft.Extensions.Time.Testing;

namespace ActiveActive.Tests.Gateway;

/// <summary>The load that consoles polling every second put on the sites, and what they see.</summary>
public sealed class OwnershipSitesTests
{
    private static readonly SiteId A = SiteId.Parse("a");
    private static readonly SiteId B = SiteId.Parse("b");

    private readonly FakeTimeProvider _clock = new();
    private readonly OwnedGroups _groups = new(64, A, oddPrefer: B);
    private readonly OwnershipSites _sites;

    public OwnershipSitesTests() => _sites = new OwnershipSites(_groups.Clusters, new KnownSites(A, [A, B]), _clock);

    [Fact]
    public async Task Ownership_ManyLookAtOnce_EachHolderIsAskedOnceInHalfASecond()
    {
        _groups.Hold();
        var looks = Enumerable.Range(0, 10).Select(_ => ReadAsync()).ToArray();
        _groups.AnswerOthers().SetResult();
        await Task.WhenAll(looks);
        _clock.Advance(TimeSpan.FromMilliseconds(499));
        await ReadAsync();
        Assert.Equal(64, _groups.HoldersAsked);

        _clock.Advance(TimeSpan.FromMilliseconds(1));
        await ReadAsync();
        Assert.Equal(128, _groups.HoldersAsked);
    }

    [Fact]
    public async Task Ownership_OneLeavesWhileItIsAsked_TheOthersGetTheirAnswer()
    {
        using var leaves = new CancellationTokenSource();
        _groups.Hold();
        var leaving = _sites.ReadAsync(leaves.Token);
        var staying = ReadAsync();

        await leaves.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => leaving.WaitAsync(LastResort.Limit));
        _groups.AnswerOthers().SetResult();

        Assert.Equal(64, (await staying).Groups.Count(g => g.Owner == "a"));
        Assert.Equal(64, _groups.HoldersAsked);
    }

    /// <summary>Even while another caller's request from before the move is in flight.</summary>
    [Fact]
    public async Task Move_Done_IsSeenAtOnceByWhoeverAsks()
    {
        Assert.All((await ReadAsync()).Groups, g => Assert.Equal("a", g.Owner));
        _clock.Advance(TimeSpan.FromSeconds(1));
        _groups.Hold();
        var before = ReadAsync();
        var held = _groups.AnswerOthers();

        var moves = await _sites.MoveAsync(null, B, TestContext.Current.CancellationToken);

        Assert.All(moves.Items, m => Assert.True(m.Moved));
        Assert.All((await ReadAsync()).Groups, g => Assert.Equal("b", g.Owner));
        held.SetResult();
        await before;
        Assert.All((await ReadAsync()).Groups, g => Assert.Equal("b", g.Owner));
    }

    [Fact]
    public async Task MoveBack_AfterAllWentToOneSite_GivesEachToTheSiteItPrefers()
    {
        await _sites.MoveAsync(null, B, TestContext.Current.CancellationToken);

        var moves = await _sites.MoveAsync(null, null, TestContext.Current.CancellationToken);

        Assert.Equal(("", 64), (moves.To, moves.Items.Count(m => m.Moved)));
        Assert.All((await ReadAsync()).Groups, g => Assert.Equal(g.Group % 2 == 1 ? "b" : "a", g.Owner));
    }

    [Theory]
    [InlineData("""{"back":true}""", null)]
    [InlineData("""{"back":true,"all":true}""", null)]
    [InlineData("""{"back":true,"groups":[3]}""", new[] { 3 })]
    public void MoveBack_AsItIsAskedFor_NamesNoSite(string body, int[]? groups)
    {
        var request = Read(body);

        Assert.Null(request.To);
        Assert.Equal(groups, request.Groups);
    }

    [Theory]
    [InlineData("""{"back":true,"to":"a"}""", "back")]
    [InlineData("""{"back":"yes"}""", "back")]
    [InlineData("""{"back":false}""", "to")]
    public void MoveBack_ThatIsNotClear_IsRefused(string body, string field) =>
        Assert.Equal(field, Assert.Throws<InvalidRequestException>(() => Read(body)).Field);

    private static MoveRequest Read(string body) => MoveRequest.Read(new JsonFields(JsonElement.Parse(body)));

    private Task<OwnershipDocument> ReadAsync() => _sites.ReadAsync(TestContext.Current.CancellationToken).WaitAsync(LastResort.Limit);
}
