using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Transactions;

namespace ActiveActive.Transactions;

/// <summary>
/// Replaces the Orleans agent through which <c>[Transaction]</c> and <c>ITransactionClient</c> begin and end transactions. Transactions
/// over strong state go to our coordinators; those over Orleans' transactional state stay with Orleans' agent, within one site.
/// </summary>
internal sealed class StrongTransactionAgent : ITransactionAgent
{
    /// <summary>Service key of Orleans' own agent.</summary>
    private const string OrleansAgent = "aa.orleans-transactions";

    private readonly ConditionalWeakTable<TransactionInfo, StrongBox<long>> _began = [];
    private readonly Lazy<ITransactionAgent> _orleans;
    private readonly TimeProvider _time;
    private readonly Counter<long> _ended;

    /// <remarks>Grain call services are resolved on first use: creating requests needs this agent.</remarks>
    public StrongTransactionAgent(IServiceProvider services, IMeterFactory meters)
    {
        _orleans = new(() => services.GetRequiredKeyedService<ITransactionAgent>(OrleansAgent));
        _time = services.GetService<TimeProvider>() ?? TimeProvider.System;
        var grains = new Lazy<IGrainFactory>(services.GetRequiredService<IGrainFactory>);
        Ending = new(number => grains.Value.Coordinator(number), state => state.In(grains.Value), _time);
        _ended = meters.Create("ActiveActive.Transactions").CreateCounter<long>(
            "activeactive.transactions", "{attempt}", "Attempts at transactions over strong state that began here, by outcome.");
    }

    /// <summary>Is told of each attempt that the running code commits or aborts, unless the outcome is unknown.</summary>
    public static AsyncLocal<Action<Guid>?> OnDecided { get; } = new();

    public AttemptEnding Ending { get; }

    /// <summary>Replaces every agent that <c>UseTransactions</c> has registered so far with this one. Safe to call again.</summary>
    public static void Install(IServiceCollection services)
    {
        foreach (var orleans in services.Where(s => s.ServiceType == typeof(ITransactionAgent) && !s.IsKeyedService).ToArray())
        {
            if (orleans.RegisteredClass() is not { } type) continue; // ours, which is registered by a factory
            services.Remove(orleans);
            services.AddKeyedSingleton(typeof(ITransactionAgent), OrleansAgent, type);
        }

        if (services.Any(s => s.ServiceType == typeof(StrongTransactionAgent))) return;
        services.AddSingleton<StrongTransactionAgent>();
        services.AddSingleton<ITransactionAgent>(provider => provider.GetRequiredService<StrongTransactionAgent>());
    }

    /// <summary>Whether this kind of agent began a transaction. Orleans' own generates version 4 ids, and could not commit ours.</summary>
    public static bool HasBegun(TransactionInfo attempt) => attempt.TransactionId.Version == 7;

    /// <inheritdoc/>
    public async Task<TransactionInfo> StartTransaction(bool readOnly, TimeSpan timeout) =>
        Begin((await _orleans.Value.StartTransaction(readOnly, timeout)).Priority, readOnly);

    /// <summary>Whether <see cref="HasBegun"/> can tell the two agents apart.</summary>
    public async Task<bool> IsDistinctAsync() => !HasBegun(await _orleans.Value.StartTransaction(readOnly: true, TimeSpan.Zero));

    /// <summary>Begins an attempt.</summary>
    /// <param name="priority">When the transaction began. The older one wins a deadlock, so a retry keeps it.</param>
    /// <param name="readOnly">Whether it must not write.</param>
    public TransactionInfo Begin(DateTime priority, bool readOnly = false)
    {
        var attempt = new TransactionInfo(Guid.CreateVersion7(), priority, priority, readOnly);
        _began.Add(attempt, new(_time.GetTimestamp()));
        return attempt;
    }

    /// <inheritdoc/>
    public async Task<(TransactionalStatus Status, Exception? exception)> Resolve(TransactionInfo transactionInfo)
    {
        var (status, error) = await ResolveAsync(transactionInfo);
        // To the call that has run it through ITransactionClient, a commit is one write.
        if (!status.DefinitelyAborted() && !transactionInfo.IsReadOnly) CallEffects.Current?.BeginStep();
        return (status, error);
    }

    private async Task<(TransactionalStatus, Exception?)> ResolveAsync(TransactionInfo transactionInfo)
    {
        if (!transactionInfo.Participants.Keys.Any(Enlistment.IsStrong)) return await _orleans.Value.Resolve(transactionInfo);
        try
        {
            await CommitAsync(transactionInfo, named: null);
            return (TransactionalStatus.Ok, null);
        }
        catch (ActiveActiveException error)
        {
            // Orleans maps these to its own exceptions: in doubt, aborted, and aborted but retryable.
            return (error.Outcome != CallOutcome.NotApplied ? TransactionalStatus.UnknownException
                : error is TransactionRefusedException { IsTransient: false } ? TransactionalStatus.CommitFailure
                : TransactionalStatus.BrokenLock, error);
        }
    }

    /// <inheritdoc/>
    public Task Abort(TransactionInfo transactionInfo) => AbortAsync(transactionInfo);

    /// <summary>Aborts an attempt.</summary>
    /// <returns>Why its reads may not form a consistent snapshot; null if they do.</returns>
    public async Task<TransactionRefusedException?> AbortAsync(TransactionInfo attempt)
    {
        OnDecided.Value?.Invoke(attempt.TransactionId);
        var states = Enlistment.Of(attempt);
        // Orleans fails to abort a committer, which would hide why the attempt is aborted. Its lock ends by itself.
        foreach (var other in attempt.Participants.Keys.Where(p => Enlistment.IsStrong(p) || p.IsPriorityManager()).ToArray())
            attempt.Participants.Remove(other);
        var releasing = Ending.ReleaseAsync(attempt.TransactionId, states);
        if (states.Length > 0) Count("aborted");
        await _orleans.Value.Abort(attempt);
        return await releasing;
    }

    /// <summary>Commits an attempt.</summary>
    /// <param name="attempt">The attempt.</param>
    /// <param name="named">For a named transaction: its name, its round, and what to remember.</param>
    /// <returns>The winning commit; null for an unnamed transaction that only read.</returns>
    /// <exception cref="ActiveActiveException">Its outcome is that of the attempt.</exception>
    public async Task<CommitRecord?> CommitAsync(TransactionInfo attempt, (OperationId Id, long Round, CommitRecord Record)? named)
    {
        var states = Enlistment.Of(attempt);
        if (states.Length < attempt.Participants.Count)
        {
            var local = attempt.Participants.Keys.First(p => !Enlistment.IsStrong(p));
            await AbortAsync(attempt);
            var (attribute, remedy) = local.IsPriorityManager()
                ? ("TransactionCommitter", "Publish an event from the transaction, and call the service in its handler.")
                : ("TransactionalState", $"Write [StrongState(\"{local.Name}\")] in its place.");
            throw new TransactionRefusedException(
                TransactionRefusal.CannotTakePart,
                $"[{attribute}(\"{local.Name}\")] of {local.Reference.GrainId} belongs to one site, and cannot take part in a "
                + $"transaction over strong state. {remedy}");
        }

        try
        {
            CommitRecord? committed = null;
            if (named is not null || Array.Exists(states, state => state.Writes))
            {
                var (id, round, record) = named ?? await NameAsync(attempt, states);
                var age = _began.TryGetValue(attempt, out var began) ? _time.GetElapsedTime(began.Value) : TimeSpan.Zero;
                committed = await Ending.CommitAsync(new CommitRequest(id, round, record, age, states));
            }
            else if (await Ending.ReleaseAsync(attempt.TransactionId, states) is { } refusal)
            {
                throw refusal;
            }

            Count("committed");
            OnDecided.Value?.Invoke(attempt.TransactionId);
            return committed;
        }
        catch (ActiveActiveException error)
        {
            Count(error.Outcome == CallOutcome.NotApplied ? "aborted" : "unknown");
            if (error.Outcome == CallOutcome.NotApplied) OnDecided.Value?.Invoke(attempt.TransactionId);
            throw;
        }
    }

    /// <summary>An unnamed transaction uses the id that Orleans' exceptions report.</summary>
    private async Task<(OperationId, long, CommitRecord)> NameAsync(TransactionInfo attempt, Enlistment[] states)
    {
        var id = OperationId.Parse(attempt.Id);
        try
        {
            return (id, (await Ending.CoordinatorOf(id).BeginAsync(id)).Round, new CommitRecord(attempt.TransactionId, 0, []));
        }
        catch (Exception error)
        {
            await Ending.ReleaseAsync(attempt.TransactionId, states);
            throw TransactionFailures.Unreachable("the coordinator", error);
        }
    }

    private void Count(string outcome) => _ended.Add(1, new KeyValuePair<string, object?>("outcome", outcome));
}
