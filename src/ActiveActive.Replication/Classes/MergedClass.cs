using System.Collections.Concurrent;
using ActiveActive.Crdts;
using ActiveActive.Store;

namespace ActiveActive.Replication;

/// <summary>
/// Makes ordinary classes mergeable: each is stored and sent as a <see cref="MergedValue"/>, and a change is the difference it made.
/// </summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class MergedClass(StateCodec states)
{
    private readonly ConcurrentDictionary<(Type, bool), object> _known = new();

    public StateCodec Codec { get; } = states.WithoutComputed;

    public MergeShapes Shapes { get; } = new(states.WithoutComputed.Json);

    public MergeShapes FormatOneShapes { get; } = new(states.WithoutComputed.Json, isFormatOne: true);

    /// <summary>Whether a state was written since it was cleared.</summary>
    public static bool IsThere(MergedValue now) => new MergedView(now).Form != Form.None;

    /// <summary>Whether a type merges by itself, and is not turned into a <see cref="MergedValue"/>.</summary>
    public static bool MergesItself(Type type) =>
        type.GetInterfaces().Any(i => i.IsGenericType && i.GetGenericTypeDefinition() == typeof(IDotStore<>));

    /// <summary>Whether a state includes a site's data from before the migration.</summary>
    public static bool IsImported(MergedValue now, SiteId from) => now.Part(MergedValue.Former).Parts.ContainsKey(from.Value);

    /// <summary>The delta that records an import from each of some sites, so that none is asked again.</summary>
    public static MergedValue NoteImports(MergedValue now, IEnumerable<SiteId> sites, MutationContext mutation) => MergedValue.OfParts([new(
        MergedValue.Former,
        MergedValue.OfParts([.. sites.Where(site => !IsImported(now, site))
            .Select(site => KeyValuePair.Create(site.Value, MergedValue.Begin(mutation, "", isMark: true)))]))]);

    /// <summary>The delta that resets the state. Import marks are kept, or the data would be imported again.</summary>
    public static MergedValue Clear(MergedValue now, MutationContext mutation) => Clear(now, mutation, ClassFormat.Two);

    /// <inheritdoc cref="Clear(MergedValue, MutationContext)"/>
    public static MergedValue Clear(MergedValue now, MutationContext mutation, ClassFormat format)
    {
        var edits = new MergedEdits(mutation);
        if (format == ClassFormat.Two || now.HasNew) return edits.DeltaOf(now, edits.Remove(new(now)));
        foreach (var name in now.Parts.Keys)
            if (name != MergedValue.Former) now.Part(name).Replace(mutation);
        return MergedValue.Empty;
    }

    /// <summary>Each member that cannot be stored or merged, with the remedy.</summary>
    /// <param name="type">The state class.</param>
    /// <param name="addsUp">Whether its parameter has <see cref="AddsUpAttribute"/>.</param>
    public IReadOnlyList<string> Problems(Type type, bool addsUp = false) =>
        type.ContainsGenericParameters ? []
        : Codec.Problems(type) is { Count: > 0 } problems ? problems
        : MergeProblems.Of(type, Shapes.Of(type, addsUp), Codec.Json);

    /// <summary>Each number of a class that has no merge rule, with the remedy. Such a class can still be read and merged.</summary>
    /// <inheritdoc cref="Problems" path="/param"/>
    public IReadOnlyList<string> NumberProblems(Type type, bool addsUp) =>
        type.ContainsGenericParameters || type.IsValueType || Codec.Problems(type).Count > 0
            ? [] : NumberRules.Problems(type, Shapes.Of(type, addsUp));

    /// <summary>What reads and writes one class.</summary>
    /// <param name="addsUp">Whether its parameter has <see cref="AddsUpAttribute"/>.</param>
    public MergedClass<T> Of<T>(bool addsUp = false) where T : class =>
        (MergedClass<T>)_known.GetOrAdd((typeof(T), addsUp), static (key, all) => new MergedClass<T>(all, key.Item2), this);

    /// <inheritdoc cref="MergedClass{T}.Read"/>
    public T Read<T>(MergedValue value) where T : class => Of<T>().Read(value);

    /// <inheritdoc cref="MergedClass{T}.Change"/>
    public MergedValue Change<T>(MergedValue now, Func<T, T> change, MutationContext mutation) where T : class =>
        Of<T>().Change(now, change, mutation, ClassFormat.Two);

    /// <summary>The delta that imports a site's former state, which is null if it had none.</summary>
    public MergedValue Import<T>(MergedValue now, SiteId from, T? former, MutationContext mutation) where T : class =>
        Of<T>().Import(now, [(from, former)], mutation, ClassFormat.Two);
}

/// <summary>The formats of state classes.</summary>
internal enum ClassFormat
{
    /// <summary>For as long as a silo may run that reads no other.</summary>
    One = 1,

    Two = 2,
}
