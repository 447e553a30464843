using ActiveActive;
using Orleans.Concurrency;
using Orleans.Runtime;

namespace Ported;

/// <summary>Credit points: one-way calls, an exception of the application's own, and calls that are cancelled.</summary>
[Alias("ported.ICreditGrain")]
public interface ICreditGrain : IGrainWithStringKey
{
    /// <summary>Adds a point. Nobody waits for it.</summary>
    [Alias("Add"), OneWay]
    Task Add();

    /// <summary>Fails with <see cref="NoCreditException"/>.</summary>
    [Alias("Spend")]
    Task Spend(int points);

    /// <summary>Points there are.</summary>
    [Alias("Get"), ReadOnly]
    Task<int> Get();

    /// <summary>Waits until it is cancelled, and then remembers that it was.</summary>
    [Alias("Wait")]
    Task Wait(CancellationToken cancellationToken);

    /// <summary>How many calls of <see cref="Wait"/> were cancelled at this activation.</summary>
    [Alias("Cancelled"), ReadOnly]
    Task<int> Cancelled();
}

/// <summary>A typical application exception: nothing tells Orleans how to serialize it.</summary>
public sealed class NoCreditException(string message, int missing) : Exception(message)
{
    /// <summary>Points that are missing.</summary>
    public int Missing { get; } = missing;
}

/// <inheritdoc cref="ICreditGrain"/>
[GrainType("ported.credit"), Reentrant]
public sealed class CreditGrain([StrongState("credit")] IStrongState<Tally> credit) : Grain, ICreditGrain
{
    private int _cancelled;

    /// <inheritdoc/>
    public Task Add() => credit.UpdateAsync(c => ++c.Count);

    /// <inheritdoc/>
    public Task Spend(int points) => throw new NoCreditException("no credit left", points - credit.Value.Count);

    /// <inheritdoc/>
    public Task<int> Get() => Task.FromResult(credit.Value.Count);

    /// <inheritdoc/>
    public async Task Wait(CancellationToken cancellationToken)
    {
        try
        {
            await Task.Delay(Timeout.Infinite, cancellationToken);
        }
        finally
        {
            _cancelled++;
        }
    }

    /// <inheritdoc/>
    public Task<int> Cancelled() => Task.FromResult(_cancelled);
}
