using Orleans.Concurrency;

namespace ActiveActive.Simulation.Programs;

/// <summary>The program on plain Orleans. A change function becomes: copy, change, write.</summary>
internal abstract class PlainGrain(IPersistentState<Sheet> state) : PersistentGrain(state)
{
    public const string TakingTurns = Prefix + "plain";
    public const string Interleaving = Prefix + "plain-reentrant";

    private Task _writing = Task.CompletedTask;

    protected override string? Etag => Run.Mutant == ProgramMutant.KeepsEtag ? base.Etag?[..0] : base.Etag;

    protected override Task WriteAsync() => Run.Mutant switch
    {
        ProgramMutant.ForgetsWrites => Task.CompletedTask,
        ProgramMutant.RefusesWrites => throw new OwnerUnreachableException("the mutant refuses."),
        _ => InOrderAsync(State.WriteStateAsync),
    };

    protected override async Task<string> ChangeAsync(Func<Sheet, Sheet> change, bool isUpdate, OperationId id)
    {
        var shown = "";
        await InOrderAsync(() =>
        {
            if (Run.Mutant == ProgramMutant.MixesUpCallers) Run.Caller = "ann";
            State.State = change(Run.Mutant == ProgramMutant.KeepsHalfAChange ? State.State : State.State.Copy());
            shown = $"{State.State}";
            return State.WriteStateAsync();
        });
        return shown;
    }

    /// <summary>Orleans' providers reject the second of two writes in flight, so a reentrant grain must queue them.</summary>
    private Task InOrderAsync(Func<Task> write)
    {
        return _writing = AfterAsync(_writing);

        async Task AfterAsync(Task before)
        {
            await before.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            await write();
        }
    }
}

// SiteLocal means nothing to plain Orleans. It keeps the silos of two sites, which load these classes too, from warning.
[GrainType(PlainGrain.TakingTurns)]
internal sealed class PlainTurnGrain([PersistentState("sheet"), SiteLocal] IPersistentState<Sheet> state) : PlainGrain(state);

[GrainType(PlainGrain.Interleaving), Reentrant]
internal sealed class PlainReentrantGrain([PersistentState("sheet"), SiteLocal] IPersistentState<Sheet> state) : PlainGrain(state);

/// <summary>A known mistake, built into plain Orleans' grains to see the judge fail.</summary>
public enum ProgramMutant
{
    None,
    Interleaves,
    ForgetsWrites,
    RefusesWrites,
    KeepsEtag,
    KeepsHalfAChange,
    MixesUpCallers,
    SkipsDeactivation,
}
