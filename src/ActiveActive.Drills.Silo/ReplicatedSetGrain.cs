using ActiveActive.Drills.Grains;
using ActiveActive.Crdts;
using ActiveActive.Replication;
using Orleans.Concurrency;
using Shop.Contracts;
using TextSet = ActiveActive.Crdts.AddWinsSet<string, ActiveActive.Crdts.TextCodec>;

namespace ActiveActive.Silo.Trials;

/// <summary>A set for black-box tests, in both sites.</summary>
[GrainType(TrialTypes.Set), Reentrant]
internal sealed class ReplicatedSetGrain(
    [ReplicatedState("set")] IReplicatedState<TextSet> items, IGrainContext context) : IGrainBase, IReplicatedSetGrain, IRemovableState
{
    public IGrainContext GrainContext => context;

    public Task<ReplicatedSet> Get(CancellationToken cancellationToken) => Task.FromResult(ToSet());

    public Task<ReplicatedSet> Add(string item, OperationId operation, CancellationToken cancellationToken)
    {
        KeyText.Check("add", item);
        return ChangeAsync((set, m) => set.Items.Count < TrialLimits.SetItems || set.Contains(item)
            ? set.Add(m, item)
            : throw new ConflictException($"the set holds {set.Items.Count} elements; {TrialLimits.SetItems} is the limit."),
            Operation.Of(operation, "add", item), cancellationToken);
    }

    public Task<ReplicatedSet> Remove(string item, OperationId operation, CancellationToken cancellationToken)
    {
        KeyText.Check("remove", item);
        return ChangeAsync((set, m) => set.Remove(m, item), Operation.Of(operation, "remove", item), cancellationToken);
    }

    public Task RemoveState() => items.Value.IsEmpty ? Task.CompletedTask : items.ChangeAsync((set, m) => set.Clear(m));

    private ReplicatedSet ToSet() => new(items.Value.Items.ToArray(), (long)items.Version);

    private async Task<ReplicatedSet> ChangeAsync(
        Func<TextSet, MutationContext, TextSet> change, Operation operation, CancellationToken cancellationToken)
    {
        KeyText.Check("key", this.GetPrimaryKeyString());
        await items.ChangeAsync(change, operation, cancellationToken);
        return ToSet();
    }
}
