using Shop.Contracts;

namespace ActiveActive.Silo.Trials;

/// <summary>A register in Orleans' own grain state, in the same store as everything else.</summary>
[GrainType("test.plain-register"), SiteLocal]
internal sealed class PlainRegisterGrain(
    [PersistentState("register")] IPersistentState<PlainRegisterState> register, IGrainContext context) : IGrainBase, IPlainRegisterGrain
{
    public IGrainContext GrainContext => context;

    public Task<PlainRegister> Get(CancellationToken cancellationToken) => Task.FromResult(Shown());

    public async Task<PlainRegister> Set(long value, CancellationToken cancellationToken)
    {
        KeyText.Check("key", this.GetPrimaryKeyString());
        register.State = new() { Value = value, Version = register.State.Version + 1 };
        await register.WriteStateAsync(cancellationToken);
        return Shown();
    }

    private PlainRegister Shown() => new(register.State.Value, register.State.Version);
}

/// <summary>What <see cref="PlainRegisterGrain"/> keeps.</summary>
internal sealed class PlainRegisterState
{
    /// <summary>Its value; null until it is written.</summary>
    public long? Value { get; set; }

    /// <summary>Number of writes.</summary>
    public long Version { get; set; }
}
