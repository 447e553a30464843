using ActiveActive.Simulation.Judging;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Streams;

namespace ActiveActive.Simulation.Programs;

/// <summary>A grain of a generated program.</summary>
[Alias("simulation.IScripted")]
public interface IScripted : IGrainWithStringKey
{
    /// <summary>Runs the steps of a call, and answers with all they showed.</summary>
    [Alias("Run")]
    Task<string> RunAsync(string name);

    /// <summary>Only activates it.</summary>
    [Alias("Wake")]
    Task WakeAsync();
}

/// <summary>Interprets a program. The same code runs on plain Orleans and in two sites: only the state's declaration differs.</summary>
internal abstract class ScriptedGrain : Grain, IScripted
{
    /// <summary>The start of the grain types' names.</summary>
    public const string Prefix = "simulation.scripted.";

    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(1);

    private Run? _run;
    private int _activation;

    protected Run Run => _run ?? throw new InvalidOperationException("the program of this grain has ended.");

    /// <summary>Which of the program's grains it is.</summary>
    protected int Number { get; private set; }

    /// <summary>The state, for reading.</summary>
    protected abstract Sheet Value { get; }

    private IAsyncStream<string> Stream =>
        this.GetStreamProvider(Listener.Streams).GetStream<string>(Listener.Streams, $"{this.GetGrainId()}");

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        _run = ServiceProvider.GetRequiredService<Runs>().Find(this.GetGrainId());
        if (_run is null) return Task.CompletedTask;
        Number = Array.IndexOf(Run.Grains, this.GetGrainId());
        _activation = Run.Activate(Number, GrainContext);
        return HookAsync(Op.OnActivate);
    }

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken) =>
        _run is null or { Mutant: ProgramMutant.SkipsDeactivation } ? Task.CompletedTask : HookAsync(Op.OnDeactivate);

    public Task<string> RunAsync(string name) => TurnAsync(Run.Calls[name]);

    public Task WakeAsync() => Task.CompletedTask;

    /// <summary>Runs a step on <see cref="IPersistentState{TState}"/>.</summary>
    /// <returns>What it shows; null for nothing.</returns>
    protected virtual Task<string?> UseStateAsync(Statement step, string name) => throw new NotSupportedException($"{step}");

    /// <summary>Runs a change function.</summary>
    /// <param name="change">Returns the next state.</param>
    /// <param name="isUpdate">Whether to use the method for functions that only mutate.</param>
    /// <param name="id">The operation's id, or none.</param>
    /// <returns>The next state, as text.</returns>
    protected virtual Task<string> ChangeAsync(Func<Sheet, Sheet> change, bool isUpdate, OperationId id) =>
        throw new NotSupportedException();

    private async Task HookAsync(Op hook)
    {
        // Otherwise it has the context of whichever call happened to arrive first.
        Run.Caller = "hook";
        await TurnAsync(Run.Hook(hook, Number, _activation));
    }

    private async Task<string> TurnAsync(Turn turn)
    {
        if (!Run.Journal.Begin(turn)) return "";
        Run.Set(Signal.Begun, turn.Name);
        try
        {
            var shown = new List<string?>();
            foreach (var (i, step) in turn.Steps.Index()) shown.Add(await StepAsync(turn, $"{turn.Name}.{i}", step));
            return $"({string.Join("; ", shown.OfType<string>())})";
        }
        finally
        {
            Run.Journal.End(turn);
            Run.Set(Signal.Ended, turn.Name);
        }
    }

    private async Task<string?> StepAsync(Turn turn, string name, Tree<Statement> step)
    {
        if (step.Value.Op == Op.Call) return await CallAsync(turn, name, step);
        if (step.Value.Op == Op.Fork)
            return string.Concat(await Task.WhenAll(step.Children.Select((call, i) => CallAsync(turn, $"{name}.{i}", call))));
        await Run.WhenAllowed(name);
        Run.Journal.Step(turn, name);
        try
        {
            var shown = await DoAsync(turn, name, step);
            if (shown is not null) Run.Journal.See(new Sight(name, step.Value.Op, shown));
            return shown;
        }
        catch (Exception error) when (!Run.IsOwn(error))
        {
            Run.Journal.Fail($"a step of {turn.What}", name, error);
            throw;
        }
        finally
        {
            Run.Set(Signal.Ended, $"step {name}");
        }
    }

    private async Task<string?> CallAsync(Turn turn, string name, Tree<Statement> call)
    {
        // Plain Orleans deadlocks on a cycle unless the grain allows it. A grain with IStrongState is reentrant anyway.
        var isCycle = call.Walk().Any(below => below.Tree.Value is { Op: Op.Call } nested && nested.Grain == Number);
        using IDisposable? allowed = isCycle && this is not StrongGrain ? RequestContext.AllowCallChainReentrancy() : null;
        return await Run.CallAsync(GrainFactory, new Turn(name, Op.Call, call.Value.Grain, call.Children, turn));
    }

    private async Task<string?> DoAsync(Turn turn, string name, Tree<Statement> step)
    {
        switch (step.Value.Op)
        {
            case Op.Show: return Run.IsBlurred(Number, name) ? "blurred" : $"{Value}";
            case Op.ShowCaller: return Run.Caller;
            case Op.Throw: throw Run.OwnException();
            case Op.Yield: await Task.Yield(); return null;
            case Op.Timer: SetTimer(new Turn(name, Op.Timer, Number, step.Children)); return null;
            // A replay has the order of the first run, with its deactivations: it needs nothing that only decides the order.
            case Op.Delay or Op.Leave or Op.Meet when Run.IsReplay: return null;
            case Op.Delay: await Task.Delay(Moment); return null;
            case Op.Leave: Leave(); return null;
            case Op.Meet: await MeetAsync(turn.Name[..turn.Name.LastIndexOf('.')]); return null;
            case Op.Publish: await Stream.OnNextAsync(Event(name)); return null;
            case Op.PublishBatch: await Stream.OnNextBatchAsync([Event($"{name}a"), Event($"{name}b")]); return null;
            case >= Op.Raise and <= Op.CloseDiary:
                return await Diary.Of(GrainFactory, this.GetGrainId(), keepsEvents: Number != 1).DoAsync(step.Value.Op, step.Value.Edit);
            case >= Op.ChangeInPlace: return await ChangeAsync(turn, name, step.Value);
            default: return await UseStateAsync(step.Value, name);
        }
    }

    private string Event(string name) => Run.Journal.Hearings.Expect(name);

    private void SetTimer(Turn tick)
    {
        Run.Timers[tick.Name] = this.RegisterGrainTimer(
            () => TurnAsync(tick), Run.IsReplay ? Timeout.InfiniteTimeSpan : TimeSpan.Zero, Timeout.InfiniteTimeSpan);
        Run.Background.Enqueue(Task.WhenAny(Run.When(Signal.Ended, tick.Name), GrainContext.Deactivated));
    }

    private void Leave()
    {
        Run.Background.Enqueue(GrainContext.Deactivated);
        DeactivateOnIdle();
    }

    private Task MeetAsync(string phase)
    {
        if (!Run.Set(Signal.FirstArrived, phase)) Run.Set(Signal.BothArrived, phase);
        return Run.When(Signal.BothArrived, phase);
    }

    private async Task<string> ChangeAsync(Turn turn, string name, Statement step)
    {
        var (run, caller) = (Run, Run.Caller);
        run.Changing(Number, 1);
        try
        {
            return await ChangeAsync(Change, step.Op is Op.Update or Op.UpdateAndThrow, step.HasId ? OperationId.Parse(name) : default);
        }
        catch (Exception error) when (Run.IsOwn(error))
        {
            return error.Message;
        }
        finally
        {
            run.Changing(Number, -1);
            run.Journal.See(new Sight($"{name} (its function)", Op.ShowCaller, caller));
        }

        Sheet Change(Sheet now)
        {
            run.Journal.Step(turn, name);
            caller = Run.Caller;
            var next = step.Op switch { Op.ChangeCopy => now.Copy(), Op.ChangeShallowCopy => now.ShallowCopy(), _ => now };
            next.Apply(step.Edit, caller);
            return step.Op is Op.ChangeAndThrow or Op.UpdateAndThrow ? throw Run.OwnException() : next;
        }
    }
}
