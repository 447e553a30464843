namespace ActiveActive.Replication;

/// <summary>
/// Marks a constructor parameter of type <see cref="IReplicatedState{T}"/>, or Orleans' <see cref="IPersistentState{TState}"/>: state
/// that both sites write and that merges.
/// </summary>
/// <param name="name">Name of the state within the grain: 1 to 64 ASCII letters, digits, <c>-</c> and <c>_</c>. Part of the stored key:
/// never change it.</param>
[AttributeUsage(AttributeTargets.Parameter)]
public sealed class ReplicatedStateAttribute(string name) : Attribute, IFacetMetadata, IImportedState
{
    /// <summary>Longest legal name, in characters.</summary>
    public const int MaxNameLength = 64;

    /// <summary>The name.</summary>
    public string Name { get; } = name;

    /// <summary>
    /// Version of the stored form, at least 1. Raise it whenever the state's type changes in a way older code cannot read; older code then
    /// leaves the state and its events alone instead of misreading them. Newer code reads older data as long as fields were only appended,
    /// as with <see cref="Crdts.Fields{T1,T2}"/>.
    /// </summary>
    public int Schema { get; init; } = 1;

    /// <summary>
    /// Names of the state's fields in the conflict ledger, in type order: those of <c>Fields</c>, counting through nested ones and map
    /// values. Unnamed fields are numbered.
    /// </summary>
    public string[] FieldNames { get; init; } = [];

    /// <summary>
    /// Name of the Orleans storage provider that held the state before migration. Keep it registered unchanged,
    /// <c>silo.Add…GrainStorage(name, …)</c>. It is only read, once per grain, on first use; both sites must answer at that time.
    /// </summary>
    public string? ImportFrom { get; init; }

    /// <summary>
    /// The state's name in <see cref="ImportFrom"/>, if different: the name in <c>[PersistentState]</c>; for a <c>Grain&lt;TState&gt;</c>
    /// it is <c>state</c>, or before Orleans 7 the full name of its class.
    /// </summary>
    public string? ImportState { get; init; }
}
