using Microsoft.Extensions.Logging;
using Orleans.Core.Internal;
using Orleans.Runtime;
using Orleans.Serialization.Invocation;

namespace ActiveActive.Arbitration;

/// <summary>
/// Breaks the deadlock of a grain that takes turns and is called back while it waits: A calls B, which calls A. One for each activation.
/// </summary>
/// <remarks>
/// <para>Every call that such a grain makes is a <i>link</i>, which travels in the request context. A call back to the grain passes
/// Orleans' queue under a reserved reentrancy id, and is judged here. Orleans' own call chain reentrancy would not do: it also lets in the
/// chain's other calls, such as fifty increments sent at once.</para>
/// <para>Whether anybody awaits the call back cannot be seen, so it first waits for the turn to go on without it. If the turn does, the
/// call is sent again as an ordinary one, as Orleans would have queued it.</para>
/// </remarks>
internal sealed partial class CallCycles
{
    public const string ChainKey = "aa.strong.chain";

    private const string LinksKey = "aa.strong.links";

    /// <summary>A chain of calls that nobody awaits has no end, and must not grow for ever.</summary>
    private const int MostLinks = 64;

    /// <summary>After so many deadlocks in a row on one method, its calls back wait no more.</summary>
    private const int DeadlocksToLearn = 3;

    private static readonly Guid Section = new("a1c0de5e-c7c1-4e5a-9d6b-5eb0c1a11bac");

    private readonly StrongActivation _activation;
    private readonly Lock _gate = new();
    private Dictionary<Guid, OpenLink>? _links;
    private Dictionary<Type, int>? _deadlocks;

    /// <summary>On the activation's scheduler.</summary>
    public CallCycles(StrongActivation activation)
    {
        _activation = activation;
        ((ICallChainReentrantGrainContext)activation.Context).OnEnterReentrantSection(Section);
    }

    private static (GrainId Grain, Guid Link)[] Links => RequestContext.Get(LinksKey) as (GrainId, Guid)[] ?? [];

    /// <summary>Before a call is sent: lets it pass the grain's queue if that grain may be waiting for it.</summary>
    public static void Send(GrainId called)
    {
        if (LinkOf(called) is null || RequestContext.ReentrancyId == Section) return;
        RequestContext.Set(ChainKey, RequestContext.ReentrancyId);
        RequestContext.ReentrancyId = Section;
    }

    /// <summary>Undoes <see cref="Send"/>, so that the application sees its own reentrancy id.</summary>
    /// <returns>Whether the call was sent that way.</returns>
    public static bool Receive()
    {
        if (RequestContext.Get(ChainKey) is not Guid chain) return false;
        RequestContext.ReentrancyId = chain;
        RequestContext.Remove(ChainKey);
        return true;
    }

    /// <summary>Makes a call that was not let in an ordinary one.</summary>
    public static void GiveUp(GrainId called)
    {
        if (Receive()) RequestContext.Set(LinksKey, Array.FindAll(Links, link => link.Grain != called));
    }

    /// <summary>Makes the calls that follow no part of any cycle.</summary>
    public static void Forget() => RequestContext.Remove(LinksKey);

    /// <summary>Waits until it is known whether a call back has to interleave with the turn that it comes from.</summary>
    public async Task<bool> MustEnterAsync(ISiloContext engine, ILogger logger)
    {
        OpenLink? link = null;
        lock (_gate)
            if (LinkOf(_activation.Context.GrainId) is { } id) _links?.TryGetValue(id, out link);
        if (link is null || link.Turn.Ended.IsCompleted) return false;
        // The application has asked for it, with AllowCallChainReentrancy.
        if (RequestContext.ReentrancyId != Guid.Empty) return true;
        var deadlocks = (_deadlocks ??= []).GetValueOrDefault(link.Method);
        if (deadlocks >= DeadlocksToLearn) return true;
        var isStuck = await IsStuckAsync(Task.WhenAny(link.Task, link.Turn.Ended), engine);
        // A method that has once gone on without its call back is never taken to need it.
        _deadlocks[link.Method] = isStuck && _deadlocks.GetValueOrDefault(link.Method) >= 0 ? deadlocks + 1 : -1;
        if (isStuck && deadlocks == 0) LogDeadlock(logger, _activation.Context.GrainId, engine.Options.CallCycleWait);
        return isStuck;
    }

    private async Task<bool> IsStuckAsync(Task goneOn, ISiloContext engine)
    {
        const ConfigureAwaitOptions InTurn = ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext;
        bool wasWriting;
        do
        {
            // A turn that waits for a store is slow, not stuck.
            wasWriting = _activation.IsWriting;
            await goneOn.WaitAsync(engine.Options.CallCycleWait, engine.Clock).ConfigureAwait(InTurn);
        }
        while (!goneOn.IsCompleted && (wasWriting || _activation.IsWriting));
        return !goneOn.IsCompleted;
    }

    private static Guid? LinkOf(GrainId grain)
    {
        foreach (var link in Links)
            if (link.Grain == grain) return link.Link;
        return null;
    }

    [LoggerMessage(EventId = 1, Level = LogLevel.Information,
        Message = "{Grain} is called back by a call that it waits for; that call was let in after {Wait} (Strong:CallCycleWait). "
            + "To avoid the wait, make the first call within RequestContext.AllowCallChainReentrancy()")]
    private static partial void LogDeadlock(ILogger logger, GrainId grain, TimeSpan wait);

    /// <summary>One call or timer tick of the activation, from its start to its end.</summary>
    public sealed class Turn : TaskCompletionSource, IDisposable
    {
        private static readonly AsyncLocal<Turn?> Ambient = new();

        private readonly CallCycles _cycles;

        /// <summary>Makes it the current one, until the calling async method ends.</summary>
        public Turn(CallCycles cycles) : base(TaskCreationOptions.RunContinuationsAsynchronously)
        {
            _cycles = cycles;
            Ambient.Value = this;
        }

        public static Turn? Current => Ambient.Value;

        public StrongActivation Activation => _cycles._activation;

        public Task Ended => Task;

        /// <summary>Adds a call that is about to be made to the request context. Dispose of the result when it is answered.</summary>
        public IDisposable Link(IInvokable request)
        {
            var (link, grain) = (new OpenLink(this, _cycles, request.GetType()), Activation.Context.GrainId);
            lock (_cycles._gate) (_cycles._links ??= []).Add(link.Id, link);
            (GrainId, Guid)[] links = [.. Links.Where(other => other.Grain != grain).TakeLast(MostLinks - 1), (grain, link.Id)];
            RequestContext.Set(LinksKey, links);
            return link;
        }

        public void Dispose() => TrySetResult();
    }

    /// <summary>A call that a turn has made; its task completes with the answer.</summary>
    private sealed class OpenLink(Turn turn, CallCycles cycles, Type method)
        : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), IDisposable
    {
        public Guid Id { get; } = Guid.NewGuid();

        public Turn Turn => turn;

        public Type Method => method;

        public void Dispose()
        {
            lock (cycles._gate) cycles._links!.Remove(Id);
            TrySetResult();
        }
    }
}
