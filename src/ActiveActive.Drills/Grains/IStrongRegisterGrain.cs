using ActiveActive;
using Orleans.Concurrency;

// Released under this name; clients and silos of several versions rely on it.
namespace Shop.Contracts;

/// <summary>A register for black-box tests. Consistency: strong, linearizable. Uses what the shop uses and nothing else.</summary>
[Alias("test.IStrongRegisterGrain")]
public interface IStrongRegisterGrain : IGrainWithStringKey
{
    /// <summary>The register.</summary>
    [ReadOnly, Alias("Get")]
    Task<StrongRegister> Get(CancellationToken cancellationToken = default);

    /// <summary>Writes.</summary>
    /// <param name="value">Any integer.</param>
    /// <param name="operation">The same id and value take effect once, at either site, within 24 h.</param>
    /// <param name="cancellationToken">Stops waiting; the change may still happen.</param>
    /// <exception cref="ConflictException">The operation id was used for another change.</exception>
    [Alias("Set")]
    Task<StrongRegister> Set(long value, OperationId operation = default, CancellationToken cancellationToken = default);

    /// <summary>Writes if the register has the expected value.</summary>
    /// <param name="from">The expected value; null expects a register that was never written.</param>
    /// <param name="to">The new value.</param>
    /// <param name="operation">The same id and values take effect once, at either site, within 24 h.</param>
    /// <param name="cancellationToken">Stops waiting; the change may still happen.</param>
    /// <exception cref="ConflictException">The value differs, or the operation id was used for another change.</exception>
    [Alias("CompareAndSet")]
    Task<StrongRegister> CompareAndSet(long? from, long to, OperationId operation = default, CancellationToken cancellationToken = default);
}

/// <summary>The same grain as <see cref="IStrongRegisterGrain"/>, which is released and so cannot get another method.</summary>
[Alias("test.IClearableRegister")]
internal interface IClearableRegister : IGrainWithStringKey
{
    /// <summary>Deletes its state, so that it is as if it had never been written.</summary>
    [Alias("Clear")]
    Task Clear(OperationId operation = default, CancellationToken cancellationToken = default);
}

/// <summary>A register as callers see it.</summary>
/// <param name="Value">Its value; null when it was never written.</param>
/// <param name="Version">Grows by one with every write.</param>
/// <param name="Epoch">Ownership epoch under which it was read.</param>
/// <param name="Owner">Id of the site that owns it.</param>
[GenerateSerializer, Immutable, Alias("test.StrongRegister")]
public sealed record StrongRegister(
    [property: Id(0)] long? Value,
    [property: Id(1)] long Version,
    [property: Id(2)] long Epoch,
    [property: Id(3)] string Owner);
