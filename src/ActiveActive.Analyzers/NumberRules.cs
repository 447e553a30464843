using System;
using System.Collections.Generic;
using System.Linq;
using Microsoft.CodeAnalysis;
using static ActiveActive.Analyzers.MergeRules;
using static ActiveActive.Analyzers.StateSymbols;

namespace ActiveActive.Analyzers;

/// <summary>Finds the numbers of a state class that have no merge rule, as the silo does at startup.</summary>
internal sealed class NumberRules
{
    private const int MaxDepth = 16;

    private static readonly string[] Rules = [AddsUp, LatestWins, OneValue, "KeyAttribute"];

    private readonly HashSet<ISymbol> _seen = new(SymbolEqualityComparer.Default);
    private readonly List<string> _problems = [];

    /// <summary>Each with its path and remedy.</summary>
    public static IReadOnlyList<string> Problems(ITypeSymbol type)
    {
        var rules = new NumberRules();
        rules.Look(type, Name(type), "the grain's parameter", canAddUp: true, 0);
        return rules._problems;
    }

    private static bool HoldsNumber(ITypeSymbol type)
    {
        type = WithoutNull(type);
        return type.SpecialType is >= SpecialType.System_SByte and <= SpecialType.System_Double
            || (NamespaceOf(type) is "System" && type.Name is "Half" or "Int128" or "UInt128")
            || (NamespaceOf(type) is "System" && type is INamedTypeSymbol { Name: "ValueTuple" or "Tuple" } tuple
                && tuple.TypeArguments.Any(HoldsNumber));
    }

    /// <summary>Whether a property's accessors name a field. The two are then one stored member, and a rule may stand on either.</summary>
    private static bool IsBehind(StoredMember field, StoredMember property) =>
        field.Places[0] is IFieldSymbol { AssociatedSymbol: null } && property.Places[0] is IPropertySymbol shown
        && shown.DeclaringSyntaxReferences.Any(at => at.GetSyntax().DescendantTokens().Any(token => token.ValueText == field.Name));

    private void Look(ITypeSymbol declared, string at, string holder, bool canAddUp, int depth)
    {
        var type = WithoutNull(declared);
        if (HoldsNumber(type))
            Report(at, holder, canAddUp && declared.SpecialType is >= SpecialType.System_SByte and <= SpecialType.System_Decimal);
        else if (IsWhole(type) || depth > MaxDepth || type is IArrayTypeSymbol { Rank: > 1 } || (IsSet(type) && !HasIdentities(type)))
            return;
        else if (EntryOf(type) is { } entry) LookAtEntries(type, entry, at, holder, canAddUp, depth);
        else if (!NamespaceOf(type).StartsWith("System", StringComparison.Ordinal) && _seen.Add(type)) LookAtMembers(type, at);
    }

    private void LookAtEntries(ITypeSymbol type, ITypeSymbol entry, string at, string holder, bool canAddUp, int depth)
    {
        var isDictionary = DictionaryOf(type) is not null;
        var isChangedInPlace = isDictionary || type is IArrayTypeSymbol || HasKey(entry) || !entry.IsValueType;
        if (isChangedInPlace) Look(entry, $"{at}[]", holder, canAddUp && isDictionary, depth + 1);
    }

    private void LookAtMembers(ITypeSymbol type, string at)
    {
        var members = MembersOf(type).ToList();
        foreach (var member in members)
        {
            if (members.Exists(property => IsBehind(member, property))) continue;
            if (members.Exists(place => (place == member || IsBehind(place, member)) && Rules.Any(place.Has))) continue;
            if (member.Has(Converter) && !HoldsNumber(member.Type)) continue;
            Look(member.Type, $"{at}.{member.Name}", $"{Name(type)}.{member.Name}", canAddUp: !member.Has(Converter), 0);
        }
    }

    private void Report(string at, string holder, bool canAddUp) => _problems.Add(
        $"{at}: a number needs a merge rule. " + (canAddUp
            ? $"Put [AddsUp] on {holder} if it counts something, or [LatestWins] to keep the later of two concurrent writes"
            : $"Put [LatestWins] on {holder} to keep the later of two concurrent writes. To count, use [AddsUp] on a whole number or a "
                + "decimal that is not nullable, or on a dictionary of them"));
}
