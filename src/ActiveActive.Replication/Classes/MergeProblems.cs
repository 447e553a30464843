using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ActiveActive.Store;

namespace ActiveActive.Replication;

/// <summary>Finds the parts of a state class that cannot merge.</summary>
internal static class MergeProblems
{
    /// <summary>Each with member, reason and remedy.</summary>
    public static IReadOnlyList<string> Of(Type type, MergeShape shape, JsonSerializerOptions json)
    {
        var (problems, name) = (new List<string>(), StateTypeCheck.NameOf(type));
        if (shape.Kind is MergeKind.Value or MergeKind.Sum || type.IsValueType)
            problems.Add($"{name} is a single value: make it a member of a class, and use that class as the state.");
        else if (NeededBy(json.GetTypeInfo(type)) is { } parameter)
            problems.Add(
                $"{name} cannot be constructed without '{parameter}', but a grain starts with an empty state: give the parameter a "
                + "default value, or the class a constructor without parameters.");
        Look(shape, name, [], problems);
        return problems;
    }

    private static void Look(MergeShape shape, string at, HashSet<MergeShape> seen, List<string> problems)
    {
        if (shape.Kind == MergeKind.Refused) problems.Add($"{at}: {shape.Reason}");
        if (!seen.Add(shape)) return;
        if (shape.Kind == MergeKind.Members)
            problems.AddRange(AddsUpMarks.Idle(shape.Contract!).Select(
                name => $"{at}.{name}: it has [AddsUp], but is not stored. Put the attribute on the member that holds the number."));
        foreach (var member in shape.Members) Look(member.Shape, $"{at}.{StateTypeCheck.NameOf(member.Property)}", seen, problems);
        if (shape.Kind is MergeKind.Entries or MergeKind.List) Look(shape.Entry, $"{at}[]", seen, problems);
    }

    /// <summary>A parameter required to construct the object.</summary>
    private static string? NeededBy(JsonTypeInfo info) => info.Kind != JsonTypeInfoKind.Object ? null
        : info.Properties.Select(p => p.AssociatedParameter).FirstOrDefault(p => p is { HasDefaultValue: false, IsNullable: false })?.Name;
}
