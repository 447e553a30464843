using ActiveActive.Replication;
using ActiveActive.Testing;
using ActiveActive.Tests.Habits;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Metadata;
using Orleans.Storage;

namespace ActiveActive.Tests.Merging;

/// <summary>What two running sites do when the library, a state's kind, or its storage changes.</summary>
public sealed class ClassEvolutionTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("Yes Yes", false, 2), InlineData("Yes Unknown", false, 1), InlineData("Yes Unknown", true, 2)]
    [InlineData("No Yes", false, 1), InlineData("No Unknown", true, 1)]
    public void Format_IsTwo_OnlyIfNoSiloCanBeOlder(string votes, bool isNew, int format) =>
        Assert.Equal(format, (int)FormatVotes.Decide([.. votes.Split(' ').Select(Enum.Parse<FormatVote>)], isNew));

    [Fact]
    public async Task Format_HeldBackByOneSite_ChangesWhenThatAllowsItAndStays()
    {
        var allowed = 1;
        await using var sites = await TwoSites.StartAsync(
            silo => silo.Services.PostConfigure<ReplicationOptions>(
                options => options.StateClassFormat = silo.Configuration["Silo:Name"] == "b-1" ? allowed : 2),
            cancellationToken: Token);
        ClassFormat FormatOf(TestSite site) => site.Services.GetRequiredService<ClassFormats>().Format;
        await Until.TrueAsync("site a to hear of it", () => FormatOf(sites.A) == ClassFormat.One);
        await sites.A.Grains.Script<Pinboard>("x").AskAsync(g => g.Posts.ChangeAsync(posts => posts.Add("one")));

        allowed = 2;
        await sites.B.StopAsync(Token);
        await sites.B.StartAsync(Token);
        var store = sites.A.Services.GetRequiredService<StoreConnection>().Store;
        await Until.AnswerAsync("site a to note it", () => store.ReadClassNotesAsync(Token), notes => notes.ContainsKey("format"));
        await sites.B.KillAsync();
        await sites.A.KillAsync();
        await sites.A.StartAsync(Token);

        Assert.Equal(ClassFormat.Two, FormatOf(sites.A));
        Assert.Equal("one", await sites.A.Grains.Script<Pinboard>("x").ReadAsync(g => Assert.Single(g.Posts.Value)));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task State_ThatChangesItsKind_IsRefusedUntilItChangesBack(bool wasStrong)
    {
        var isStrong = wasStrong;
        await using var sites = await TwoSites.StartAsync(
            silo => silo.Services.PostConfigure<GrainTypeOptions>(
                    types => types.Classes.Remove(isStrong ? typeof(Purse) : typeof(StrongPurse)))
                .Insert(0, ServiceDescriptor.Singleton<IGrainTypeProvider>(new OnePurse())),
            cancellationToken: Token);
        await TakeAsync();

        await DeployAsync(!wasStrong);
        var refusal = await Assert.ThrowsAsync<StateUnreadableException>(TakeAsync);
        await DeployAsync(wasStrong);

        Assert.Contains($"was a [{(wasStrong ? "Strong" : "Replicated")}State]", refusal.Message, StringComparison.Ordinal);
        Assert.Equal("98", await TakeAsync());

        Task<string> TakeAsync() => new Script<Scripted>(sites.A.Grains.Script<Purse>("x").Grain).AskAsync(async g =>
        {
            var seats = (g as Purse)?.Seats ?? ((StrongPurse)g).Seats;
            seats.State.Free--;
            await seats.WriteStateAsync();
            return seats.State.Free;
        });

        async Task DeployAsync(bool strong)
        {
            await sites.SettledAsync(Token);
            isStrong = strong;
            foreach (var site in new[] { sites.B, sites.A })
            {
                await site.StopAsync(Token);
                await site.StartAsync(Token);
            }
        }
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Import_FromAProviderThatNeverSetsRecordExists_ReadsItsRowsAndInventsNone(bool fillsInPlace)
    {
        await using var sites = await TwoSites.StartAsync(
            silo => silo.Services.AddKeyedSingleton<IGrainStorage>("former", new Careless(fillsInPlace)), cancellationToken: Token);
        Task<string> ReadAsync(string key) => sites.A.Grains.Script<Purse>(key).ReadAsync(g => (g.Seats.RecordExists, g.Seats.State.Free));

        Assert.Equal(["(True, 7)", "(False, 100)"], [await ReadAsync("known"), await ReadAsync("new")]);
    }

    [Fact]
    public async Task Grain_CreatedAfterTheMove_IsActivatedWithoutTheOtherSite()
    {
        await using var sites = await TwoSites.StartAsync(
            silo => silo.Services.AddKeyedSingleton<IGrainStorage>("former", new FormerStorage()), cancellationToken: Token);
        await sites.A.Grains.Script<Purse>("x").DoAsync(g => (g.Seats.State = new() { Free = 5 }, g.Seats.WriteStateAsync()).Item2);

        await sites.B.KillAsync();
        await sites.A.KillAsync();
        await sites.A.StartAsync(Token);

        Assert.Equal("5", await sites.A.Grains.Script<Purse>("x").ReadAsync(g => g.Seats.State.Free));
    }

    /// <summary>Gives both classes one grain type, as two releases of one class have.</summary>
    private sealed class OnePurse : IGrainTypeProvider
    {
        public bool TryGetGrainType(Type type, out GrainType grainType)
        {
            grainType = GrainType.Create($"test.{nameof(Purse)}");
            return type == typeof(StrongPurse);
        }
    }

    private sealed class Careless(bool fillsInPlace) : IGrainStorage
    {
        public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
        {
            if (!fillsInPlace) grainState.State = Activator.CreateInstance<T>();
            if (grainId.Key.ToString() == "known") ((Seats)(object)grainState.State!).Free = 7;
            return Task.CompletedTask;
        }

        public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) => throw new NotSupportedException();

        public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) => throw new NotSupportedException();
    }
}
