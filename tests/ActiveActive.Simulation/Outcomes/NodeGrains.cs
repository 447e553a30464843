using ActiveActive.Replication;
using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.Simulation.Outcomes;

/// <summary>A grain of a call graph.</summary>
[Alias("simulation.INode")]
public interface INode : IGrainWithStringKey
{
    /// <summary>Does what one call of one run holds.</summary>
    [Alias("Run")]
    Task RunAsync(int run, string call);

    /// <summary>The same in a transaction.</summary>
    [Alias("RunInTransaction"), Transaction(TransactionOption.CreateOrJoin)]
    Task RunInTransactionAsync(int run, string call);

    /// <summary>The marks that are stored.</summary>
    [Alias("Read")]
    Task<string[]> ReadAsync();
}

/// <summary>What writes leave.</summary>
[GenerateSerializer, Alias("simulation.Marks")]
public sealed record Marks
{
    [Id(0)]
    public HashSet<string> All { get; init; } = [];

    internal Marks With(string mark) => new() { All = [.. All, mark] };
}

internal abstract class NodeGrain : Grain, INode
{
    /// <summary>The start of the grain types' names.</summary>
    public const string Prefix = "simulation.node.";

    public virtual Task RunAsync(int run, string call) =>
        ServiceProvider.GetRequiredService<GraphRuns>().ById[run].PerformAsync(call, GrainFactory, WriteAsync);

    public Task RunInTransactionAsync(int run, string call) => RunAsync(run, call);

    public abstract Task<string[]> ReadAsync();

    protected abstract Task WriteAsync(ActOp op, string mark, OperationId id);
}

internal abstract class PersistentNode(IPersistentState<Marks> state) : NodeGrain
{
    public override async Task<string[]> ReadAsync()
    {
        // After a failed write, the object has a mark that the store has not.
        await state.ReadStateAsync();
        return [.. state.State.All];
    }

    protected override Task WriteAsync(ActOp op, string mark, OperationId id)
    {
        state.State.All.Add(mark);
        return state.WriteStateAsync();
    }
}

[GrainType(NodeGrain.Prefix + nameof(Role.Ordinary))]
internal sealed class OrdinaryNode([PersistentState("marks"), SiteLocal] IPersistentState<Marks> state) : PersistentNode(state);

[GrainType(NodeGrain.Prefix + nameof(Role.ReplicatedPersistent))]
internal sealed class ReplicatedPersistentNode([ReplicatedState("marks")] IPersistentState<Marks> state) : PersistentNode(state);

[GrainType(NodeGrain.Prefix + nameof(Role.StrongPersistent))]
internal sealed class StrongPersistentNode([StrongState("marks")] IPersistentState<Marks> state) : PersistentNode(state);

[GrainType(NodeGrain.Prefix + nameof(Role.Replicated))]
internal sealed class ReplicatedNode([ReplicatedState("marks")] IReplicatedState<Marks> state) : NodeGrain
{
    public override Task<string[]> ReadAsync() => Task.FromResult(state.Value.All.ToArray());

    protected override Task WriteAsync(ActOp op, string mark, OperationId id) => state.ChangeAsync(now => now.With(mark), id);
}

[GrainType(NodeGrain.Prefix + nameof(Role.Strong))]
internal sealed class StrongNode([StrongState("marks")] IStrongState<Marks> state) : NodeGrain
{
    public override Task<string[]> ReadAsync() => state.ReadAsync(now => now.All.ToArray());

    protected override Task WriteAsync(ActOp op, string mark, OperationId id) => state.ChangeAsync(now => now.With(mark), id);
}

[GrainType(NodeGrain.Prefix + nameof(Role.StrongAndReplicated))]
internal sealed class StrongAndReplicatedNode(
    [StrongState("strong")] IStrongState<Marks> strong, [ReplicatedState("replicated")] IReplicatedState<Marks> replicated) : NodeGrain
{
    public override Task<string[]> ReadAsync() => Task.FromResult<string[]>([.. strong.Value.All, .. replicated.Value.All]);

    protected override Task WriteAsync(ActOp op, string mark, OperationId id) =>
        op == ActOp.Write ? strong.ChangeAsync(now => now.With(mark), id) : replicated.ChangeAsync(now => now.With(mark), id);
}

[GrainType(NodeGrain.Prefix + nameof(Role.RunsTransaction))]
internal sealed class RunsTransactionNode : NodeGrain
{
    public override Task RunAsync(int run, string call) => ServiceProvider.GetRequiredService<IStrongTransactions>().RunAsync(async () =>
    {
        await base.RunAsync(run, call);
        return true;
    });

    public override Task<string[]> ReadAsync() => Task.FromResult<string[]>([]);

    protected override Task WriteAsync(ActOp op, string mark, OperationId id) => throw new NotSupportedException("it has no state.");
}
