using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;

namespace ActiveActive.Replication;

/// <summary>Keeps an activation from showing a state that the store confirmed too long ago (G8, <see cref="MemoryAge"/>).</summary>
internal sealed class StateMemory<T>(ReplicatedStateFacet<T> facet) : IRememberedState, IKeptMemory where T : class, IDotStore<T>
{
    /// <summary>When the request was sent whose answer last confirmed the state.</summary>
    private long _confirmedAt;

    /// <summary>When the store was last written bypassing this activation: earlier requests confirm nothing.</summary>
    private long _doubtedAt;

    /// <summary>Completes with null at the next confirmation, or with the error; null while nobody waits.</summary>
    private TaskCompletionSource<Exception?>? _confirming;

    /// <summary>
    /// Calls fail fast until then: after a failed comparison, for as long as it took. A grain's calls take turns, so each would otherwise
    /// wait for its own timeout.
    /// </summary>
    private long _silentUntil;

    private long _calledAt;
    private volatile bool _isKept;

    IRememberedState? IRememberedState.Next { get; set; }

    public MergeTurns? Turns { get; set; }

    bool IKeptMemory.IsActive => facet.IsActive;
    string IKeptMemory.Key => facet.Key;
    int IKeptMemory.Partition => facet.Partition;
    long IKeptMemory.CalledAt => Volatile.Read(ref _calledAt);
    long IKeptMemory.ConfirmedAt => ConfirmedAt;

    // Unconfirmed counts as long ago. Half the minimum, so that subtracting it cannot overflow.
    private long ConfirmedAt => Volatile.Read(ref _confirmedAt) is var at && at > Volatile.Read(ref _doubtedAt) ? at : long.MinValue / 2;

    /// <remarks>A state that could not be read needs no check: using it throws.</remarks>
    public bool IsRecent =>
        facet.Shared.Keeper.Age.IsRecent(ConfirmedAt, facet.Shared.Time.GetTimestamp()) || facet.Loader.Failure is not null;

    public bool IsWithin(TimeSpan age) =>
        facet.Shared.Keeper.Within(age).MayBeShown(ConfirmedAt, facet.Shared.Time.GetTimestamp()) || facet.Loader.Failure is not null;

    public void OnCalled()
    {
        Volatile.Write(ref _calledAt, facet.Shared.Time.GetTimestamp());
        if (_isKept) return;
        // First, because the keeper may let go of it at once.
        _isKept = true;
        if (!facet.Shared.Keeper.TryKeep(this)) _isKept = false;
    }

    void IKeptMemory.Leave() => _isKept = false;

    public void Doubt() => Volatile.Write(ref _doubtedAt, facet.Shared.Time.GetTimestamp());

    void IKeptMemory.OnFound(GrainRecord? found, string incarnation, long sent) =>
        facet.Context.Scheduler.QueueAction(
            static answer => ((StoreLook)answer!).Tell(), new StoreLook(this, found, incarnation, sent));

    public async ValueTask ConfirmAsync(TimeSpan? bound)
    {
        if (IsRecent && (bound is not { } age || IsWithin(age))) return;
        var began = facet.Shared.Time.GetTimestamp();
        var memory = bound is null ? facet.Shared.Keeper.Age : facet.Shared.Keeper.Within(bound.Value);
        if (memory.MayBeShown(ConfirmedAt, began))
        {
            Compare();
            return;
        }

        if (began < _silentUntil) throw Unconfirmed("the last check has just failed.");
        // The next answer may belong to a request that is too old; then the one after it counts.
        while (!memory.MayBeShown(ConfirmedAt, began) && facet.Loader.Failure is null)
        {
            // Callers that arrive meanwhile share the wait.
            var confirming = _confirming ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
            Compare();
            if (await confirming.Task is { } error && facet.Loader.Failure is null)
                throw Unconfirmed(error.Message);
        }
    }

    private static SiteUnavailableException Unconfirmed(string reason) =>
        new($"this site's store did not confirm that the grain's cached state is current: {reason}");

    private void Compare()
    {
        facet.Replica.Compare();
        _ = facet.RunAsync();
    }

    public async Task CompareAsync()
    {
        var incarnation = facet.Shared.Store.IncarnationOf(facet.Partition);
        // Damaged metadata is reset and then differs from memory, so the grain is read and repaired.
        var found = await facet.Shared.Store.ReadRenewedAsync(facet.Partition, facet.Key, facet.Shared.Store.ReadVersionAsync);
        // The version went down. Before trusting that, check that this is still the same store.
        if (found.Version < facet.Replica.Version)
            await facet.Shared.Store.Stores.ShardOf(facet.Partition).Data.Session.RecognizeAsync(default);
        facet.Shared.Metrics.Remembered(facet.Replica.OnCompared(found, incarnation) ? MemoryComparison.Same : MemoryComparison.Behind);
    }

    public void OnConfirmed(long sent)
    {
        Volatile.Write(ref _confirmedAt, sent);
        EndConfirming(null);
    }

    /// <summary>
    /// Fails the calls waiting for a confirmation, if the failed step should have provided it. A failed write is followed by a read, which
    /// provides it instead.
    /// </summary>
    public void OnNotConfirmed(ReplicaStep step, long sent, Exception error)
    {
        if (step.IsComparison)
        {
            facet.Shared.Metrics.Remembered(MemoryComparison.Failed);
            var now = facet.Shared.Time.GetTimestamp();
            _silentUntil = now + (now - sent);
        }

        if (step.Kind == ReplicaStepKind.Read || !facet.Replica.IsLoaded) EndConfirming(error);
    }

    private void OnLooked(GrainRecord? found, string incarnation, long sent)
    {
        // A write or a comparison has confirmed it since.
        if (!facet.IsActive || sent <= _confirmedAt) return;
        if (found is not null && facet.Replica.IsWhatStoreHas(found, incarnation))
        {
            facet.Shared.Metrics.Remembered(MemoryComparison.Same);
            OnConfirmed(sent);
        }
        else
        {
            // A separate comparison finds out what is wrong.
            Compare();
        }
    }

    private void EndConfirming(Exception? error)
    {
        _confirming?.TrySetResult(error);
        _confirming = null;
    }

    /// <summary>What the store returned to a batch query of <see cref="MemoryKeeper"/>.</summary>
    private sealed class StoreLook(StateMemory<T> memory, GrainRecord? found, string incarnation, long sent)
    {
        public void Tell() => memory.OnLooked(found, incarnation, sent);
    }
}

/// <summary>Result of comparing a grain's memory with its store.</summary>
internal enum MemoryComparison
{
    /// <summary>The store matches.</summary>
    Same = 0,

    /// <summary>The store differs, and is reread.</summary>
    Behind,

    /// <summary>The store did not answer.</summary>
    Failed,
}
