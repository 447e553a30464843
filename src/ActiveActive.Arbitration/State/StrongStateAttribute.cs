using Orleans;

namespace ActiveActive;

/// <summary>
/// Marks the constructor parameter of a grain class, an <see cref="IStrongState{T}"/> or Orleans' <c>IPersistentState</c> or
/// <c>ITransactionalState</c>, as strong state: one owner at a time, linearizable, and not acknowledged before every store of the in-sync
/// set has it (S1, S2).
/// </summary>
/// <param name="name">Names the state within the grain class; part of what is stored. 1 to 64 characters of <c>a-z</c>, <c>0-9</c> and
/// '-'.</param>
/// <remarks>
/// <para>A grain class with such a parameter is placed on the silo that holds the grain's group, and is reentrant: its calls interleave
/// wherever it awaits, so that one write is prepared while the last one travels. Keep what must not interleave inside one operation.</para>
/// <para>Several parameters of one class are several states that are committed independently of each other, unless a transaction
/// changes them.</para>
/// </remarks>
[AttributeUsage(AttributeTargets.Parameter)]
public sealed class StrongStateAttribute(string name) : Attribute, IFacetMetadata, IImportedState
{
    /// <summary>The name.</summary>
    public string Name { get; } = name;

    /// <summary>
    /// Name of the Orleans storage that had the state before the application moved in. The silo needs it as it was, <c>silo.Add…GrainStorage(name,
    /// …)</c>, and only reads it: once for each grain, when it is used for the first time. Both sites have to answer then.
    /// </summary>
    public string? ImportFrom { get; init; }

    /// <summary>
    /// Name that the state had in <see cref="ImportFrom"/>, if it was another: that of <c>[PersistentState]</c>; of a <c>Grain&lt;TState&gt;</c>
    /// it is <c>state</c>, and before Orleans 7 the full name of its class.
    /// </summary>
    public string? ImportState { get; init; }
}
