using System.ComponentModel.DataAnnotations;
using System.Runtime.CompilerServices;
using ActiveActive.Store;

namespace ActiveActive.Replication;

/// <summary>Finds the numbers of a state class that say nothing of how they merge: as a counter, each would lose additions.</summary>
/// <remarks>Keys, and the numbers in a list or set, need no rule: a write adds or removes them, and none replaces another.</remarks>
internal sealed class NumberRules
{
    private readonly HashSet<Type> _seen = [];
    private readonly List<string> _problems = [];

    /// <summary>Each with its path and remedy.</summary>
    public static IReadOnlyList<string> Problems(Type type, MergeShape shape)
    {
        var rules = new NumberRules();
        if (shape.Kind != MergeKind.Value) rules.Look(shape, type, StateTypeCheck.NameOf(type), "the grain's parameter", canAddUp: true, 0);
        return rules._problems;
    }

    private static bool IsNumber(Type type) =>
        !type.IsEnum && (Type.GetTypeCode(type) is >= TypeCode.SByte and <= TypeCode.Decimal
            || type == typeof(Half) || type == typeof(Int128) || type == typeof(UInt128));

    private static bool HoldsNumber(Type type)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        return IsNumber(type) || (type.IsAssignableTo(typeof(ITuple)) && type.GenericTypeArguments.Any(HoldsNumber));
    }

    /// <summary>Whether the application could put an attribute on a type's members.</summary>
    private static bool IsOwn(Type type) => !StateTypeCheck.IsFramework(type) && !type.IsDefined(typeof(OneValueAttribute), inherit: true)
        && type.Namespace?.StartsWith("Orleans", StringComparison.Ordinal) != true;

    private static bool HasRule(MergeMember member) => AddsUpMarks.PlacesOf(member.Property).Any(place =>
        AddsUpMarks.Has<LatestWinsAttribute>(place) || AddsUpMarks.Has<OneValueAttribute>(place) || AddsUpMarks.Has<KeyAttribute>(place));

    private void Look(MergeShape shape, Type declared, string at, string holder, bool canAddUp, int depth)
    {
        var type = Nullable.GetUnderlyingType(declared) ?? declared;
        if (shape.Kind is MergeKind.Sum or MergeKind.Refused or MergeKind.Items || depth > StateCodec.MaxDepth) return;
        if (HoldsNumber(type))
        {
            Report(at, holder, canAddUp && MergeShapes.RangeOf(declared) is not null);
        }
        else if (shape.Kind is MergeKind.Entries or MergeKind.List)
        {
            var entry = shape.Contract!.Type;
            var isChangedInPlace = shape.Kind == MergeKind.Entries || type.IsArray || shape.Keys.Count > 0 || !entry.IsValueType;
            if (isChangedInPlace) Look(shape.Entry, entry, $"{at}[]", holder, canAddUp && shape.Kind == MergeKind.Entries, depth + 1);
        }
        else if ((shape.Kind == MergeKind.Members || type.IsValueType) && IsOwn(type) && _seen.Add(type))
        {
            foreach (var member in shape.Inside.Members.Where(member => !HasRule(member)))
            {
                var name = StateTypeCheck.NameOf(member.Property);
                Look(
                    member.Shape, member.Property.PropertyType, $"{at}.{name}", $"{StateTypeCheck.NameOf(type)}.{name}",
                    canAddUp: member.Property.CustomConverter is null, 0);
            }
        }
    }

    private void Report(string at, string holder, bool canAddUp) => _problems.Add(
        $"{at}: a number needs a merge rule. " + (canAddUp
            ? $"Put [AddsUp] on {holder} if it counts something, or [LatestWins] to keep the later of two concurrent writes."
            : $"Put [LatestWins] on {holder} to keep the later of two concurrent writes. To count, use [AddsUp] on a whole number or a "
                + "decimal that is not nullable, or on a dictionary of them."));
}
