using ActiveActive;
using Orleans.Concurrency;

namespace Ported;

/// <summary>A register whose every call chaos records.</summary>
[Alias("ported.IRegisterGrain")]
public interface IRegisterGrain : IGrainWithStringKey
{
    /// <summary>Its value; null until it is written.</summary>
    [Alias("Get"), ReadOnly]
    Task<long?> Get();

    /// <summary>Writes.</summary>
    [Alias("Set")]
    Task Set(long value, OperationId id);

    /// <summary>Writes if it has the value that is expected; else fails with <see cref="NotExpectedException"/>.</summary>
    [Alias("CompareAndSet")]
    Task CompareAndSet(long? from, long to, OperationId id);
}

/// <summary>A register has another value than its caller expects. An exception that nobody told Orleans how to serialize.</summary>
public sealed class NotExpectedException(string message) : Exception(message);

/// <inheritdoc cref="IRegisterGrain"/>
/// <remarks>Uses its state from the first line, like grains written for a single cluster.</remarks>
[GrainType("ported.register")]
public sealed class RegisterGrain([StrongState("register")] IStrongState<Register> register) : Grain, IRegisterGrain
{
    private long _writes = -1;

    /// <inheritdoc/>
    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        _writes = register.Value.Writes;
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task<long?> Get() => register.Value.Writes >= _writes
        ? Task.FromResult(register.Value.Value)
        : throw new InvalidOperationException($"{register.Value.Writes} writes; there were {_writes} when the grain was activated.");

    /// <inheritdoc/>
    public Task Set(long value, OperationId id) => register.UpdateAsync(r => r.Set(value), id);

    /// <inheritdoc/>
    public Task CompareAndSet(long? from, long to, OperationId id) => register.UpdateAsync(
        r => r.Value == from ? r.Set(to) : throw new NotExpectedException($"the register has {r.Value}, not {from}"), id);
}

/// <summary>What a register keeps.</summary>
public sealed class Register
{
    /// <summary>Its value; null until it is written.</summary>
    public long? Value { get; set; }

    /// <summary>How often it was written.</summary>
    public long Writes { get; set; }

    /// <summary>Writes; answers how often that has happened.</summary>
    public long Set(long value)
    {
        Value = value;
        return ++Writes;
    }
}
