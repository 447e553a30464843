using System.Collections.Generic;
using System.Linq;
using System.Reflection;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace ActiveActive.Analyzers;

/// <summary>What a state class stores, as far as the compiler can tell.</summary>
internal static class StateSymbols
{
    private static readonly HashSet<string> Sets =
    [
        "System.Collections.Generic.ISet<T>", "System.Collections.Generic.IReadOnlySet<T>",
        "System.Collections.Immutable.IImmutableSet<T>"
    ];

    private static readonly HashSet<string> Dictionaries =
        ["System.Collections.Generic.IDictionary<TKey, TValue>", "System.Collections.Generic.IReadOnlyDictionary<TKey, TValue>"];

    private static readonly HashSet<string> Lists = ["System.Collections.Generic.IEnumerable<T>"];

    /// <summary>Null in a compiler before C# 15, which also loads this analyzer.</summary>
    private static readonly PropertyInfo? IsClosed = typeof(ITypeSymbol).GetProperty("IsClosed");

    /// <summary>The stored members of a class: its fields, named after the properties that expose them.</summary>
    public static IEnumerable<StoredMember> MembersOf(ITypeSymbol type)
    {
        foreach (var level in Levels(type))
        {
            var ofCompiled = !level.DeclaringSyntaxReferences.Any();
            foreach (var member in level.GetMembers().Where(member => !member.IsStatic))
            {
                var named = member switch
                {
                    // Private fields of a compiled class may not be visible.
                    IPropertySymbol { IsIndexer: false, SetMethod: not null } property when ofCompiled || !IsAuto(property) => property,
                    IFieldSymbol field when !IsLock(field) && !(ofCompiled && field.DeclaredAccessibility != Accessibility.Public) =>
                        field.AssociatedSymbol ?? field,
                    _ => null,
                };
                if (named is null || IsLeftOut(named, type)) continue;
                var shown = named is IFieldSymbol own
                    ? level.GetMembers().OfType<IPropertySymbol>().Where(p => Returns(p, own)).ToList() : [];
                if (shown.Exists(property => IsIgnored(property, type))) continue;
                yield return new(
                    named, member is IFieldSymbol { Type: var of } ? of : ((IPropertySymbol)member).Type,
                    [member, .. shown, .. PlacesIn(type).Where(place => place is not IFieldSymbol && SameName(place, named))]);
            }
        }
    }

    /// <summary>Everything in a class that can carry an attribute for a member.</summary>
    public static IEnumerable<ISymbol> PlacesIn(ITypeSymbol type) => Levels(type).Concat(type.AllInterfaces)
        .SelectMany(level => level.GetMembers())
        .SelectMany(member =>
            member is IMethodSymbol { MethodKind: MethodKind.Constructor } made ? made.Parameters.Cast<ISymbol>() : [member])
        .Where(place => !place.IsStatic && place is IFieldSymbol or IPropertySymbol or IParameterSymbol);

    /// <summary>A dictionary's key and value; null for any other type.</summary>
    public static INamedTypeSymbol? DictionaryOf(ITypeSymbol type) => Find(type, Dictionaries);

    public static bool IsSet(ITypeSymbol type) => Find(type, Sets) is not null;

    /// <summary>A collection's entries, or a dictionary's values; null for any other type.</summary>
    public static ITypeSymbol? EntryOf(ITypeSymbol type) =>
        type is IArrayTypeSymbol array ? array.ElementType : (DictionaryOf(type) ?? Find(type, Lists))?.TypeArguments.Last();

    /// <summary>Whether the serializer stores every value of a type by itself.</summary>
    public static bool IsLeaf(ITypeSymbol type) =>
        type.TypeKind is TypeKind.Enum or TypeKind.TypeParameter or TypeKind.Error
        || type.SpecialType is >= SpecialType.System_Boolean and <= SpecialType.System_String or SpecialType.System_DateTime
        || type is IArrayTypeSymbol { ElementType.SpecialType: SpecialType.System_Byte }
        || NamespaceOf(type) is "System.Text.Json" or "System.Text.Json.Nodes" or "System.Net" or "System.Numerics"
            or "System.Globalization"
        || (NamespaceOf(type) is "System" && type.Name is "Guid" or "DateTimeOffset" or "DateOnly" or "TimeOnly" or "TimeSpan" or "Uri"
            or "Version" or "Half" or "Int128" or "UInt128" or "Memory" or "ReadOnlyMemory" or "TimeZoneInfo")
        || NamespaceOf(type).StartsWith("Orleans", System.StringComparison.Ordinal)
        || type.AllInterfaces.Any(i => i.ToDisplayString() == "Orleans.Runtime.IAddressable");

    public static string NamespaceOf(ISymbol symbol) => symbol.ContainingNamespace?.ToDisplayString() ?? "";

    public static ITypeSymbol WithoutNull(ITypeSymbol type) =>
        type is INamedTypeSymbol { OriginalDefinition.SpecialType: SpecialType.System_Nullable_T } nullable
            ? nullable.TypeArguments[0] : type;

    /// <summary>Whether a symbol has an attribute, which is not one of Json.NET's of the same name.</summary>
    public static bool Has(ISymbol symbol, string attribute) =>
        symbol.GetAttributes().Any(a => a.AttributeClass is { } type && type.Name == attribute && NamespaceOf(type) != "Newtonsoft.Json");

    /// <summary>Whether a class or one of its base classes has an attribute.</summary>
    public static bool Inherits(ITypeSymbol type, string attribute) => Levels(type).Any(level => Has(level, attribute));

    /// <summary>What a value of a type may be instead: the cases of a union, or the derived classes that are stored by name.</summary>
    public static IEnumerable<ITypeSymbol> DerivedFrom(ITypeSymbol type)
    {
        if (IsUnion(type))
            return ((INamedTypeSymbol)type).InstanceConstructors
                .Where(made => made is { DeclaredAccessibility: Accessibility.Public, Parameters.Length: 1 })
                .Select(made => made.Parameters[0].Type);
        if (IsClosed?.GetValue(type) is true || Has(type, "IsClosedTypeAttribute"))
            return TypesIn(type.ContainingModule.GlobalNamespace)
                .Where(other => SymbolEqualityComparer.Default.Equals(other.BaseType?.OriginalDefinition, type.OriginalDefinition));
        return type.GetAttributes().Where(a => a.AttributeClass?.Name == "JsonDerivedTypeAttribute")
            .Select(a => a.ConstructorArguments.FirstOrDefault().Value).OfType<ITypeSymbol>();
    }

    public static bool IsUnion(ITypeSymbol type) => type is INamedTypeSymbol && (Has(type, "UnionAttribute")
        || type.Interfaces.Any(face => face.ToDisplayString() == "System.Runtime.CompilerServices.IUnion"));

    public static string Name(ITypeSymbol type) =>
        type.WithNullableAnnotation(NullableAnnotation.None).ToDisplayString(SymbolDisplayFormat.MinimallyQualifiedFormat);

    public static bool SameName(ISymbol left, ISymbol right) =>
        string.Equals(left.Name.TrimStart('_'), right.Name.TrimStart('_'), System.StringComparison.OrdinalIgnoreCase);

    private static IEnumerable<ITypeSymbol> Levels(ITypeSymbol type)
    {
        for (var level = type; level is { SpecialType: not (SpecialType.System_Object or SpecialType.System_ValueType) };
            level = level.BaseType)
            yield return level;
    }

    private static IEnumerable<ITypeSymbol> TypesIn(INamespaceOrTypeSymbol outer) => outer.GetMembers().OfType<INamespaceOrTypeSymbol>()
        .SelectMany(inner => inner is ITypeSymbol type ? TypesIn(type).Prepend(type) : TypesIn(inner));

    private static bool IsAuto(IPropertySymbol property) => property.ContainingType.GetMembers().OfType<IFieldSymbol>()
        .Any(field => SymbolEqualityComparer.Default.Equals(field.AssociatedSymbol, property) || Returns(property, field));

    private static bool IsLock(IFieldSymbol field) => field.Type.ToDisplayString() == "System.Threading.Lock"
        || (field is { Type.SpecialType: SpecialType.System_Object, IsReadOnly: true, AssociatedSymbol: null }
            && field.DeclaredAccessibility == Accessibility.Private);

    /// <summary>Whether a property's getter does nothing but return a field.</summary>
    private static bool Returns(IPropertySymbol property, IFieldSymbol field) => property.GetMethod?.DeclaringSyntaxReferences.Any(
        getter => (getter.GetSyntax() switch
        {
            ArrowExpressionClauseSyntax arrow => arrow.Expression,
            AccessorDeclarationSyntax { ExpressionBody: { } arrow } => arrow.Expression,
            AccessorDeclarationSyntax { Body.Statements: { Count: 1 } body } => (body[0] as ReturnStatementSyntax)?.Expression,
            _ => null,
        })?.ToString() is { } text && (text == field.Name || text == $"this.{field.Name}")) == true;

    private static bool IsLeftOut(ISymbol member, ITypeSymbol owner) =>
        member is IEventSymbol || IsIgnored(member, owner) || Has(member, "NonSerializedAttribute")
        || (member.DeclaredAccessibility != Accessibility.Public && Has(member.ContainingType, "GenerateSerializerAttribute")
            && !Has(member, "IdAttribute") && !Has(member, "JsonIncludeAttribute") && !IsListed(member));

    private static bool IsIgnored(ISymbol member, ITypeSymbol owner) =>
        member.GetAttributes().Any(a => a.AttributeClass?.Name == "JsonIgnoreAttribute" && a.NamedArguments.All(n => n.Value.Value is 1))
        || (Inherits(owner, "DataContractAttribute")
            ? (member is IPropertySymbol || member.DeclaredAccessibility == Accessibility.Public) && !IsListed(member)
            : Has(member, "IgnoreDataMemberAttribute"))
        || (member is IPropertySymbol && !IsListed(member) && Levels(owner).SelectMany(level => level.GetAttributes()).Any(
            a => a.AttributeClass?.Name == "JsonObjectAttribute" && a.ConstructorArguments.Concat(a.NamedArguments.Select(n => n.Value))
                .Any(value => value is { Type.Name: "MemberSerialization", Value: 1 })));

    private static bool IsListed(ISymbol member) =>
        member.GetAttributes().Any(a => a.AttributeClass?.Name is "DataMemberAttribute" or "JsonPropertyAttribute");

    private static INamedTypeSymbol? Find(ITypeSymbol type, HashSet<string> kinds) =>
        (type is INamedTypeSymbol self ? type.AllInterfaces.Insert(0, self) : type.AllInterfaces)
            .FirstOrDefault(i => kinds.Contains(i.OriginalDefinition.ToDisplayString()));
}

/// <summary>A stored member of a class.</summary>
/// <param name="named">The property or field that names it.</param>
/// <param name="type">Its type.</param>
/// <param name="places">Where its attributes may stand.</param>
internal sealed class StoredMember(ISymbol named, ITypeSymbol type, IReadOnlyList<ISymbol> places)
{
    public string Name => named.Name;

    public ITypeSymbol Type => type;

    public IReadOnlyList<ISymbol> Places => places;

    public bool Has(string attribute) => StateSymbols.Has(named, attribute) || places.Any(place => StateSymbols.Has(place, attribute));
}
