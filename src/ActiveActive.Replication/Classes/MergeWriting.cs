using System.Globalization;
using System.Text.Json;
using ActiveActive.Crdts;

namespace ActiveActive.Replication;

/// <summary>Changes a state so that it shows another object, and touches only the paths that differ. For one mutation.</summary>
/// <remarks>The same walk runs with two strengths. With <see cref="Rank.Assigned"/> it writes what the application has changed. With a
/// lower rank it stores what the object held anyway, such as initial values, so that any concurrent change wins over that.</remarks>
internal sealed class MergeWriting
{
    private readonly MergeCollections _collections;

    public MergeWriting(MutationContext mutation)
    {
        Edits = new(mutation);
        _collections = new(this, mutation);
    }

    public MergedEdits Edits { get; }

    /// <summary>Whether to look into what is the same too, for counters of format 1 whose initial value is not stored.</summary>
    public bool IsThorough { get; set; }

    /// <summary>Whether a sum that has changed is set to its new value. Otherwise the difference is added.</summary>
    public bool Resets { get; init; }

    /// <summary>Makes a part show its value after a change.</summary>
    /// <param name="shape">How it merges.</param>
    /// <param name="at">The part, which shows the value before the change.</param>
    /// <param name="change">The change.</param>
    /// <returns>The part afterwards.</returns>
    /// <exception cref="StateNotKeptException">A list has an entry with a missing or repeated key.</exception>
    public MergedValue Write(MergeShape shape, MergedView at, in PartChange change)
    {
        if (Json.AreSame(change.Before, change.After) && !(IsThorough && at.Value.HasOld && Json.IsThere(change.After))) return at.Value;
        if (!Json.IsThere(change.Before) || !Json.IsThere(change.After)) return Create(shape, at, change);
        if (shape.Kind == MergeKind.Sum) return Add(shape, at, change);
        // Another version of the class has stored it in another form. Only a real change replaces that, or it would undo concurrent ones.
        var isOtherForm = at.Form != shape.Form && (at.Form != Form.Old || (shape.Form == Form.Value && at.Assigned is null));
        if (isOtherForm && change.IsWeak) return at.Value;
        // A struct drops the members that only other code has, and nobody has asked for that.
        if (shape.Kind == MergeKind.Value)
            return Json.AreSame(change.Before, change.After) || (change.IsWeak && Json.Lacks(change.After, change.Before))
                ? at.Value : Edits.Assign(at, change.After.GetRawText(), change.Rank);
        if (isOtherForm) at = at.With(Create(shape, at, new(default, change.Before, Rank.Inherited)));
        if (at.Form != Form.Old) return Inside(shape, at, change);
        var changed = Inside(shape, at, change);
        // Adopted as it was: the change may have replaced every dot that tells what it is.
        return ReferenceEquals(changed, at.Value) ? changed : Edits.Adopt(at, shape.Form).With(parts: changed.Parts);
    }

    /// <summary>Gives a value to a part that has none, or has it replaced by null.</summary>
    public MergedValue Create(MergeShape shape, MergedView at, in PartChange change)
    {
        // It is stored as a whole, and another site may be taking it apart.
        if (!change.IsWeak && shape.Form != Form.Value && at is { Form: Form.Value, Text: not Json.Null }) at = at.With(Edits.Bury(at));
        if (shape.Kind == MergeKind.Value || !Json.IsThere(change.After) || (shape.Kind == MergeKind.Sum && change.IsWeak))
            return Edits.Assign(at, Json.Text(change.After), change.Rank);
        if (shape.Kind == MergeKind.Sum)
            return Write(shape, at.With(Edits.Assign(at, "0", Rank.Initial)), change with { Before = shape.New });
        at = at.With(Edits.Create(at, shape.Form, change.Rank));
        // If two sites add it, each one's changes hold against the other's initial values.
        var initial = change.IsWeak ? default : shape.New;
        if (Json.IsThere(initial)) at = at.With(Inside(shape, at, new(default, initial, Rank.Initial)));
        return Inside(shape, at, change with { Before = initial, Was = null, IsNew = true });
    }

    /// <summary>Writes the members or entries of a container.</summary>
    public MergedValue Inside(MergeShape shape, MergedView at, in PartChange change) =>
        shape.Kind == MergeKind.Members ? Members(shape, at, change) : _collections.Write(shape, at, change);

    /// <summary>Puts an object's values in the order of its members.</summary>
    /// <returns>Those of no member; null if there are none.</returns>
    private static List<JsonProperty>? Sort(MergeShape shape, JsonElement json, JsonElement[] values)
    {
        var (unknown, next) = ((List<JsonProperty>?)null, 0);
        if (json.ValueKind != JsonValueKind.Object) return null;
        foreach (var property in json.EnumerateObject())
        {
            if ((next < values.Length && property.NameEquals(shape.Members[next].Name) ? shape.Members[next] : shape.Find(property.Name))
                is { } member) (values[member.Index], next) = (property.Value, member.Index + 1);
            else if (!shape.HasProperty(property.Name)) (unknown ??= []).Add(property);
        }

        return unknown;
    }

    private MergedValue Members(MergeShape shape, MergedView at, in PartChange change)
    {
        List<KeyValuePair<string, MergedValue>>? changes = null;
        var (before, after) = (new JsonElement[shape.Members.Count], new JsonElement[shape.Members.Count]);
        Sort(shape, change.Before, before);
        // Members of other code stay as they are stored. An object that was stored as a whole brings them along.
        if (Sort(shape, change.After, after) is { } unknown && change.IsNew)
            foreach (var other in unknown)
                (changes ??= []).Add(new(other.Name, Edits.Assign(at.Part(other.Name), other.Value.GetRawText(), change.Rank)));
        foreach (var member in shape.Members)
        {
            var (was, now) = (before[member.Index], after[member.Index]);
            if (was.ValueKind == JsonValueKind.Undefined && now.ValueKind == JsonValueKind.Undefined) continue;
            if (was.ValueKind != JsonValueKind.Undefined && Json.AreSame(was, now) && !IsThorough) continue;
            var part = at.Part(member.Name);
            if (now.ValueKind == JsonValueKind.Undefined) now = member.Omitted;
            if (was.ValueKind == JsonValueKind.Undefined && part.Form != Form.None) was = member.Omitted;
            var inner = change.Into(member.Name, was, now, member.Index, member.Index);
            // A null that is written is one that the class would not start with.
            var value = part.Form == Form.None ? Create(member.Shape, part, inner) : Write(member.Shape, part, inner);
            if (!ReferenceEquals(value, part.Value)) (changes ??= []).Add(new(member.Name, value));
        }

        return at.Value.WithParts(changes);
    }

    private MergedValue Add(MergeShape shape, MergedView at, in PartChange change)
    {
        var (before, after) = (change.Before.GetDecimal(), change.After.GetDecimal());
        if (at.Assigned is null)
            at = at.With(Edits.Put(at, Role.Value, Rank.Inherited, shape.Initial.ToString(CultureInfo.InvariantCulture)));
        if (before == after) return at.Value;
        if (Resets || change.IsWeak) return Edits.Assign(at, change.After.GetRawText(), change.Rank);
        // What lies beyond the member's range goes first. As an addition, two sites would both make up for it.
        if (at.SumFrom(0) != before) at = at.With(Edits.Assign(at, change.Before.GetRawText(), change.Rank));
        var added = at.With(Edits.Add(at, change.Now ?? at.Value, CounterSums.Sum(after, -before)));
        // Near its limits, decimal rounds.
        return added.SumFrom(0) == after ? added.Value : Edits.Assign(added, change.After.GetRawText(), change.Rank);
    }
}

/// <summary>A change of one part of a state.</summary>
/// <param name="Before">Its value before; undefined if it had none.</param>
/// <param name="After">Its value afterwards.</param>
/// <param name="Rank">Of what is written.</param>
/// <param name="Now">The part in the state, if that has changed since it was read.</param>
/// <param name="Was">The objects that it had before; null if they do not matter.</param>
/// <param name="Is">The objects that it has afterwards.</param>
internal readonly record struct PartChange(
    JsonElement Before, JsonElement After, Rank Rank, MergedValue? Now = null, ObjectTree? Was = null, ObjectTree? Is = null)
{
    /// <summary>Whether the part has just been made.</summary>
    public bool IsNew { get; init; }

    public bool IsWeak => Rank != Rank.Assigned;

    /// <summary>The change of a member or entry.</summary>
    /// <param name="name">Its stored name.</param>
    /// <param name="before">Its value before.</param>
    /// <param name="after">Its value afterwards.</param>
    /// <param name="from">Its position before; -1 if it is new.</param>
    /// <param name="to">Its position afterwards.</param>
    public PartChange Into(string name, JsonElement before, JsonElement after, int from, int to) =>
        new(before, after, Rank, Now?.Part(name), Was?.Part(from), Is?.Part(to));
}
