using System.Collections.Concurrent;
using ActiveActive.Simulation.Judging;

namespace ActiveActive.Simulation.Programs;

/// <summary>One run of a program: what its grains share with the judge. A first run is free, a replay waits before every step.</summary>
/// <param name="program">The program.</param>
/// <param name="grains">Its grains, which no other run uses.</param>
/// <param name="original">The run that this one replays; null for a first run.</param>
internal sealed class Run(Tree<Statement> program, GrainId[] grains, Run? original = null)
{
    private const string CallerKey = "simulation.caller";
    private const string Thrown = "thrown by the program";

    private readonly ConcurrentDictionary<string, TaskCompletionSource> _signals = new();
    private readonly ConcurrentDictionary<string, bool> _blurred = new();
    private readonly int[] _activations = new int[grains.Length];
    private readonly int[] _changing = new int[grains.Length];

    /// <summary>The caller's name in the request context.</summary>
    public static string Caller
    {
        get => RequestContext.Get(CallerKey) as string ?? "nobody";
        set => RequestContext.Set(CallerKey, value);
    }

    public Tree<Statement> Program => program;

    public StateKind Kind => program.Value.Kind;

    public GrainId[] Grains => grains;

    public bool IsReplay => original is not null;

    public ProgramMutant Mutant { get; init; }

    public Journal Journal { get; } = new();

    public EtagNames Etags { get; } = new();

    /// <summary>Calls by name: only the name is sent.</summary>
    public ConcurrentDictionary<string, Turn> Calls { get; } = new();

    /// <summary>The timers that were set, by name.</summary>
    public ConcurrentDictionary<string, IGrainTimer> Timers { get; } = new();

    /// <summary>Each grain's latest activation.</summary>
    public IGrainContext?[] Activations { get; } = new IGrainContext?[grains.Length];

    /// <summary>Work that no caller awaits: timers, and deactivations that a grain asked for.</summary>
    public ConcurrentQueue<Task> Background { get; } = new();

    public static Exception OwnException() => new InvalidOperationException($"{Thrown} of {Caller}");

    public static bool IsOwn(Exception error) =>
        error is InvalidOperationException && error.Message.StartsWith(Thrown, StringComparison.Ordinal);

    /// <summary>Notes an activation.</summary>
    /// <returns>Its number, from 1.</returns>
    public int Activate(int grain, IGrainContext context)
    {
        Activations[grain] = context;
        return Interlocked.Increment(ref _activations[grain]);
    }

    /// <summary>A grain's hook; an empty one if the program has none.</summary>
    public Turn Hook(Op op, int grain, int activation) =>
        program.Children.Index().FirstOrDefault(part => part.Item.Value.Op == op && part.Item.Value.Grain == grain) is (var i, { } hook)
            ? new Turn($"{Tree<Statement>.Root}.{i}@{activation}", op, grain, hook.Children)
            : new Turn($"g{grain}.{op}Async@{activation}", op, grain, []);

    public Task When(Signal signal, string name) => Source(signal, name).Task;

    /// <returns>False if it was already set.</returns>
    public bool Set(Signal signal, string name) => Source(signal, name).TrySetResult();

    /// <summary>In a replay, completes when this call or step is next.</summary>
    public Task WhenAllowed(string name) => IsReplay ? When(Signal.Allowed, name) : Task.CompletedTask;

    /// <summary>Counts the changes of a grain that are in flight.</summary>
    public void Changing(int grain, int more) => Interlocked.Add(ref _changing[grain], more);

    /// <summary>Whether a read overlaps a change in the first run. It may or may not see that change, so it is not compared.</summary>
    public bool IsBlurred(int grain, string name) =>
        original?._blurred.ContainsKey(name) ?? (Volatile.Read(ref _changing[grain]) > 0 && _blurred.TryAdd(name, true));

    /// <summary>Makes a call from outside, under its caller's name.</summary>
    public async Task SendAsync(IGrainFactory factory, string name, Tree<Statement> send)
    {
        Caller = send.Value.Caller;
        await CallAsync(factory, new Turn(name, Op.Send, send.Value.Grain, send.Children) { Sender = send });
    }

    /// <summary>Makes a call, and notes its answer. The caller goes on whatever happens.</summary>
    public async Task<string> CallAsync(IGrainFactory factory, Turn call)
    {
        Calls[call.Name] = call;
        await WhenAllowed(call.Name);
        string answer;
        try
        {
            answer = await factory.GetGrain<IScripted>(grains[call.Grain]).RunAsync(call.Name);
        }
        catch (Exception error)
        {
            answer = error.Message;
            if (!IsOwn(error)) Journal.Fail(call.Root.Op is Op.Send ? "a call" : $"a call from {call.Root.What}", call.Name, error);
        }

        Journal.See(new Sight(call.Name, Op.Call, answer));
        return answer;
    }

    /// <summary>Completes when the background work has ended, and any that it caused.</summary>
    public async Task WhenQuietAsync()
    {
        while (Background.TryDequeue(out var work)) await work;
    }

    /// <summary>Deactivates a grain, if it is active.</summary>
    public Task DeactivateAsync(int grain)
    {
        if (Activations[grain] is not { Deactivated.IsCompleted: false } activation) return Task.CompletedTask;
        activation.Deactivate(new DeactivationReason(DeactivationReasonCode.ApplicationRequested, "the program says so"));
        return activation.Deactivated;
    }

    private TaskCompletionSource Source(Signal signal, string name) =>
        _signals.GetOrAdd($"{signal} {name}", _ => new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
}

/// <summary>What can be awaited of a turn or step.</summary>
internal enum Signal
{
    Allowed,
    Begun,
    Ended,
    FirstArrived,
    BothArrived,
}

/// <summary>The runs in progress, by the keys of their grains. A service of the judge's silos.</summary>
internal sealed class Runs
{
    private readonly ConcurrentDictionary<GrainId, Run> _runs = new();

    public Run? Find(GrainId grain) => _runs.GetValueOrDefault(grain);

    public void Add(Run run)
    {
        foreach (var grain in run.Grains) _runs[grain] = run;
    }

    /// <summary>Ends a run, and frees its grains' memory.</summary>
    public void Remove(Run run)
    {
        run.Journal.Close();
        foreach (var (i, grain) in run.Grains.Index())
        {
            _runs.TryRemove(grain, out _);
            run.DeactivateAsync(i).Ignore();
        }
    }
}
