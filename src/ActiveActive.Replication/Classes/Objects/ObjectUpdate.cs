using System.Reflection;
using System.Text.Json;
using ActiveActive.Crdts;
using ActiveActive.Store;

namespace ActiveActive.Replication;

/// <summary>Makes the object that a grain holds equal to another, in place, so that every reference into it stays good.</summary>
internal static class ObjectUpdate
{
    private static readonly Func<object, object> Clone = typeof(object)
        .GetMethod(nameof(MemberwiseClone), BindingFlags.Instance | BindingFlags.NonPublic)!.CreateDelegate<Func<object, object>>();

    /// <summary>Updates a whole state.</summary>
    /// <param name="shape">How it merges.</param>
    /// <param name="held">The grain's object.</param>
    /// <param name="model">What it is to become; its parts are used up.</param>
    /// <param name="isDeep">Whether the objects inside it are updated too, and not replaced.</param>
    /// <returns>The grain's object, unless that is immutable.</returns>
    public static object Apply(MergeShape shape, HeldPart held, HeldPart model, bool isDeep)
    {
        if (Json.AreSame(held.Json, model.Json)) return held.Instance!;
        return shape.Kind == MergeKind.Members
            ? Members(shape, held, model, isDeep, isPinned: !shape.Members.All(IsReadOnly)) : Entries(shape, held, model, isDeep);
    }

    /// <summary>Notes for each object of one value the object that has its path in another.</summary>
    public static void Pair(MergeShape shape, HeldPart from, HeldPart to, Dictionary<object, object> pairs)
    {
        if (!Json.IsThere(from.Json) || !Json.IsThere(to.Json)) return;
        pairs[from.Instance!] = to.Instance!;
        if (!shape.HasIdentities) return;
        foreach (var member in shape.Members) Pair(member.Shape, from.Member(member), to.Member(member), pairs);
        if (shape.Collection is null) return;
        var others = to.Entries(shape).Where(entry => entry.Name is not null).DistinctBy(entry => entry.Name).ToDictionary(e => e.Name!);
        foreach (var (name, part) in from.Entries(shape))
            if (name is not null && others.TryGetValue(name, out var other)) Pair(shape.Entry, part, other.Part, pairs);
    }

    private static object? Update(MergeShape shape, HeldPart held, HeldPart model)
    {
        if (Json.AreSame(held.Json, model.Json) && (Json.IsThere(held.Json) || Equals(held.Instance, model.Instance))) return held.Instance;
        if (!Json.IsThere(held.Json) || !Json.IsThere(model.Json)) return model.Instance;
        // It merges as a whole, but the grain may hold it all the same.
        if (shape.InsideOf is { } inside && held.Instance is not ValueType && held.Instance!.GetType() == model.Instance!.GetType())
            shape = shape.Inside.Kind == MergeKind.Members ? inside(held.Instance.GetType()) : shape.Inside;
        if (shape.Form == Form.Value) return model.Instance;
        return shape.Kind == MergeKind.Members
            ? Members(shape, held, model, isDeep: true, isPinned: false) : Entries(shape, held, model, isDeep: true);
    }

    private static bool IsReadOnly(MergeMember member) =>
        member.Property.Set is null || StateObject.FieldsOf(member.Property) is [{ IsInitOnly: true }];

    /// <remarks>An object whose read-only member changes may be shared, so a copy takes its place, unless it is pinned.</remarks>
    private static object Members(MergeShape shape, HeldPart held, HeldPart model, bool isDeep, bool isPinned)
    {
        var (updated, contract) = (held.Instance is ValueType ? Clone(held.Instance) : held.Instance!, shape.Contract!);
        foreach (var member in shape.Members)
        {
            var (was, wanted) = (held.Member(member), model.Member(member));
            if (Json.AreSame(was.Json, wanted.Json)) continue;
            var value = isDeep ? Update(member.Shape, was, wanted) : wanted.Instance;
            // Asked again: a getter may hand out copies.
            if (ReferenceEquals(value, member.Property.Get!(updated))) continue;
            if (!isPinned && IsReadOnly(member) && ReferenceEquals(updated, held.Instance)) updated = Clone(updated);
            if (member.Property.Set is { } set) set(updated, value);
            else if (StateObject.FieldsOf(member.Property) is [var field] && field.FieldType == member.Property.PropertyType)
                field.SetValue(updated, value);
            else return model.Instance!;
        }

        if (contract.Properties is [.., { IsExtensionData: true, Get: { } unknown, Set: { } keep }]
            && (unknown(model.Instance!) ?? unknown(held.Instance!)) is not null)
            keep(updated, unknown(model.Instance!) ?? new Dictionary<string, JsonElement>());
        OrleansAttributes.Reload(contract, updated, model.Instance!);
        return updated;
    }

    private static object Entries(MergeShape shape, HeldPart held, HeldPart model, bool isDeep)
    {
        var (had, wanted) = (held.Entries(shape), model.Entries(shape));
        var named = new Dictionary<string, HeldPart>(StringComparer.Ordinal);
        foreach (var (name, part) in had)
            if (name is not null && isDeep) named[name] = part;
        var values = Array.ConvertAll(wanted, entry => entry.Name is { } name && named.Remove(name, out var own)
            ? Update(shape.Entry, own, entry.Part) : entry.Part.Instance);
        // A call that enumerates it meanwhile is disturbed only if it must be.
        var isSame = had.Length == wanted.Length
            && had.Index().All(e => e.Item.Name == wanted[e.Index].Name && ReferenceEquals(e.Item.Part.Instance, values[e.Index]));
        return isSame ? held.Instance! : shape.Collection!.Refill(held.Instance!, model.Instance!, values);
    }
}

/// <summary>A part of a state in its three forms.</summary>
/// <param name="Instance">As an object.</param>
/// <param name="Json">As that is serialized.</param>
/// <param name="View">As it is stored.</param>
internal readonly record struct HeldPart(object? Instance, JsonElement Json, MergedView View)
{
    public HeldPart Member(MergeMember member) =>
        new(member.Property.Get!(Instance!), Replication.Json.Member(Json, member.Name), View.Part(member.Name));

    /// <summary>The entries of a collection, each with what identifies it; null if nothing does.</summary>
    public (string? Name, HeldPart Part)[] Entries(MergeShape shape)
    {
        var (values, view) = (shape.Collection!.ValuesOf(Instance!), View);
        if (shape.Kind == MergeKind.Entries)
            return [.. Replication.Json.Properties(Json).Select((entry, at) =>
                ((string?)entry.Name, new HeldPart(values[at], entry.Value, view.Part(MergeReading.NameOf(entry.Name)))))];
        var stored = shape.Kind == MergeKind.List && view.Form != Form.Value ? MergeReading.Entries(shape, view) : [];
        return [.. Replication.Json.Entries(Json).Select((entry, at) => stored.Count == values.Length
            ? (stored[at].Name, new HeldPart(values[at], entry, stored[at].View))
            : (shape.Keys is [] ? entry.GetRawText() : shape.KeyOf(entry), new HeldPart(values[at], entry, new(MergedValue.Empty))))];
    }
}

/// <summary>An update has stopped half way, so the object must not be written.</summary>
internal sealed class ObjectUpdateException(string message) : Exception(message);
