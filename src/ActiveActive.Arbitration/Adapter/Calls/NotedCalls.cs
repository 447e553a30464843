using ActiveActive.Transactions;
using Microsoft.Extensions.DependencyInjection;
using Orleans.CodeGeneration;
using Orleans.Runtime;
using Orleans.Serialization.Invocation;
using Orleans.Transactions;

namespace ActiveActive.Arbitration;

/// <summary>
/// Makes the silo's grain calls, and notes of each whose work it is: a step of the running call (<see cref="CallEffects"/>), or work
/// that a handover lets finish (<see cref="WorkAge"/>).
/// </summary>
/// <remarks>A call that is none of these costs a few lookups; an outgoing call filter would allocate.</remarks>
internal sealed class NotedCalls(IGrainReferenceRuntime calls, StrongActivations activations, StartGate gate, PausedGrains? paused)
    : IGrainReferenceRuntime
{
    /// <summary>The key of Orleans' runtime without outgoing filters. Those run around all of ours.</summary>
    public const string Unfiltered = "aa.unfiltered";

    /// <summary>What a reference calls through.</summary>
    public static IGrainReferenceRuntime Around(IGrainReferenceRuntime calls, IServiceProvider services)
    {
        var activations = services.GetRequiredService<StrongActivations>();
        var noted = new NotedCalls(calls, activations, services.GetRequiredService<StartGate>(), services.GetService<PausedGrains>());
        return FilteredCalls.InSilo(noted, services, () => activations.RunningContext);
    }

    /// <summary>Makes Orleans' own references use it.</summary>
    public static void MakeReferences(IServiceCollection services) =>
        OrleansRegistrations.CallThrough(services, silo => Around(silo.GetRequiredKeyedService<IGrainReferenceRuntime>(Unfiltered), silo));

    /// <inheritdoc/>
    public ValueTask<T?> InvokeMethodAsync<T>(GrainReference reference, IInvokable request, InvokeMethodOptions options) =>
        gate.WaitOf(reference, request) is { } started
            ? new(CallAfterAsync<T>(started, reference, request, options)) : CallAsync<T>(reference, request, options);

    /// <inheritdoc/>
    public ValueTask InvokeMethodAsync(GrainReference reference, IInvokable request, InvokeMethodOptions options)
    {
        var isOneWay = (options & InvokeMethodOptions.OneWay) != 0;
        if (isOneWay && paused?.KeepsItselfActive(activations, reference.GrainId) == true) return ValueTask.CompletedTask;
        if (gate.WaitOf(reference, request) is { } started)
            return new(isOneWay
                ? NotifyAfterAsync(started, reference, request, options) : CallAfterAsync<object>(started, reference, request, options));
        using var source = ReplaceSource(reference);
        if (isOneWay)
            using (BeginOneWay(request)) return calls.InvokeMethodAsync(reference, request, options);

        return SenderOf(reference, request) is { } sender
            ? new(SendAsync<object>(sender, reference, request, options).AsTask())
            : calls.InvokeMethodAsync(reference, request, options);
    }

    /// <inheritdoc/>
    public void InvokeMethod(GrainReference reference, IInvokable request, InvokeMethodOptions options)
    {
        if (paused?.KeepsItselfActive(activations, reference.GrainId) == true) return;
        if (gate.WaitOf(reference, request) is { } started) NotifyAfterAsync(started, reference, request, options).Ignore();
        else Notify(reference, request, options);
    }

    /// <inheritdoc/>
    public object Cast(IAddressable grain, Type interfaceType) => calls.Cast(grain, interfaceType);

    /// <returns>What undoes it; null if nothing was changed.</returns>
    private static CapturedContext? ReplaceSource(GrainReference reference)
    {
        if (!CallSource.NeedsReplacing) return null;
        var before = CapturedContext.Capture();
        CallSource.Replace(reference.GrainId);
        return before;
    }

    /// <summary>Nobody waits for it, so it is work of its own.</summary>
    private static CapturedContext BeginOneWay(IInvokable request)
    {
        if (!TransactionCalls.IsOfAnyProtocol(request)) CallEffects.Current?.BeginStep();
        var before = CapturedContext.Capture();
        HiddenContext.Show();
        WorkAge.Forget();
        OwnLocks.Forget();
        return before;
    }

    private ValueTask<T?> CallAsync<T>(GrainReference reference, IInvokable request, InvokeMethodOptions options)
    {
        using var source = ReplaceSource(reference);
        return SenderOf(reference, request) is { } sender
            ? SendAsync<T>(sender, reference, request, options) : calls.InvokeMethodAsync<T>(reference, request, options);
    }

    private void Notify(GrainReference reference, IInvokable request, InvokeMethodOptions options)
    {
        using var source = ReplaceSource(reference);
        using var own = BeginOneWay(request);
        calls.InvokeMethod(reference, request, options);
    }

    private async Task<T?> CallAfterAsync<T>(Task started, GrainReference reference, IInvokable request, InvokeMethodOptions options)
    {
        await started.WaitAsync(request.GetCancellationToken());
        return await CallAsync<T>(reference, request, options);
    }

    private async Task NotifyAfterAsync(Task started, GrainReference reference, IInvokable request, InvokeMethodOptions options)
    {
        await started;
        Notify(reference, request, options);
    }

    /// <returns>Null if there is nothing to note.</returns>
    private Sender? SenderOf(GrainReference reference, IInvokable request)
    {
        if (reference.GrainId.IsSystemTarget()) return null;
        var sender = new Sender(CallEffects.Current, activations.Running, TransactionContext.GetTransactionInfo());
        return (sender == default && request is not TransactionRequestBase && !HiddenContext.HasAny)
            || TransactionCalls.IsOfAnyProtocol(request) ? null : sender;
    }

    /// <remarks>What it puts into the request context ends with it. Not pooled: most proxies need a task, and this is that task.</remarks>
    private async ValueTask<T?> SendAsync<T>(Sender sender, GrainReference reference, IInvokable request, InvokeMethodOptions options)
    {
        HiddenContext.Show(sender.Activation?.StartingContext);
        var joined = TransactionCalls.Joins(request) ? sender.Attempt : null;
        var isAged = NoteAge(sender);
        if (sender.Attempt is { } attempt && joined is null) OwnLocks.Note(attempt);
        // An abort undoes a call that is part of the transaction.
        var effects = joined is null ? sender.Effects : null;
        var isRead = (options & InvokeMethodOptions.ReadOnly) != 0;
        if (!isRead) effects?.BeginStep();
        sender.Activation?.OnCalling(1, !isAged);
        try
        {
            if (calls is not RedirectedCalls toHolder || toHolder.TryBegin(reference, request, options) is not { } first)
                return await calls.InvokeMethodAsync<T>(reference, request, options).ConfigureAwait(false);
            try
            {
                return await toHolder.Orleans.InvokeMethodAsync<T>(reference, request, options).ConfigureAwait(false);
            }
            catch (ActiveActiveException refusal) when (toHolder.Concerns(reference, request, refusal))
            {
                return await toHolder.FollowAsync<T>(reference, request, options, first, refusal).ConfigureAwait(false);
            }
        }
        catch (Exception thrown)
        {
            if (thrown is TimeoutException) sender.Effects?.HasUnansweredCall = true;
            var error = TransactionCalls.AsOrleans(request, thrown);
            if (effects is not null && TransactionFailures.Translate(error) is ActiveActiveException { Outcome: CallOutcome.NotApplied })
            {
                if (isRead) effects.BeginStep();
                // The method may have changed its fields, and a gateway would run it again. No gateway repeats Orleans' exceptions.
                effects.OnRefused(error, isWhole: error is not ActiveActiveException);
            }

            if (error != thrown) throw error;
            throw;
        }
        finally
        {
            sender.Activation?.OnCalling(-1, !isAged);
        }
    }

    /// <returns>Whether the call has an age of its sender's.</returns>
    private bool NoteAge(Sender sender)
    {
        if (sender.Activation?.Group is { NeedsAges: true } group)
        {
            WorkAge.Note(group.WorkBegan);
            return true;
        }

        // Code that has left its grain's turns calls as the silo's client.
        if (sender.Effects is { IsOfGrain: true, HasEnded: false } && activations.RunningContext is null) WorkAge.NoteGrain();
        return false;
    }

    /// <summary>Whose work a call is.</summary>
    private readonly record struct Sender(CallEffects? Effects, StrongActivation? Activation, TransactionInfo? Attempt);
}

/// <summary>
/// Names the transaction that waits for a call which is not part of it. An ordinary write in that call to a state which the transaction has
/// locked could only wait until the lock is taken away, and the transaction would then run again.
/// </summary>
internal static class OwnLocks
{
    private const string Key = "aa.strong.waiting-transaction";

    /// <summary>The attempt that waits for the running call; null if none does.</summary>
    public static Guid? Waiting => HiddenContext.Get(Key) as Guid?;

    public static void Note(TransactionInfo attempt)
    {
        RequestContext.Set(Key, attempt.TransactionId);
        WorkAge.Note(attempt.Priority.Ticks);
    }

    public static void Forget() => RequestContext.Remove(Key);
}
