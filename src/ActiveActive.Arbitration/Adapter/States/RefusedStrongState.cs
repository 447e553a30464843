using System.Reflection;
using Orleans.Runtime;
using Orleans.Transactions.Abstractions;

namespace ActiveActive.Arbitration;

/// <summary>Strong state of a silo that has none: every use is refused, known not applied.</summary>
internal sealed class RefusedStrongState(string reason)
    : IAttributeToFactoryMapper<StrongStateAttribute>, IStrongReminders, IStrongTransactions, IOutbox
{
    private static readonly MethodInfo Make = typeof(RefusedStrongState).GetMethod(
        nameof(Create), BindingFlags.NonPublic | BindingFlags.Static)!;

    /// <inheritdoc/>
    public bool IsAvailable => false;

    /// <inheritdoc/>
    public Factory<IGrainContext, object> GetFactory(ParameterInfo parameter, StrongStateAttribute metadata)
    {
        var facet = Make.MakeGenericMethod(StrongGrainClass.StateOf(parameter)).Invoke(null, [reason])!;
        return context =>
        {
            if (metadata.ImportFrom is not null) ImportedStates.Note(context, () => throw Refusal(reason));
            return facet;
        };
    }

    /// <inheritdoc/>
    public Task RegisterAsync(IStrongRemindable grain, string name, TimeSpan dueIn, TimeSpan period) =>
        throw Refusal(reason);

    /// <inheritdoc/>
    public Task ScheduleAsync(IStrongRemindable grain, string name, string cron, string timeZone) =>
        throw Refusal(reason);

    /// <inheritdoc/>
    public Task UnregisterAsync(IStrongRemindable grain, string name) => throw Refusal(reason);

    /// <inheritdoc/>
    public Task<TResult> RunAsync<TResult>(Func<Task<TResult>> work, Operation operation, CancellationToken cancellationToken) =>
        throw Refusal(reason);

    /// <inheritdoc/>
    public Task<bool> SettleAsync(OperationId id) => throw Refusal(reason);

    /// <inheritdoc/>
    public Task<(bool IsCommitted, TResult? Result)> SettleAsync<TResult>(OperationId id) => throw Refusal(reason);

    /// <inheritdoc/>
    public Task<(bool IsCommitted, TResult? Result)> FindAsync<TResult>(OperationId id) => throw Refusal(reason);

    /// <inheritdoc/>
    public void Publish<TEvent>(IOutboxSubscriber<TEvent> subscriber, TEvent item) => throw Refusal(reason);

    /// <inheritdoc/>
    public Task CommitAsync(Func<Task> change) => throw Refusal(reason);

    private static ArbiterUnreachableException Refusal(string reason) => CallEffects.Refuse(new ArbiterUnreachableException(reason));

    private static Facet<T> Create<T>(string reason) where T : class, new() => new(reason);

    private sealed class Facet<T>(string reason) : IStrongState<T>, IPersistentState<T>, ITransactionalState<T> where T : class, new()
    {
        public T State { get => Value; set => _ = Value; }

        public string Etag => throw Refusal(reason);

        public bool RecordExists => throw Refusal(reason);

        public T Value => throw Refusal(reason);

        public FencingToken Token => throw Refusal(reason);

        public CancellationToken OwnershipLost => throw Refusal(reason);

        public Task<TResult> PerformRead<TResult>(Func<T, TResult> readFunction) => throw Refusal(reason);

        public Task<TResult> PerformUpdate<TResult>(Func<T, TResult> updateFunction) => throw Refusal(reason);

        public Task ReadStateAsync() => throw Refusal(reason);

        public Task WriteStateAsync() => throw Refusal(reason);

        public Task ClearStateAsync() => throw Refusal(reason);

        public Task<TResult> UpdateAsync<TResult>(Func<T, TResult> operation, OperationId id, CancellationToken cancellationToken) =>
            throw Refusal(reason);

        public Task<TResult> ReplaceAsync<TResult>(
            Func<T, (T State, TResult Result)> operation, OperationId id, CancellationToken cancellationToken) =>
            throw Refusal(reason);
    }
}
