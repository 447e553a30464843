using System.Collections.Generic;
using System.Linq;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using static ActiveActive.Analyzers.StateSymbols;

namespace ActiveActive.Analyzers;

/// <summary>
/// Finds the parts of a class that cannot be stored or merged, as the silo does at startup. A test holds the two together.
/// </summary>
internal static class MergeRules
{
    public const string AddsUp = "AddsUpAttribute";
    public const string LatestWins = "LatestWinsAttribute";
    public const string OneValue = "OneValueAttribute";
    public const string Converter = "JsonConverterAttribute";

    /// <summary>Each with member and remedy.</summary>
    /// <param name="type">The state.</param>
    /// <param name="asking">The grain's parameter.</param>
    public static IReadOnlyList<string> Problems(ITypeSymbol type, IParameterSymbol asking)
    {
        var addsUp = Has(asking, AddsUp);
        var (problems, name) = (new List<string>(), Name(type));
        if (type.TypeKind is TypeKind.TypeParameter or TypeKind.Error) return problems;
        if (type.AllInterfaces.Any(i => i.OriginalDefinition.ToDisplayString() == "ActiveActive.Crdts.IDotStore<TSelf>"))
            return addsUp ? [$"{name} merges by itself: remove [AddsUp]"] : problems;
        LookAtStorage(type, name, new(SymbolEqualityComparer.Default), problems);
        if (problems.Count > 0) return problems;
        if (addsUp) return Counts(type) ? problems : [NotCounting(name, type)];
        if (type.IsValueType || (IsWhole(type) && (Inherits(type, OneValue) || CounterIn(type) is null)))
            return [$"{name} is a single value: make it a member of a class, and that the state"];
        if (NeededBy(type) is { } parameter)
            problems.Add(
                $"{name} cannot be constructed without '{parameter}', but a grain starts with an empty state: give the parameter a default "
                + "value, or the class a constructor without parameters");
        Look(type, name, new(SymbolEqualityComparer.Default), problems);
        if (!Has(asking, LatestWins)) problems.AddRange(NumberRules.Problems(type));
        return problems;
    }

    private static void LookAtStorage(ITypeSymbol type, string at, HashSet<ISymbol> seen, List<string> problems)
    {
        type = WithoutNull(type);
        if (type.TypeKind == TypeKind.Interface && NamespaceOf(type) is "Orleans" or "Orleans.Runtime"
            && (type.Name is "IAddressable" || type.Name.StartsWith("IGrain", System.StringComparison.Ordinal)))
            problems.Add($"{at} cannot be stored: an {type.Name} may be any grain. Declare the member as the grain's own interface");
        if (IsLeaf(type) || Has(type, Converter) || !seen.Add(type)) return;
        if (NotStored(type) is { } reason) problems.Add($"{at} cannot be stored: {reason}");
        else if (EntryOf(type) is { } entry) LookAtStorage(entry, $"{at}[]", seen, problems);
        else if (!IsUnion(type) && (!NamespaceOf(type).StartsWith("System", System.StringComparison.Ordinal) || type.IsTupleType))
            foreach (var member in MembersOf(type).Where(member => !member.Has(Converter) && !member.Has("JsonExtensionDataAttribute")))
                LookAtStorage(member.Type, $"{at}.{member.Name}", seen, problems);
        foreach (var derived in DerivedFrom(type)) LookAtStorage(derived, $"{at}({derived.Name})", seen, problems);
    }

    private static string? NotStored(ITypeSymbol type)
    {
        if (type.SpecialType == SpecialType.System_Object || (NamespaceOf(type) is "System.Collections" && type.Name != "BitArray"))
            return "an object may be anything, and what is stored does not name types. Declare the type it is";
        if (type.TypeKind == TypeKind.Delegate)
            return "code cannot be stored. Put [JsonIgnore] on the member, and set it when the grain is activated";
        if (IsBehaviour(type))
            return $"a {Name(type)} has no value that could be stored. Put [JsonIgnore] on the member, or keep what it is made from";
        if ((NamespaceOf(type), type.Name) is ("System.Collections.Generic", "PriorityQueue"))
            return $"a {Name(type)} has private parts that cannot be accessed. Keep a list, or give the member a [JsonConverter]";
        if (DictionaryOf(type)?.TypeArguments[0] is { } key && !IsLeaf(key) && !Has(key, Converter)
            && !NamespaceOf(key).StartsWith("ActiveActive", System.StringComparison.Ordinal))
            return $"a {Name(key)} cannot be a key. Use a string, a number or an enum as the key, or keep a list of pairs";
        return type.IsAbstract && EntryOf(type) is null && !DerivedFrom(type).Any()
            ? $"what is stored does not name types. Put [JsonDerivedType(typeof(…), \"a name\")] on {Name(type)} for each class it may be"
            : null;
    }

    private static bool IsBehaviour(ITypeSymbol? type) => type is not null
        && ((NamespaceOf(type), type.Name) is ("System", "Exception" or "Lazy" or "Type") or ("System.IO", "Stream")
            or ("System.Threading.Tasks", "Task") or ("System.Text", "StringBuilder") || IsBehaviour(type.BaseType));

    private static void Look(ITypeSymbol type, string at, HashSet<ISymbol> seen, List<string> problems)
    {
        type = WithoutNull(type);
        if (IsLeaf(type) || Inherits(type, OneValue)) return;
        if (IsWhole(type) || (IsSet(type) && !HasIdentities(type)))
        {
            if (CounterIn(type) is { } counter) problems.Add(NotInside(at, counter));
        }
        else if (EntryOf(type) is { } entry)
        {
            if (IsKeyed(type) && !HasKey(entry))
                problems.Add($"{at}: two sites may add one key. Put [Key] on the member of {Name(entry)} that is its key");
            else if (seen.Add(type)) Look(entry, $"{at}[]", seen, problems);
        }
        else if ((!type.IsValueType || CounterIn(type) is not null) && seen.Add(type))
        {
            LookAtMembers(type, at, seen, problems);
        }
    }

    private static void LookAtMembers(ITypeSymbol type, string at, HashSet<ISymbol> seen, List<string> problems)
    {
        var members = MembersOf(type).ToList();
        problems.AddRange(PlacesIn(type)
            .Where(place => Has(place, AddsUp) && !members.Exists(member => member.Places.Contains(place, SymbolEqualityComparer.Default))
                && !(place is IParameterSymbol && IsKeptByCompiler(type, place)))
            .Select(place => $"{at}.{place.Name}: it has [AddsUp], but is not stored. Put it on the member that holds the number"));
        foreach (var member in members)
        {
            var path = $"{at}.{member.Name}";
            if (member.Has("JsonExtensionDataAttribute"))
                problems.Add(
                    $"{path}: [JsonExtensionData] has no declared members to merge by. Make it a dictionary without the attribute");
            else if (member.Has(AddsUp) && new[] { OneValue, Converter, LatestWins }.FirstOrDefault(member.Has) is { } other)
                problems.Add($"{path}: [AddsUp] contradicts [{other.Replace("Attribute", "")}]. Remove one of them");
            else if (member.Has(AddsUp) && !Counts(member.Type)) problems.Add(NotCounting(path, member.Type));
            else if (member.Has(AddsUp) || member.Has(OneValue)) continue;
            else if (!member.Has(Converter)) Look(member.Type, path, seen, problems);
            else if (CounterIn(member.Type) is { } counter) problems.Add(NotInside(path, counter));
        }
    }

    /// <summary>A primary constructor's parameter may be kept in a field that symbols do not show.</summary>
    private static bool IsKeptByCompiler(ITypeSymbol type, ISymbol parameter) => !type.IsRecord
        && parameter.ContainingSymbol.DeclaringSyntaxReferences.Any(at => at.GetSyntax() is TypeDeclarationSyntax);

    /// <summary>A counter anywhere in a type, other than within <c>[OneValue]</c>; null if there is none.</summary>
    private static string? CounterIn(ITypeSymbol type, HashSet<ISymbol>? seen = null)
    {
        type = WithoutNull(type);
        if (IsLeaf(type) || Inherits(type, OneValue) || !(seen ??= new(SymbolEqualityComparer.Default)).Add(type)) return null;
        if (EntryOf(type) is { } entry) return CounterIn(entry, seen);
        if (PlacesIn(type).FirstOrDefault(place => Has(place, AddsUp)) is { } mark) return $"{Name(type)}.{mark.Name}";
        return DerivedFrom(type).Concat(MembersOf(type).Where(member => !member.Has(OneValue)).Select(member => member.Type))
            .Select(part => CounterIn(part, seen)).FirstOrDefault(found => found is not null);
    }

    public static bool HasKey(ITypeSymbol type) => !IsLeaf(type) && PlacesIn(type).Any(place => Has(place, "KeyAttribute"));

    private static bool IsKeyed(ITypeSymbol? type) => type is not null && (type.Name == "KeyedCollection" || IsKeyed(type.BaseType));

    /// <summary>Whether a set merges as a list, because its items are told apart by something other than their content.</summary>
    public static bool HasIdentities(ITypeSymbol set) =>
        NamespaceOf(set) is not ("System.Collections.Immutable" or "System.Collections.Frozen")
        && set.Name != "SortedSet" && EntryOf(set) is { } item
            && (HasKey(item) || (!item.IsValueType && !IsWhole(item) && !Compares(item)));

    private static bool Compares(ITypeSymbol? type) => type is { SpecialType: not SpecialType.System_Object }
        && (type.GetMembers("Equals").Length > 0 || Compares(type.BaseType));

    public static bool IsWhole(ITypeSymbol type) =>
        IsLeaf(type) || Inherits(type, OneValue) || Has(type, Converter) || DerivedFrom(type).Any();

    private static bool Counts(ITypeSymbol type) => type.TypeKind == TypeKind.TypeParameter
        || (type.TypeKind != TypeKind.Enum && type.SpecialType is >= SpecialType.System_SByte and <= SpecialType.System_Decimal)
        || (DictionaryOf(type)?.TypeArguments[1] is { } entry && !SymbolEqualityComparer.Default.Equals(entry, type) && Counts(entry));

    /// <summary>A parameter that the serializer's choice of constructor requires.</summary>
    private static string? NeededBy(ITypeSymbol type)
    {
        if (type is not INamedTypeSymbol named || EntryOf(type) is not null) return null;
        var visible = named.InstanceConstructors.Where(made => made.DeclaredAccessibility == Accessibility.Public).ToList();
        var chosen = named.InstanceConstructors.FirstOrDefault(made => Has(made, "JsonConstructorAttribute"))
            ?? (visible.Count == 1 ? visible[0] : null);
        // One that does not match the properties is not called at all.
        return chosen is null
            || !chosen.Parameters.All(p => PlacesIn(type).OfType<IPropertySymbol>().Any(property => SameName(property, p)))
            ? null
            : chosen.Parameters.FirstOrDefault(p => !p.HasExplicitDefaultValue && (p.Type.IsValueType
                ? SymbolEqualityComparer.Default.Equals(WithoutNull(p.Type), p.Type)
                : p.NullableAnnotation == NullableAnnotation.NotAnnotated))?.Name;
    }

    private static string NotCounting(string at, ITypeSymbol type) =>
        $"{at}: a {Name(type)} does not add up. [AddsUp] is for whole numbers and decimal, which are not null, and for dictionaries "
        + "of them";

    private static string NotInside(string at, string counter) =>
        $"{at}: {counter} cannot add up, because it is inside something that merges as a whole. Use a dictionary or a list of one "
        + "class, or put [OneValue] on the member to keep the later value";
}
