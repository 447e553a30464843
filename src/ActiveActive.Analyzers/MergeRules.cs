using System.Collections.Generic;
using System.Linq;
using Microsoft.CodeAnalysis;

namespace ActiveActive.Analyzers;

/// <summary>
/// Finds the parts of a class that cannot be merged. The silo's check at startup is authoritative: this one sees only compile-time types
/// and stays silent when unsure.
/// </summary>
internal static class MergeRules
{
    private static readonly HashSet<string> Sets =
    [
        "System.Collections.Generic.ISet<T>", "System.Collections.Generic.IReadOnlySet<T>",
        "System.Collections.Immutable.IImmutableSet<T>"
    ];

    private static readonly HashSet<string> Dictionaries =
        ["System.Collections.Generic.IDictionary<TKey, TValue>", "System.Collections.Generic.IReadOnlyDictionary<TKey, TValue>"];

    private static readonly HashSet<string> Lists = ["System.Collections.Generic.IEnumerable<T>"];

    /// <summary>Each with member and remedy.</summary>
    public static IReadOnlyList<string> Problems(INamedTypeSymbol type)
    {
        var problems = new List<string>();
        if (type.AllInterfaces.Any(i => i.OriginalDefinition.ToDisplayString() == "ActiveActive.Crdts.IDotStore<TSelf>")) return problems;
        if (IsValue(type) && !Has(type, "OneValueAttribute"))
            problems.Add($"{type.Name} is a single value: make it a member of a class, and that the state");
        Look(type, type.Name, new HashSet<ISymbol>(SymbolEqualityComparer.Default), problems);
        return problems;
    }

    private static void Look(ITypeSymbol type, string at, HashSet<ISymbol> seen, List<string> problems)
    {
        if (IsValue(type) || type is not INamedTypeSymbol and not IArrayTypeSymbol || !seen.Add(type)) return;
        if (EntryOf(type, Dictionaries) is { } value)
        {
            Look(value, $"{at}[]", seen, problems);
            return;
        }

        if (EntryOf(type, Sets) is not null) return;
        var entry = type is IArrayTypeSymbol array ? array.ElementType : EntryOf(type, Lists);
        if (entry is null) LookAtMembers((INamedTypeSymbol)type, at, seen, problems);
        else if (!IsValue(entry) && MembersOf(entry).Any(member => Has(member.Named, "KeyAttribute")))
            Look(entry, $"{at}[]", seen, problems);
        else
            problems.Add(
                $"{at}: nothing tells which entries of a {Name(type)} are the same in two sites. Make it a set or a dictionary, "
                + $"put [Key] on the member of {Name(entry)} that identifies it, or put [OneValue] on the member that holds it "
                + $"to keep the later one as a whole");
    }

    private static void LookAtMembers(INamedTypeSymbol type, string at, HashSet<ISymbol> seen, List<string> problems)
    {
        foreach (var (named, of) in MembersOf(type))
        {
            if (Has(named, "OneValueAttribute") || Has(named, "JsonConverterAttribute")) continue;
            if (!Has(named, "AddsUpAttribute")) Look(of, $"{at}.{named.Name}", seen, problems);
            else if (!AddsUp(of) && (EntryOf(of, Dictionaries) is not { } entry || !AddsUp(entry)))
                problems.Add(
                    $"{at}.{named.Name}: a {Name(of)} does not add up. "
                    + $"[AddsUp] is for whole numbers and decimal, which are not null, and for dictionaries of them");
        }
    }

    /// <summary>The stored members of a class: its fields, named after the properties that expose them.</summary>
    private static IEnumerable<(ISymbol Named, ITypeSymbol Type)> MembersOf(ITypeSymbol type)
    {
        for (var level = type; level is not null && level.SpecialType != SpecialType.System_Object; level = level.BaseType)
        {
            var ofCompiled = !level.DeclaringSyntaxReferences.Any();
            foreach (var member in level.GetMembers())
            {
                var named = member switch
                {
                    _ when member.IsStatic => null,
                    // Private fields of a compiled class may not be visible.
                    IPropertySymbol { IsIndexer: false, SetMethod: not null } property when ofCompiled => property,
                    IFieldSymbol field => field.AssociatedSymbol ?? field,
                    _ => null,
                };
                if (named is null || IsLeftOut(named)) continue;
                yield return (named, member is IFieldSymbol { Type: var type1 } ? type1 : ((IPropertySymbol)member).Type);
            }
        }
    }

    private static bool IsLeftOut(ISymbol member) =>
        member is IEventSymbol || Has(member, "JsonIgnoreAttribute") || Has(member, "NonSerializedAttribute")
        || (member.DeclaredAccessibility != Accessibility.Public
            && Has(member.ContainingType, "GenerateSerializerAttribute") && !Has(member, "IdAttribute"));

    /// <summary>Whether a type is kept whole.</summary>
    private static bool IsValue(ITypeSymbol type) =>
        type.IsValueType || type.SpecialType is SpecialType.System_String or SpecialType.System_Object || type.TypeKind == TypeKind.Delegate
        || type is IArrayTypeSymbol { ElementType.SpecialType: SpecialType.System_Byte }
        || (type.TypeKind == TypeKind.Interface && EntryOf(type, Lists) is null)
        || (type is INamedTypeSymbol
            && type.ContainingNamespace?.ToDisplayString() is "System" or "System.Text.Json" or "System.Text.Json.Nodes")
        || Has(type, "OneValueAttribute") || Has(type, "JsonConverterAttribute") || Has(type, "JsonDerivedTypeAttribute");

    private static ITypeSymbol? EntryOf(ITypeSymbol type, HashSet<string> kinds) =>
        (type is INamedTypeSymbol self ? type.AllInterfaces.Insert(0, self) : type.AllInterfaces)
            .FirstOrDefault(i => kinds.Contains(i.OriginalDefinition.ToDisplayString()))?.TypeArguments.Last();

    private static bool AddsUp(ITypeSymbol type) =>
        type.TypeKind != TypeKind.Enum && type.SpecialType is >= SpecialType.System_SByte and <= SpecialType.System_Decimal;

    private static bool Has(ISymbol symbol, string attribute) => symbol.GetAttributes().Any(a => a.AttributeClass?.Name == attribute);

    private static string Name(ITypeSymbol type) => type.ToDisplayString(SymbolDisplayFormat.MinimallyQualifiedFormat);
}
