using ActiveActive.Arbitration;
using ActiveActive.Replication;
using ActiveActive.Testing;
using Orleans.Concurrency;

namespace ActiveActive.Tests.Merging;

/// <summary>Grains written for plain Orleans, of which only the attribute has changed.</summary>
public sealed class PersistentStateTests
{
    [Fact]
    public async Task ReplicatedState_ChangedInBothSites_HasBothChanges()
    {
        await using var sites = await TwoSites.StartAsync(cancellationToken: TestContext.Current.CancellationToken);
        var (a, b) = (sites.A.Grains.GetGrain<IPlainGrain>("ann"), sites.B.Grains.GetGrain<IPlainGrain>("ann"));
        Assert.Equal("0 none", await a.Read());
        await a.Add("tea");
        await sites.SettledAsync(TestContext.Current.CancellationToken);

        sites.Cut();
        Assert.Equal(2, await a.Add("milk"));
        Assert.Equal(2, await b.Add("salt"));
        sites.Heal();
        await sites.SettledAsync(TestContext.Current.CancellationToken);

        Assert.Equal("3 some", await a.Read());
        Assert.Equal(4, await b.Add("soap"));
        await sites.SettledAsync(TestContext.Current.CancellationToken);
        await a.Clear();
        Assert.Equal("0 none", await a.Read());
    }

    [Fact]
    public async Task ReplicatedState_ChangedWhileTheGrainHoldsItsObject_LosesNeither()
    {
        await using var sites = await TwoSites.StartAsync(cancellationToken: TestContext.Current.CancellationToken);
        var (a, b) = (sites.A.Grains.GetGrain<IPlainGrain>("bob"), sites.B.Grains.GetGrain<IPlainGrain>("bob"));
        await a.Read();

        var slow = a.AddLate("tea");
        await b.Add("milk");
        await sites.SettledAsync(TestContext.Current.CancellationToken);
        await a.Go();

        Assert.Equal(2, await slow);
    }

    [Fact]
    public async Task StrongState_OfBothSites_IsOne()
    {
        await using var sites = await TwoSites.StartAsync(cancellationToken: TestContext.Current.CancellationToken);
        var (a, b) = (sites.A.Grains.GetGrain<IPlainStrongGrain>("hall"), sites.B.Grains.GetGrain<IPlainStrongGrain>("hall"));

        Assert.Equal("100 none", await a.Read());
        Assert.Equal(99, await a.Take());
        Assert.Equal(98, await b.Take());
        await sites.A.KillAsync();
        sites.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal("98 some", await Strong.Retry.UntilOwnedAsync(b.Read));
        await b.Clear();
        Assert.Equal("100 none", await b.Read());
    }

    [Fact]
    public void Parameter_OfATypeThatCannotBe_IsNamed()
    {
        Assert.Contains(
            "'positional'",
            Assert.Throws<StrongStateSetupException>(() => StrongGrainClass.Read(typeof(Positional))).Message,
            StringComparison.Ordinal);
        Assert.Contains("single value", Assert.Single(ReplicatedParameters.Problems(typeof(Listed))), StringComparison.Ordinal);
    }

    private abstract class Positional([StrongState("one")] IPersistentState<Line> positional)
    {
        public object Used => positional;
    }

    private abstract class Listed([ReplicatedState("one")] IPersistentState<string> listed)
    {
        public object Used => listed;
    }
}

[Alias("test.IPlain")]
public interface IPlainGrain : IGrainWithStringKey
{
    [Alias("Add")]
    Task<int> Add(string name);

    [Alias("AddLate")]
    Task<int> AddLate(string name);

    [Alias("Go")]
    Task Go();

    [Alias("Read")]
    Task<string> Read();

    [Alias("Clear")]
    Task Clear();
}

[Alias("test.IPlainStrong")]
public interface IPlainStrongGrain : IGrainWithStringKey
{
    [Alias("Take")]
    Task<int> Take();

    [Alias("Read")]
    Task<string> Read();

    [Alias("Clear")]
    Task Clear();
}

[Reentrant]
internal sealed class PlainGrain([ReplicatedState("Names")] IPersistentState<HashSet<string>> names) : Grain, IPlainGrain
{
    private readonly TaskCompletionSource _go = new();

    public async Task<int> Add(string name)
    {
        names.State.Add(name);
        await names.WriteStateAsync();
        return names.State.Count;
    }

    public async Task<int> AddLate(string name)
    {
        var held = names.State;
        await _go.Task;
        held.Add(name);
        await names.WriteStateAsync();
        return names.State.Count;
    }

    public Task Go()
    {
        Assert.Single(names.State);
        _go.SetResult();
        return Task.CompletedTask;
    }

    public Task<string> Read() => Task.FromResult($"{names.State.Count} {(names.RecordExists ? "some" : "none")}");

    public Task Clear() => names.ClearStateAsync();
}

internal sealed class PlainStrongGrain([StrongState("Seats")] IPersistentState<Seats> seats) : Grain, IPlainStrongGrain
{
    public async Task<int> Take()
    {
        seats.State.Free--;
        await seats.WriteStateAsync();
        return seats.State.Free;
    }

    public Task<string> Read() => Task.FromResult($"{seats.State.Free} {(seats.RecordExists ? "some" : "none")}");

    public Task Clear() => seats.ClearStateAsync();
}
