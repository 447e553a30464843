using ActiveActive.Replication;
using ActiveActive.Tests.Habits;

namespace ActiveActive.Tests.Merging;

/// <summary>Counts names, keeps an index of them, and hears of merges.</summary>
[GrainType($"test.{nameof(Roster)}")]
public sealed class Roster([ReplicatedState("names"), AddsUp] IPersistentState<Dictionary<string, int>> names) : Scripted, IMergeAware
{
    internal IPersistentState<Dictionary<string, int>> Names => names;

    internal string Index { get; private set; } = "";

    internal Action? OnMerged { get; set; }

    public Task OnMergedAsync(string stateName)
    {
        Index = $"{stateName}: {string.Join(' ', names.State.Keys.Order())}";
        OnMerged?.Invoke();
        return Task.CompletedTask;
    }

    internal async Task<int> CountAsync(string name)
    {
        var count = names.State[name] = names.State.GetValueOrDefault(name) + 1;
        await names.WriteStateAsync();
        return count;
    }
}

[Alias("test.IViewer")]
public interface IViewer : IGrainObserver
{
    [Alias("Posted")]
    void Posted();
}

[Alias("test.IWatched")]
public interface IWatched : IGrainWithStringKey
{
    [Alias("Watch")]
    Task WatchAsync(IViewer viewer);
}

[GrainType($"test.{nameof(Pinboard)}")]
public sealed class Pinboard([ReplicatedState("posts")] IReplicatedState<List<string>> posts) : Scripted, IWatched
{
    internal IReplicatedState<List<string>> Posts => posts;

    public Task WatchAsync(IViewer viewer) => Task.CompletedTask;
}

[GrainType($"test.{nameof(Purse)}")]
public sealed class Purse([ReplicatedState("seats", ImportFrom = "former")] IPersistentState<Seats> seats) : Scripted
{
    internal IPersistentState<Seats> Seats => seats;
}

/// <summary>What <see cref="Purse"/> becomes in a release that makes its state strong.</summary>
[GrainType($"test.{nameof(StrongPurse)}")]
public sealed class StrongPurse([StrongState("seats")] IPersistentState<Seats> seats) : Scripted
{
    internal IPersistentState<Seats> Seats => seats;
}
