using System.Collections.Concurrent;
using System.Reflection;
using System.Text.RegularExpressions;
using ActiveActive.Replication;
using ActiveActive.Testing;
using ActiveActive.Tests.Documentation.Readme;
using ActiveActive.Tests.Documentation.States;

namespace ActiveActive.Tests.Documentation;

/// <summary>
/// The grains of the README and of <c>docs/reference/state-api.md</c> are code of this project, and do what the pages say.
/// </summary>
public sealed partial class StateApiTests
{
    private const string Page = "docs/reference/state-api.md";
    private static readonly OperationId First = OperationId.Parse("first");
    private static readonly OperationId Second = OperationId.Parse("second");

    [Theory]
    [InlineData("README.md", "ReadmeSample.cs")]
    [InlineData(Page, "StateApiSample.cs")]
    public void Samples_InThePage_AreThoseCompiledHere(string page, string file) => Assert.Equal(
        Sample().Matches(Manual.Read($"tests/ActiveActive.ScenarioTests/Documentation/{file}")).Select(m => m.Groups[1].Value),
        Block().Matches(Manual.Read(page)).Select(m => m.Groups[1].Value));

    [Fact]
    public void Members_OfBothKindsOfState_AreAllNamedInThePage()
    {
        var page = Manual.Read(Page);
        Type[] types =
        [
            typeof(IReplicatedState<>), typeof(ReplicatedStateChanges), typeof(ReplicatedStateAttribute), typeof(IStrongState<>),
            typeof(StrongStateChanges), typeof(StrongStateAttribute),
        ];

        Assert.Empty(
            from type in types
            from member in type.GetMembers(BindingFlags.Public | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly)
            where member is PropertyInfo { Name: not "Name" } or EventInfo or MethodInfo { IsSpecialName: false }
            where !Regex.IsMatch(page, $"`{member.Name}[`(]")
            select $"{type.Name}.{member.Name}");
    }

    [Fact]
    public async Task Tickets_AskedForInBothSites_AreSoldOnce()
    {
        await using var sites = await TwoSites.StartAsync();
        ITickets[] tickets = [sites.A.Grains.GetGrain<ITickets>("show"), sites.B.Grains.GetGrain<ITickets>("show")];

        await Task.WhenAll(Enumerable.Range(0, 100).Select(i => tickets[i % 2].Sell()));

        await Assert.ThrowsAsync<ConflictException>(tickets[1].Sell);
    }

    [Fact]
    public async Task Article_RetitledWithRemoteAcknowledgement_IsMergedInTheOtherSiteOnReturn()
    {
        await using var sites = await TwoSites.StartAsync(
            options: new TwoSitesOptions { Settings = { ["Replication:RemoteAckTimeout"] = "50s" } });
        var (here, there) = (sites.A.Grains.GetGrain<IArticle>("tea"), sites.B.Grains.GetGrain<IArticle>("tea"));
        Assert.Equal("", await there.Title());

        Assert.True(await here.Retitle("Green tea", First));

        Assert.Equal(("Green tea", 1, 0), (await there.Title(), await there.TitlesFromElsewhere(), await here.TitlesFromElsewhere()));
        Assert.Equal((true, false), (await here.Tag("drinks", Second), await here.Tag("drinks", Second)));
        await Assert.ThrowsAsync<ConflictException>(() => here.Tag("food", Second));
    }

    [Fact]
    public async Task Article_RetitledWhileTheSitesAreCutApart_KeepsTheTitleUnconfirmed()
    {
        await using var sites = await TwoSites.StartAsync(
            options: new TwoSitesOptions { Settings = { ["Replication:RemoteAckTimeout"] = "100ms" } });
        var article = sites.A.Grains.GetGrain<IArticle>("tea");
        sites.Cut();

        Assert.False(await article.Retitle("Green tea", First));

        Assert.Equal("Green tea", await article.Title());
        Assert.False(await article.Retitle("Green tea", First)); // a retry waits for the other site again
    }

    /// <summary>S3, S5.</summary>
    [Fact]
    public async Task Earnings_PaidOutAgainAtTheNextOwner_RepeatsTheIdUnderAHigherEpoch()
    {
        var payments = new Payments();
        await using var sites = await TwoSites.StartAsync(silo => silo.Services.AddSingleton<IPaymentService>(payments));
        var earnings = sites.B.Grains.GetGrain<IEarnings>("ann");
        await earnings.Deposit(500, First);
        Assert.Equal(300, await earnings.PayOut(200, Second));

        await sites.A.Grains.GetGrain<IStrongGroupGrain>(StrongGroups.Of(earnings.GetGrainId(), 64).Value).HandOverAsync(sites.B.Id);

        Assert.Equal(300, await earnings.PayOut(200, Second));
        var (before, after) = (payments.Made.First(), payments.Made.Last());
        Assert.Equal(("second/pay", "second/pay"), (before.Id.Value, after.Id.Value));
        Assert.True(after.Token.Epoch > before.Token.Epoch, $"the tokens are {before.Token} and {after.Token}.");
        Assert.Equal((true, false), (before.Lost.IsCancellationRequested, after.Lost.IsCancellationRequested));
    }

    [GeneratedRegex("// <sample>\n(.*?)// </sample>", RegexOptions.Singleline)]
    private static partial Regex Sample();

    [GeneratedRegex("```csharp\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex Block();

    private sealed class Payments : IPaymentService
    {
        public ConcurrentQueue<(OperationId Id, FencingToken Token, CancellationToken Lost)> Made { get; } = new();

        public Task PayAsync(long cents, OperationId id, FencingToken token, CancellationToken cancellationToken)
        {
            Made.Enqueue((id, token, cancellationToken));
            return Task.CompletedTask;
        }
    }
}
