using System.Reflection;
using Orleans.Runtime;

namespace ActiveActive.Arbitration;

/// <summary>Strong state of a silo that has none: every use is refused, known not applied.</summary>
internal sealed class RefusedStrongState(string reason)
    : IAttributeToFactoryMapper<StrongStateAttribute>, IStrongReminders, IStrongTransactions
{
    private static readonly MethodInfo Make = typeof(RefusedStrongState).GetMethod(
        nameof(Create), BindingFlags.NonPublic | BindingFlags.Static)!;

    /// <inheritdoc/>
    public Factory<IGrainContext, object> GetFactory(ParameterInfo parameter, StrongStateAttribute metadata)
    {
        var facet = Make.MakeGenericMethod(StrongGrainClass.StateOf(parameter)).Invoke(null, [reason, StrongGrainClass.FormOf(parameter)])!;
        return context =>
        {
            if (metadata.ImportFrom is not null) ImportedStates.Note(context, () => throw new ArbiterUnreachableException(reason));
            return facet;
        };
    }

    /// <inheritdoc/>
    public Task RegisterAsync(IStrongRemindable grain, string name, TimeSpan dueIn, TimeSpan period) =>
        throw new ArbiterUnreachableException(reason);

    /// <inheritdoc/>
    public Task ScheduleAsync(IStrongRemindable grain, string name, string cron, string timeZone) =>
        throw new ArbiterUnreachableException(reason);

    /// <inheritdoc/>
    public Task UnregisterAsync(IStrongRemindable grain, string name) => throw new ArbiterUnreachableException(reason);

    /// <inheritdoc/>
    public Task<TResult> RunAsync<TResult>(Func<Task<TResult>> work, Operation operation, CancellationToken cancellationToken) =>
        throw new ArbiterUnreachableException(reason);

    /// <inheritdoc/>
    public Task<bool> SettleAsync(OperationId id) => throw new ArbiterUnreachableException(reason);

    /// <inheritdoc/>
    public Task<(bool IsCommitted, TResult? Result)> SettleAsync<TResult>(OperationId id) => throw new ArbiterUnreachableException(reason);

    /// <inheritdoc/>
    public Task<(bool IsCommitted, TResult? Result)> FindAsync<TResult>(OperationId id) => throw new ArbiterUnreachableException(reason);

    private static object Create<T>(string reason, StrongStateForm form) where T : class, new() => form switch
    {
        StrongStateForm.Persistent => new StrongPersistentState<T>(
            new Facet<T>(reason), new JsonStrongStateCodec(), () => throw new ArbiterUnreachableException(reason), () => { }),
        StrongStateForm.Transactional => new StrongTransactionalState<T>(new Facet<T>(reason)),
        _ => new Facet<T>(reason),
    };

    private sealed class Facet<T>(string reason) : IStrongState<T> where T : class, new()
    {
        public T Value => throw new ArbiterUnreachableException(reason);

        public FencingToken Token => throw new ArbiterUnreachableException(reason);

        public CancellationToken OwnershipLost => throw new ArbiterUnreachableException(reason);

        public Task<TResult> UpdateAsync<TResult>(Func<T, TResult> operation, OperationId id, CancellationToken cancellationToken) =>
            throw new ArbiterUnreachableException(reason);

        public Task<TResult> ReplaceAsync<TResult>(
            Func<T, (T State, TResult Result)> operation, OperationId id, CancellationToken cancellationToken) =>
            throw new ArbiterUnreachableException(reason);
    }
}
