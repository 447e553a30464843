using ActiveActive.Crdts;

namespace ActiveActive.Replication;

/// <summary>The objects that a state had when it was serialized, in the order of its JSON: they identify a list's entries.</summary>
/// <param name="Instance">The object; null for a struct.</param>
/// <param name="Parts">Its members or entries; null for those that do not matter.</param>
internal sealed record ObjectTree(object? Instance, ObjectTree?[] Parts)
{
    /// <summary>The objects of a value; null if none of them matters.</summary>
    /// <param name="shape">How it merges.</param>
    /// <param name="value">The value, which the serializer has accepted.</param>
    /// <param name="standIns">Objects to note in place of its own.</param>
    public static ObjectTree? Of(MergeShape shape, object? value, IReadOnlyDictionary<object, object>? standIns = null) =>
        value is null || !shape.HasIdentities ? null : Walk(shape, value, standIns);

    public ObjectTree? Part(int at) => (uint)at < Parts.Length ? Parts[at] : null;

    private static ObjectTree Walk(MergeShape shape, object value, IReadOnlyDictionary<object, object>? standIns)
    {
        var instance = value is ValueType ? null : standIns?.GetValueOrDefault(value) ?? value;
        if (!shape.HasIdentities || shape.Collection?.IsDefault(value) == true) return new(instance, []);
        if (shape.Kind == MergeKind.Members)
            return new(instance, [.. shape.Members.Select(member => member.Shape.HasIdentities
                ? Of(member.Shape, member.Property.Get!(value), standIns) : null)]);
        return new(instance, !shape.HasObjects ? [] : Array.ConvertAll(
            shape.Collection!.ValuesOf(value), entry => entry is null ? null : Walk(shape.Entry, entry, standIns)));
    }
}
