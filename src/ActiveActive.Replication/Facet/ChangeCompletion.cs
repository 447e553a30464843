using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;
using ActiveActive.Store;

namespace ActiveActive.Replication;

/// <summary>The task of a change that somebody waits for.</summary>
internal sealed class ChangeCompletion() : TaskCompletionSource<ChangeOutcome>(TaskCreationOptions.RunContinuationsAsynchronously)
{
    public void Settle(ChangeOutcome outcome, Exception? error)
    {
        if (error is null) TrySetResult(outcome);
        else TrySetException(Describe(outcome, error));
    }

    /// <summary>The caller's error: unknown stays unknown, whatever the store's client reported.</summary>
    private static Exception Describe(ChangeOutcome outcome, Exception error) =>
        outcome == ChangeOutcome.Unknown && error is not ActiveActiveException { Outcome: CallOutcome.Unknown }
            ? new OutcomeUnknownException($"the outcome of the write is unknown: {error.Message}", error)
            : outcome == ChangeOutcome.NotApplied && error is StoreException { Outcome: not CallOutcome.NotApplied }
                ? new SiteUnavailableException($"the store did not answer before anything was written: {error.Message}", error)
                : error;
}

/// <summary>A local write.</summary>
internal sealed class AwaitedWrite<T>(Func<T, MutationContext, T> mutate, UInt128? operation, ulong fingerprint)
    : LocalChange<T>(mutate, operation, fingerprint) where T : class, IDotStore<T>
{
    private readonly ChangeCompletion _done = new();

    public Task<ChangeOutcome> Task => _done.Task;

    protected internal override void Complete(ChangeOutcome outcome, Exception? error) => _done.Settle(outcome, error);
}

/// <summary>A delta of another site.</summary>
internal sealed class AwaitedMerge<T>(Causal<T> delta, StateLoader<T> loader) : MergeChange<T>(delta) where T : class, IDotStore<T>
{
    private readonly ChangeCompletion _done = new();

    public Task<ChangeOutcome> Task => _done.Task;

    protected internal override void Complete(ChangeOutcome outcome, Exception? error)
    {
        loader.OnMerged(outcome, error);
        _done.Settle(outcome, error);
    }
}

/// <summary>The first step of collecting a tombstone.</summary>
internal sealed class AwaitedBurial<T>(RetiredLives retired) : BurialChange<T>(retired) where T : class, IDotStore<T>
{
    private readonly ChangeCompletion _done = new();

    public Task<ChangeOutcome> Task => _done.Task;

    protected internal override void Complete(ChangeOutcome outcome, Exception? error) => _done.Settle(outcome, error);
}

/// <summary>The last step of collecting a tombstone.</summary>
internal sealed class AwaitedForgetting<T>(RetiredLives retired) : ForgettingChange<T>(retired) where T : class, IDotStore<T>
{
    private readonly ChangeCompletion _done = new();

    public Task<ChangeOutcome> Task => _done.Task;

    protected internal override void Complete(ChangeOutcome outcome, Exception? error) => _done.Settle(outcome, error);
}
