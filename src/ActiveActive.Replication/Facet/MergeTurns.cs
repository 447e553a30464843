using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.CodeGeneration;
using Orleans.Metadata;
using Orleans.Timers;

namespace ActiveActive.Replication;

/// <summary>
/// Lets the code of one activation see merges only where another call could have run: a grain that takes turns relies on its state staying
/// as it is across an <c>await</c>. On the grain's scheduler.
/// </summary>
/// <param name="activation">The activation.</param>
/// <param name="isReentrant">Whether any of its calls may interleave.</param>
internal sealed partial class MergeTurns(IGrainContext activation, bool isReentrant)
{
    private IHeldState[] _held = [];
    private List<string>? _merged;
    private IGrainTimer? _wake;
    private int _running;
    private int _exclusive;

    public bool IsIdle => _running == 0;

    /// <summary>Whether no running call counts on being the only one to change the state.</summary>
    public bool MayRefresh => _exclusive == 0;

    /// <summary>Whether the tick that has just run was of the timer here, and not of the application's. The reader resets it.</summary>
    public bool HasWoken { get; set; }

    /// <summary>That of an activation, which is made with its first state.</summary>
    public static MergeTurns Of(IGrainContext activation)
    {
        if (activation.GetComponent<MergeTurns>() is { } turns) return turns;
        var type = activation.ActivationServices.GetRequiredService<GrainPropertiesResolver>()
            .GetGrainProperties(activation.GrainId.Type).Properties;
        var isReentrant = (type.TryGetValue(WellKnownGrainTypeProperties.Reentrant, out var value) && bool.Parse(value))
            || type.ContainsKey(WellKnownGrainTypeProperties.MayInterleavePredicate);
        activation.SetComponent(turns = new MergeTurns(activation, isReentrant));
        return turns;
    }

    public void Add(IHeldState state) => _held = [.. _held, state];

    /// <summary>Notes a merge, and makes sure that a turn follows in which the grain hears of it.</summary>
    public void OnMerged(string state)
    {
        if (activation.GrainInstance is not IMergeAware || (_merged ??= []).Contains(state)) return;
        _merged.Add(state);
        if (_wake is not null) _wake.Change(TimeSpan.Zero, Timeout.InfiniteTimeSpan);
        else _wake = activation.ActivationServices.GetRequiredService<ITimerRegistry>().RegisterGrainTimer(
            activation, static (turns, _) => Task.FromResult(turns.HasWoken = true), this,
            new GrainTimerCreationOptions(TimeSpan.Zero, Timeout.InfiniteTimeSpan));
    }

    /// <summary>Runs a call or a timer's tick.</summary>
    public async Task RunAsync(IIncomingGrainCallContext call)
    {
        const InvokeMethodOptions Shared = InvokeMethodOptions.AlwaysInterleave | InvokeMethodOptions.ReadOnly;
        var (mayRefresh, exclusive) = (MayRefresh, isReentrant || ((call.Request as IRequest)?.Options & Shared) > 0 ? 0 : 1);
        (_running, _exclusive) = (_running + 1, _exclusive + exclusive);
        try
        {
            foreach (var state in mayRefresh ? _held : []) state.Refresh();
            if (mayRefresh && _merged is { } merged) await TellAsync(merged);
            await call.Invoke();
        }
        finally
        {
            (_running, _exclusive) = (_running - 1, _exclusive - exclusive);
        }
    }

    private async Task TellAsync(List<string> merged)
    {
        _merged = null;
        // It has nothing to do with the call that happens to come next.
        HiddenContext.Clear();
        CallEffects.Current = null;
        foreach (var state in merged)
        {
            try
            {
                await ((IMergeAware)activation.GrainInstance!).OnMergedAsync(state);
            }
            catch (Exception error)
            {
                LogFailed(activation.ActivationServices.GetRequiredService<ILogger<MergeTurns>>(), error, activation.GrainId, state);
            }
        }
    }

    [LoggerMessage(1, LogLevel.Error, "{Grain}/{State}: OnMergedAsync threw")]
    private static partial void LogFailed(ILogger logger, Exception error, GrainId grain, string state);
}

/// <summary>A state whose object the grain holds.</summary>
internal interface IHeldState
{
    /// <summary>Brings what was merged into the object. Never throws.</summary>
    void Refresh();
}
