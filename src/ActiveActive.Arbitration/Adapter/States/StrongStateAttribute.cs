using Orleans;

namespace ActiveActive;

/// <summary>
/// Marks the constructor parameter of a grain class, an <see cref="IStrongState{T}"/> or Orleans' <c>IPersistentState</c> or
/// <c>ITransactionalState</c>, as strong state: one owner at a time, linearizable, and not acknowledged before every store of the in-sync
/// set has it (S1, S2).
/// </summary>
/// <param name="name">Names the state within the grain class; part of what is stored. 1 to 64 ASCII letters, digits, '-', '_' or
/// '.'.</param>
/// <remarks>
/// <para>A grain class with such a parameter is placed on its group's holder. With an <c>IPersistentState</c> it takes turns, as in
/// Orleans. Otherwise it is reentrant: its calls interleave at every await, so one write is prepared while the previous is in flight. Keep
/// anything that must not interleave inside one operation.</para>
/// <para>Several parameters of one class are separate states, committed independently unless a transaction changes them.</para>
/// </remarks>
[AttributeUsage(AttributeTargets.Parameter)]
public sealed class StrongStateAttribute(string name) : Attribute, IFacetMetadata, IImportedState
{
    /// <summary>The name.</summary>
    public string Name { get; } = name;

    /// <summary>
    /// Name of the Orleans storage that held the state before migration. Keep it registered as before, <c>silo.Add…GrainStorage(name,
    /// …)</c>. It is only read, once per grain on first use; both sites must be reachable then.
    /// </summary>
    public string? ImportFrom { get; init; }

    /// <summary>
    /// The state's name in <see cref="ImportFrom"/>, if different: the <c>[PersistentState]</c> name; for a <c>Grain&lt;TState&gt;</c> it
    /// is <c>state</c>, or before Orleans 7 the full name of its class.
    /// </summary>
    public string? ImportState { get; init; }

    /// <summary>Whether it stands for a <c>[TransactionalState]</c>, which is imported as section <c>Sharing</c> says.</summary>
    internal bool IsStandIn { get; init; }
}
