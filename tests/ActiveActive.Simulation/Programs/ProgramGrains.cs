using ActiveActive.Replication;
using Orleans.Concurrency;

namespace ActiveActive.Simulation.Programs;

/// <summary>The steps on <see cref="IPersistentState{TState}"/>.</summary>
internal abstract class PersistentGrain(IPersistentState<Sheet> state) : ScriptedGrain
{
    private Sheet? _kept;

    protected override Sheet Value => state.State;

    protected IPersistentState<Sheet> State => state;

    protected virtual string? Etag => state.Etag;

    protected virtual Task WriteAsync() => state.WriteStateAsync();

    protected override async Task<string?> UseStateAsync(Statement step, string name)
    {
        switch (step.Op)
        {
            case Op.RecordExists: return $"{state.RecordExists}";
            case Op.Etag: return state.RecordExists ? Run.Etags.Name(Number, Etag, name) : "none, without a record";
            case Op.EtagIsNull: return $"{Etag is null}";
            case Op.Mutate: state.State.Apply(step.Edit, Run.Caller); break;
            case Op.Assign: state.State = state.State.Copy().Apply(step.Edit, Run.Caller); break;
            case Op.Keep: _kept = state.State; break;
            case Op.MutateKept: _kept?.Apply(step.Edit, Run.Caller); break;
            case Op.Write: await SaveAsync(); break;
            case Op.Clear: await state.ClearStateAsync(); break;
            case Op.Read: await state.ReadStateAsync(); break;
            case Op.Save:
                state.State.Apply(step.Edit, Run.Caller);
                await SaveAsync();
                break;
        }

        return null;
    }

    private Task SaveAsync()
    {
        if (Run.Kind == StateKind.ReplicatedPersistent) Run.Etags.ExcuseIfUnchanged(Number, state.RecordExists, state.State);
        return WriteAsync();
    }
}

[GrainType(ScriptedGrain.Prefix + nameof(StateKind.Unchanged))]
internal sealed class UnchangedGrain([PersistentState("sheet", UnchangedGrain.Provider)] IPersistentState<Sheet> state)
    : PersistentGrain(state)
{
    public const string Provider = "sheets";
}

[GrainType(ScriptedGrain.Prefix + nameof(StateKind.ReentrantUnchanged)), Reentrant]
internal sealed class ReentrantUnchangedGrain([PersistentState("sheet")] IPersistentState<Sheet> state) : PersistentGrain(state);

[GrainType(ScriptedGrain.Prefix + nameof(StateKind.StrongPersistent))]
internal sealed class StrongPersistentGrain([StrongState("sheet")] IPersistentState<Sheet> state) : PersistentGrain(state);

[GrainType(ScriptedGrain.Prefix + nameof(StateKind.ReentrantStrongPersistent)), Reentrant]
internal sealed class ReentrantStrongPersistentGrain([StrongState("sheet")] IPersistentState<Sheet> state) : PersistentGrain(state);

[GrainType(ScriptedGrain.Prefix + nameof(StateKind.ReplicatedPersistent))]
internal sealed class ReplicatedPersistentGrain([ReplicatedState("sheet")] IPersistentState<Sheet> state) : PersistentGrain(state);

[GrainType(ScriptedGrain.Prefix + nameof(StateKind.ReentrantReplicatedPersistent)), Reentrant]
internal sealed class ReentrantReplicatedPersistentGrain([ReplicatedState("sheet")] IPersistentState<Sheet> state)
    : PersistentGrain(state);

[GrainType(ScriptedGrain.Prefix + nameof(StateKind.Strong))]
internal sealed class StrongGrain([StrongState("sheet")] IStrongState<Sheet> state) : ScriptedGrain
{
    protected override Sheet Value => state.Value;

    protected override Task<string> ChangeAsync(Func<Sheet, Sheet> change, bool isUpdate, OperationId id) => isUpdate
        ? state.UpdateAsync(now => $"{change(now)}", id)
        : state.ChangeAsync(
            now =>
            {
                var next = change(now);
                return (next, $"{next}");
            },
            id);
}

[GrainType(ScriptedGrain.Prefix + nameof(StateKind.ReentrantReplicated)), Reentrant]
internal sealed class ReentrantReplicatedGrain([ReplicatedState("sheet")] IReplicatedState<Sheet> state) : ScriptedGrain
{
    protected override Sheet Value => state.Value;

    protected override async Task<string> ChangeAsync(Func<Sheet, Sheet> change, bool isUpdate, OperationId id)
    {
        var shown = "";
        await (isUpdate ? state.ChangeAsync(now => { Change(now); }, id) : state.ChangeAsync(now => Change(now), id));
        return shown;

        Sheet Change(Sheet now)
        {
            var next = change(now);
            shown = $"{next}";
            return next;
        }
    }
}
