using System.Diagnostics.CodeAnalysis;
using ActiveActive.Arbitration;
using Orleans.Core;
using Orleans.Storage;

namespace ActiveActive.Tests.Shop;

/// <summary>
/// Single-site strong state in a <see cref="VolatileGrainStorage"/>, with its faults. Like the real one, it writes once, remembers results
/// by operation id, reports outcomes truthfully, and deactivates after an unknown outcome.
/// </summary>
[SuppressMessage("Reliability", "CA1001", Justification = "As long-lived as its activation.")]
internal sealed class VolatileStrongState<T>(
    IGrainContext context, IGrainStorage storage, string name) : IStrongState<T>, ILifecycleObserver where T : class, new()
{
    private static readonly JsonStrongStateCodec Codec = new();
    private readonly StateStorageBridge<VolatileStrongRecord> _stored = new(name, context, storage);
    private readonly CancellationTokenSource _lost = new();
    private readonly SemaphoreSlim _one = new(1);
    private T _value = new();

    public T Value => _lost.IsCancellationRequested ? throw Lost() : _value;

    public FencingToken Token => _lost.IsCancellationRequested ? throw Lost() : new(1, "nonce");

    public CancellationToken OwnershipLost => _lost.Token;

    public Task<TResult> UpdateAsync<TResult>(Func<T, TResult> operation, OperationId id, CancellationToken cancellationToken) =>
        throw new NotSupportedException("the shop replaces its states.");

    public async Task<TResult> ReplaceAsync<TResult>(
        Func<T, (T State, TResult Result)> operation, OperationId id, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        await _one.WaitAsync(cancellationToken);
        try
        {
            if (_lost.IsCancellationRequested) throw Lost();
            var before = _stored.State ?? new VolatileStrongRecord();
            if (!id.IsNone && before.Results.TryGetValue(id.Value, out var known)) return Codec.Decode<TResult>(known);
            var (next, result) = operation(_value);
            if (ReferenceEquals(next, _value) && id.IsNone) return result;
            var state = Codec.Encode(next);
            await WriteAsync(before, new VolatileStrongRecord
            {
                State = state,
                Results = id.IsNone ? before.Results : new Dictionary<string, byte[]>(before.Results) { [id.Value] = Codec.Encode(result) },
            });
            _value = Codec.Decode<T>(state);
            return result;
        }
        finally
        {
            _one.Release();
        }
    }

    public async Task OnStart(CancellationToken cancellationToken)
    {
        await _stored.ReadStateAsync();
        if (_stored.State.State.Length > 0) _value = Codec.Decode<T>(_stored.State.State);
    }

    public Task OnStop(CancellationToken cancellationToken) => Task.CompletedTask;

    private static OwnerUnreachableException Lost() => new("ownership was lost");

    private async Task WriteAsync(VolatileStrongRecord before, VolatileStrongRecord after)
    {
        _stored.State = after;
        try
        {
            await _stored.WriteStateAsync();
        }
        catch (Exception error)
        {
            _stored.State = before;
            for (var cause = error; cause is not null; cause = cause.InnerException)
                if (cause is ActiveActiveException { Outcome: CallOutcome.NotApplied } known)
                    throw new SiteUnavailableException(known.Message);
            await _lost.CancelAsync();
            context.Deactivate(new DeactivationReason(DeactivationReasonCode.ApplicationRequested, "ownership was lost"));
            throw new OutcomeUnknownException("ownership was lost before the write was confirmed; retry with the same operation id.");
        }
    }
}

/// <summary>What is stored of one strong state.</summary>
public sealed class VolatileStrongRecord
{
    public byte[] State { get; init; } = [];

    public Dictionary<string, byte[]> Results { get; init; } = [];
}
