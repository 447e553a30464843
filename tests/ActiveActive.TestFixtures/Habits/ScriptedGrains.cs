using System.Collections.Concurrent;
using ActiveActive.Replication;
using Orleans.Concurrency;

namespace ActiveActive.Tests.Habits;

/// <summary>A grain that runs a test's function as the body of an ordinary grain method.</summary>
[Alias("test.IScripted")]
public interface IScripted : IGrainWithStringKey
{
    [Alias("Run")]
    Task<string> RunAsync(Guid script);

    [OneWay, Alias("Send")]
    Task SendAsync(Guid script);

    [AlwaysInterleave, Alias("Interleave")]
    Task<string> InterleaveAsync(Guid script);

    [Transaction(TransactionOption.CreateOrJoin), Alias("Transact")]
    Task<string> TransactAsync(Guid script);
}

public sealed class Sheet
{
    [LatestWins]
    public int Count { get; set; }

    public List<string> Lines { get; set; } = [];
}

public abstract class Scripted : Grain, IScripted, IStrongRemindable
{
    /// <summary>What the grains of a key do when a reminder fires.</summary>
    internal static ConcurrentDictionary<string, Func<Scripted, Task>> Ticks { get; } = [];

    internal Func<Task>? OnDeactivate { get; set; }

    internal IServiceProvider Services => ServiceProvider;

    internal IGrainFactory Grains => GrainFactory;

    public Task<string> RunAsync(Guid script) => GrainScripts.RunAsync(script, this);

    public Task SendAsync(Guid script) => RunAsync(script);

    public Task<string> InterleaveAsync(Guid script) => RunAsync(script);

    public Task<string> TransactAsync(Guid script) => RunAsync(script);

    public Task ReceiveStrongReminderAsync(string reminder, CancellationToken cancellationToken) => Ticks[this.GetPrimaryKeyString()](this);

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken) =>
        OnDeactivate?.Invoke() ?? Task.CompletedTask;
}

[GrainType($"test.{nameof(Bare)}")]
public sealed class Bare : Scripted;

[GrainType($"test.{nameof(MovedIn)}")]
public sealed class MovedIn([StrongState("sheet")] IPersistentState<Sheet> sheet) : Scripted
{
    internal IPersistentState<Sheet> Sheet => sheet;

    /// <summary>Loses updates unless the grain takes turns.</summary>
    internal async Task<int> IncrementAsync()
    {
        var before = sheet.State.Count;
        await Task.Yield();
        sheet.State.Count = before + 1;
        await sheet.WriteStateAsync();
        return sheet.State.Count;
    }
}

[GrainType($"test.{nameof(Owned)}")]
public sealed class Owned([StrongState("sheet")] IStrongState<Sheet> sheet) : Scripted
{
    internal IStrongState<Sheet> Sheet => sheet;

    internal Task<int> IncrementAsync(OperationId id = default) => sheet.UpdateAsync(now => ++now.Count, id);
}

[GrainType($"test.{nameof(Merging)}"), Reentrant]
public sealed class Merging([ReplicatedState("sheet")] IReplicatedState<SheetOfSets> sheet) : Scripted
{
    internal IReplicatedState<SheetOfSets> Sheet => sheet;
}

public sealed class SheetOfSets
{
    public HashSet<string> Lines { get; set; } = [];
}

/// <summary>One scripted grain, as one caller reaches it.</summary>
internal readonly record struct Script<TGrain>(IScripted Grain) where TGrain : Scripted
{
    public Task<string> AskAsync<TResult>(Func<TGrain, Task<TResult>> body) => Grain.RunAsync(Add(body));

    public Task<string> ReadAsync(Func<TGrain, object?> read) => AskAsync(grain => Task.FromResult(read(grain)));

    public Task<string> DoAsync(Func<TGrain, Task> body) => AskAsync(async grain =>
    {
        await body(grain);
        return "";
    });

    public Task SendAsync<TResult>(Func<TGrain, Task<TResult>> body) => Grain.SendAsync(Add(body));

    public Task<string> InterleaveAsync<TResult>(Func<TGrain, Task<TResult>> body) => Grain.InterleaveAsync(Add(body));

    public Task<string> TransactAsync<TResult>(Func<TGrain, Task<TResult>> body) => Grain.TransactAsync(Add(body));

    private static Guid Add<TResult>(Func<TGrain, Task<TResult>> body) => GrainScripts.Add(body);
}

internal static class Scripts
{
    public static Script<TGrain> Script<TGrain>(this IGrainFactory grains, string key) where TGrain : Scripted =>
        new(grains.GetGrain<IScripted>(GrainId.Create($"test.{typeof(TGrain).Name}", key)));

    /// <summary>Another grain of the same key, or the grain itself, as this grain calls it.</summary>
    public static Script<TGrain> Other<TGrain>(this Scripted from, string suffix = "") where TGrain : Scripted =>
        from.Grains.Script<TGrain>(from.GetPrimaryKeyString() + suffix);
}

/// <summary>Lets a test wait for a grain, or a grain for a test.</summary>
internal sealed class Signal() : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
{
    public Task WaitAsync() => Task.WaitAsync(LastResort.Limit);
}
